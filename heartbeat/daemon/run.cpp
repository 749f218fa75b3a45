#include "heartbeat/daemon/run.hpp"

#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/daemon/daemon.hpp"
#include "heartbeat/daemon/host/boot_file.hpp"
#include "heartbeat/daemon/host/host_files.hpp"
#include "heartbeat/daemon/host/privileges.hpp"
#include "heartbeat/daemon/membership/file_restore.hpp"
#include "heartbeat/daemon/membership/startup.hpp"
#include "heartbeat/machine/folder.hpp"
#include "heartbeat/machine/reading.hpp"
#include "heartbeat/reboot_reason/boot_id.hpp"
#include "heartbeat/wire/bytes/digest.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <random>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::daemon {
namespace {

void print(const config::Complaints& complaints) {
    for (const config::Complaint& complaint : complaints) {
        const bool warning = complaint.severity == config::Severity::warning;
        (warning ? service::log_warning : service::log_error)("inquestd", to_string(complaint));
    }
}

void make_folder(const std::filesystem::path& folder) {
    std::error_code error;
    std::filesystem::create_directories(folder, error);
    if (error)
        throw service::Failure(
            fmt::format("{}: {}: make it writable for inquestd", folder.string(), error.message()));
}

template <typename Value>
Value must(tl::expected<Value, std::string> value) {
    if (!value) throw service::Failure(value.error());
    return *value;
}

}  // namespace

int run(const Folders& folders, Descriptor supervisor) {
    prepare_memory();
    const machine::Marks marks = machine::read_marks(folders.etc);
    auto files = read_host_files(folders.etc);
    if (!files && machine::read_tie(folders.state)) {
        // A copy with addresses of its own would otherwise only see errors about its addresses.
        must(machine::tie_to(folders.state, marks));
        restore_host_files(folders.etc, folders.state);
        files = read_host_files(folders.etc);
    }
    if (!files) {
        print(files.error());
        return 1;
    }
    print(files->warnings);

    make_folder(folders.run);
    make_folder(folders.state);
    const service::InstanceLock only_one(folders.run / "inquestd.lock", "inquestd");
    const std::string boot_id = must(reboot_reason::read_boot_id(folders.etc)).text;
    const MachineId machine = must(machine::belongs_here(folders.state, marks));
    // A member's VMs and its peers' leases must outlive a restart on a read-only disk.
    const std::filesystem::path spare = folders.run / "boot";
    const bool is_member = ::access((folders.state / "ledger.db").c_str(), F_OK) == 0;
    const BootCount count = must(count_boot(folders.state, boot_id, is_member ? spare : ""));
    const bool is_read_only = is_member && std::filesystem::exists(spare);
    const std::filesystem::path scratch = is_read_only ? folders.run / "ledger-copy" : "";

    Journal journal;
    const Identity identity{.self = files->config.self,
                            .incarnation = count.incarnation,
                            .session = count.session,
                            .boot_tag = wire::boot_tag(boot_id),
                            .seed = std::random_device{}(),
                            .machine = machine.value};
    Daemon inquestd({load_membership(identity, machine::hardware_id(marks), folders.etc,
                                     folders.state, std::move(*files), scratch),
                     identity, folders.etc, folders.run, journal, folders.state, boot_id,
                     SupervisorLine(std::move(supervisor))});
    return inquestd.run();
}

}  // namespace inquest::daemon
