// One connection to libvirtd with its own threads, because every libvirt call blocks.
//
// libvirtd may restart, hang or be stopped while its domains keep running. Keepalive closes a dead
// connection and fails the calls that wait on it; the next job reconnects. A thread that is blocked
// on a stopped libvirtd is never joined: it returns with libvirtd, or ends with this process.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <functional>
#include <libvirt/libvirt.h>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

using Connection = std::shared_ptr<virConnect>;

class LibvirtWorker {
 public:
    /// With a connection, or with why there is none.
    using Job = std::function<void(const Connection&, const std::string& error)>;
    /// Called for each new connection, on the thread that has opened it. Returns the ids of the
    /// event callbacks that it has registered.
    using Opened = std::function<std::vector<int>(const Connection&)>;

    LibvirtWorker(const std::string& uri, unsigned threads, Opened opened = {});
    ~LibvirtWorker();
    LibvirtWorker(const LibvirtWorker&) = delete;
    LibvirtWorker& operator=(const LibvirtWorker&) = delete;

    /// Jobs are begun in their order, as many at once as there are threads.
    void take(Job job);
    /// Connects in the background, unless it has a connection.
    void keep_connected();

 private:
    struct State;
    std::shared_ptr<State> state_;
};

/// libvirtd stops reading a connection that has five open calls. Empty where none can be opened.
Connection connection_for_long_call(const std::string& uri);

/// The loop that carries events and keepalive messages. Before the first connection; once.
void run_libvirt_events();

using Domain = std::unique_ptr<virDomain, decltype(&virDomainFree)>;

/// Empty where libvirt has none of that uuid.
Domain domain_of(const Connection& connection, const VmUuid& uuid);
/// After domain_of() has found nothing: true if libvirt has none, false if the call has failed.
bool is_no_such_domain();

/// The domains that match `flags` of virConnectListAllDomains(); nothing where the call has failed.
std::optional<std::vector<Domain>> all_domains(const Connection& connection, unsigned flags = 0);
VmUuid uuid_of(virDomainPtr domain);
/// The domain's name as the beginning of a file's name: one that is too long is cut, and its uuid
/// follows.
std::string file_stem_of(virDomainPtr domain);

/// Waits for no guest. Console passwords are masked, unless `flags` has VIR_DOMAIN_XML_SECURE.
/// Empty where the call has failed.
std::string xml_of(virDomainPtr domain, unsigned flags);
/// The same of its inactive XML; empty where it is transient, nothing where a call has failed.
std::optional<std::string> definition_of(virDomainPtr domain, unsigned flags = 0);
/// As console_passwords() returns them. Those of its definition count before those of its QEMU.
std::string passwords_of(virDomainPtr domain);

/// The cause of this thread's last failed call, on one line.
std::string libvirt_error();

/// libvirt's API does not tell it. 0: there is no pid file.
int qemu_pid(const std::string& name);
/// The XML of the running domain, as libvirt keeps it for its own restart; empty: there is none.
std::string qemu_status(const std::string& name);

}  // namespace inquest::vmguard
