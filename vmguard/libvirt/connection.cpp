#include "vmguard/libvirt/connection.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/local/fence_line.hpp"
#include "vmguard/libvirt/xml/consoles.hpp"
#include "vmguard/libvirt/xml/start_failure.hpp"

#include <fmt/format.h>

#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <libvirt/virterror.h>
#include <mutex>
#include <thread>
#include <utility>

namespace inquest::vmguard {
namespace {

constexpr int keepalive_seconds = 1;
constexpr unsigned keepalive_unanswered = 4;

/// What it says is told where it matters, not on the standard error output.
void say_nothing(void*, virErrorPtr) {}

void wake_up(int, void*) {}

/// What, why, and what to do, in the few words that all members are told.
std::string why_not_connected() {
    const std::string said = libvirt_error();
    const virErrorPtr error = virGetLastError();
    switch (error == nullptr ? VIR_ERR_OK : error->code) {
        case VIR_ERR_AUTH_FAILED:
        case VIR_ERR_AUTH_UNAVAILABLE:
        case VIR_ERR_AUTH_CANCELLED:
            return "libvirt refuses the guard: it requires a login: set auth_unix_rw = \"none\" in "
                   "libvirtd.conf or virtqemud.conf";
        default: break;
    }
    // What went wrong with the socket stands behind its name.
    const std::size_t last = said.rfind(": ");
    return fmt::format("libvirt is unreachable: {}: see `systemctl status libvirtd virtqemud`",
                       last == std::string::npos ? said : said.substr(last + 2));
}

}  // namespace

struct LibvirtWorker::State {
    std::string uri;
    Opened opened;

    std::mutex jobs_mutex;
    std::condition_variable something_to_do;
    std::deque<Job> jobs;
    bool is_over = false;

    std::mutex connection_mutex;
    Connection connection;
    std::vector<int> callbacks;

