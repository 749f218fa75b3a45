#include "vmguard/libvirt/hook_proof.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <fmt/format.h>

#include <libvirt/virterror.h>
#include <sys/stat.h>
#include <thread>

namespace inquest::vmguard {
namespace {

constexpr const char* hook_file = "/etc/libvirt/hooks/qemu.d/inquest";
constexpr const char* absent_disk = "/nonexistent/inquest-hook-test";
constexpr Duration tested_again = std::chrono::seconds(10);
/// A libvirtd that is just stopping fails a test too.
constexpr unsigned unclear_tolerated = 2;

/// Empty: there is no hook that libvirt could run.
std::string hook_fingerprint() {
    struct stat link {};
    struct stat file {};
    if (::lstat(hook_file, &link) != 0 || ::stat(hook_file, &file) != 0 ||
        (file.st_mode & S_IXUSR) == 0)
        return "";
    return fmt::format("{}.{} {}.{}", link.st_ctim.tv_sec, link.st_ctim.tv_nsec,
                       file.st_ctim.tv_sec, file.st_ctim.tv_nsec);
}

/// Returns libvirt's error.
std::string trial_start(const Connection& connection) {
    const std::string xml = fmt::format(
        "<domain type='qemu'><name>inquest-hook-test</name><uuid>{}</uuid>"
        "<memory unit='MiB'>16</memory><os><type>hvm</type></os><devices><disk type='file'>"
        "<source file='{}'/><target dev='vda'/></disk></devices></domain>",
        trial_uuid, absent_disk);
    constexpr unsigned harmless = VIR_DOMAIN_START_PAUSED | VIR_DOMAIN_START_AUTODESTROY;
    const Domain domain(virDomainCreateXML(connection.get(), xml.c_str(), harmless), virDomainFree);
    if (!domain) return virGetLastErrorMessage();
    virDomainDestroy(domain.get());
    return absent_disk;
}

}  // namespace

HookState HookProof::update_from(const Connection& connection, const std::function<void()>& done) {
    const std::string file = hook_fingerprint();
    if (file.empty())
        return {HookState::Status::failed,
                fmt::format("{} is missing: reinstall inquest-guardd", hook_file)};
    const std::lock_guard lock(mutex_);
    if (file != file_ || connection != connection_.lock()) {
        if (state_.status == HookState::Status::proven) state_ = {HookState::Status::untested};
        due_ = {};
    }
    if (is_testing_ || read_clocks().now < due_) return state_;
    is_testing_ = true;
    file_ = file;
    connection_ = connection;
    std::thread([self = shared_from_this(), connection, done] {
        self->test(connection);
        done();
    }).detach();
    return state_;
}

void HookProof::test(const Connection& connection) {
    const std::string said = trial_start(connection);
    const std::lock_guard lock(mutex_);
    is_testing_ = false;
    due_ = after(read_clocks().now, tested_again);
    if (said.find(trial_refusal) != std::string::npos) {
        state_ = {};
        due_ = never;
        unclear_ = 0;
    } else if (said.find(absent_disk) != std::string::npos) {
        state_ = {HookState::Status::failed,
                  "libvirt does not ask it: reload libvirtd or virtqemud; their guests run on"};
    } else if (++unclear_ > unclear_tolerated) {
        state_ = {HookState::Status::failed, "a test start fails: " + libvirt_error()};
    } else {
        due_ = after(read_clocks().now, std::chrono::seconds(1));
    }
}

}  // namespace inquest::vmguard