    Connection connect(std::string& error);
    void work();
};

/// The one that is there, or a new one where it has ended.
Connection LibvirtWorker::State::connect(std::string& error) {
    const std::lock_guard lock(connection_mutex);
    if (connection && virConnectIsAlive(connection.get()) == 1) return connection;
    // Each callback holds a reference to the dead connection.
    for (const int id : callbacks) virConnectDomainEventDeregisterAny(connection.get(), id);
    callbacks.clear();
    connection.reset();
    // GLib aborts if a new connection gets no descriptor.
    if (const auto shortage = service::current_shortage()) {
        error = shortage->message;
        return nullptr;
    }
    virConnectPtr fresh = virConnectOpen(uri.c_str());
    if (fresh == nullptr) {
        error = why_not_connected();
        return nullptr;
    }
    connection = Connection(fresh, virConnectClose);
    virConnectSetKeepAlive(fresh, keepalive_seconds, keepalive_unanswered);
    if (opened) callbacks = opened(connection);
    return connection;
}

void LibvirtWorker::State::work() {
    while (true) {
        std::unique_lock lock(jobs_mutex);
        something_to_do.wait(lock, [this] { return is_over || !jobs.empty(); });
        if (is_over) return;
        const Job job = std::move(jobs.front());
        jobs.pop_front();
        lock.unlock();
        std::string error;
        const Connection with = connect(error);
        job(with, error);
    }
}

LibvirtWorker::LibvirtWorker(const std::string& uri, unsigned threads, Opened opened)
    : state_(std::make_shared<State>()) {
    state_->uri = uri;
    state_->opened = std::move(opened);
    for (unsigned i = 0; i < threads; ++i)
        std::thread([state = state_] { state->work(); }).detach();
}

LibvirtWorker::~LibvirtWorker() {
    const std::lock_guard lock(state_->jobs_mutex);
    state_->is_over = true;
    state_->something_to_do.notify_all();
}

void LibvirtWorker::take(Job job) {
    const std::lock_guard lock(state_->jobs_mutex);
    state_->jobs.push_back(std::move(job));
    state_->something_to_do.notify_one();
}

void LibvirtWorker::keep_connected() {
    // A thread that holds the mutex is connecting already.
    if (const std::unique_lock lock(state_->connection_mutex, std::try_to_lock); !lock) return;
    const std::lock_guard lock(state_->jobs_mutex);
    if (!state_->jobs.empty()) return;
    state_->jobs.emplace_back([](const Connection&, const std::string&) {});
    state_->something_to_do.notify_one();
}

Connection connection_for_long_call(const std::string& uri) {
    virConnectPtr fresh = service::current_shortage() ? nullptr : virConnectOpen(uri.c_str());
    return fresh == nullptr ? nullptr : Connection(fresh, virConnectClose);
}

void run_libvirt_events() {
    virSetErrorFunc(nullptr, say_nothing);
    virInitialize();
    virEventRegisterDefaultImpl();
    constexpr int each_second_ms = 1000;
    virEventAddTimeout(each_second_ms, wake_up, nullptr, nullptr);
    std::thread([] {
        while (virEventRunDefaultImpl() == 0) {
            // Its poll() fails at once for more descriptors than the limit allows.
            if (service::current_shortage())
                std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
    }).detach();
}

Domain domain_of(const Connection& connection, const VmUuid& uuid) {
    const auto* const bytes = reinterpret_cast<const unsigned char*>(uuid.data());
    return {virDomainLookupByUUID(connection.get(), bytes), virDomainFree};
}

bool is_no_such_domain() { return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN; }

std::optional<std::vector<Domain>> all_domains(const Connection& connection, unsigned flags) {
    virDomainPtr* listed = nullptr;
    const int count = virConnectListAllDomains(connection.get(), &listed, flags);
    if (count < 0) return std::nullopt;
    std::vector<Domain> all;
    for (int i = 0; i < count; ++i) all.emplace_back(listed[i], virDomainFree);
    std::free(listed);
    return all;
}

VmUuid uuid_of(virDomainPtr domain) {
    VmUuid uuid{};
    virDomainGetUUID(domain, reinterpret_cast<unsigned char*>(uuid.data()));
    return uuid;
}

std::string file_stem_of(virDomainPtr domain) {
    constexpr std::size_t bytes_max = 160;
    const std::string name = virDomainGetName(domain);
    if (name.size() <= bytes_max) return name;
    return wire::sanitize(name, bytes_max) + "." + wire::uuid_text(uuid_of(domain));
}

/// Without VIR_DOMAIN_XML_SECURE libvirt would not even show that a console has a password.
std::string xml_of(virDomainPtr domain, unsigned flags) {
    char* const said = virDomainGetXMLDesc(domain, flags | VIR_DOMAIN_XML_SECURE);
    const std::string xml = said == nullptr ? "" : said;
    std::free(said);
    return (flags & VIR_DOMAIN_XML_SECURE) != 0 ? xml : with_masked_passwords(xml);
}

std::optional<std::string> definition_of(virDomainPtr domain, unsigned flags) {
    const std::string xml = xml_of(domain, flags | VIR_DOMAIN_XML_INACTIVE);
    const int is_persistent = xml.empty() ? -1 : virDomainIsPersistent(domain);
    if (is_persistent < 0 && !is_no_such_domain()) return std::nullopt;
    return is_persistent == 1 ? xml : "";
}

std::string passwords_of(virDomainPtr domain) {
    if (domain == nullptr) return "";
    return console_passwords(xml_of(domain, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_INACTIVE),
                             xml_of(domain, VIR_DOMAIN_XML_SECURE));
}

std::string libvirt_error() {
    const char* const said = virGetLastErrorMessage();
    return cause_in(said == nullptr ? "libvirt gives no reason" : said, vm_failure_why_bytes_max);
}

std::string qemu_status(const std::string& name) {
    const std::string text = files::read_private("/run/libvirt/qemu/" + name + ".xml").value_or("");
    const std::size_t begin = text.find("<domain ");
    const std::size_t end = text.rfind("</domstatus>");
    return begin < end && end != text.npos ? text.substr(begin, end - begin) : "";
}

int qemu_pid(const std::string& name) {
    int pid = 0;
    std::ifstream("/run/libvirt/qemu/" + name + ".pid") >> pid;
    return pid;
}

}  // namespace inquest::vmguard
