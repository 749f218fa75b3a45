#include "heartbeat/cli/commands/fence_check.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/permissions.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/wire/local/fence_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <string>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

using config::Complaint;
using config::Complaints;
using config::Severity;

constexpr const char* program = "inquest-fenced";
constexpr const char* cluster_file = "cluster.toml";

/// What cuts this node off from its storage is asked by the node itself to let it in again.
bool lets_in(const FenceDevice& device, const config::HostConfig& config) {
    return device.proves == FenceProof::storage &&
           config::names_device(config.member(config.self).fence, device.name);
}

wire::CheckedDevice checked(const FenceDevice& device, const config::HostConfig& config) {
    wire::CheckedDevice made{.device = wire::call_of(device, config.self, "").device,
                             .proves = device.proves,
                             .nodes = {},
                             .plugs = {},
                             .timeout = device.timeout};
    for (const MemberConfig& member : config.cluster.members) {
        if (member.id != config.self && config::names_device(member.fence, device.name))
            made.nodes.push_back(member.name);
    }
    for (const FencePlug& plug : device.plugs)
        made.plugs.push_back({config.member(plug.member).name, plug.plug});
    std::sort(made.plugs.begin(), made.plugs.end(),
              [](const FenceOption& a, const FenceOption& b) { return a.name < b.name; });
    return made;
}

struct Pipe {
    Descriptor reads;
    Descriptor writes;
};

std::optional<Pipe> make_pipe() {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return std::nullopt;
    return Pipe{Descriptor(ends[0]), Descriptor(ends[1])};
}

bool write_all(int fd, std::string_view text) {
    while (!text.empty()) {
        const ssize_t written = ::write(fd, text.data(), text.size());
        if (written < 0 && errno == EINTR) continue;
        if (written <= 0) return false;
        text.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
}

std::string read_all(int fd, std::size_t most) {
    std::string text;
    std::array<char, 4096> buffer{};
    while (text.size() <= most) {
        const ssize_t got = ::read(fd, buffer.data(), buffer.size());
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) break;
        text.append(buffer.data(), static_cast<std::size_t>(got));
    }
    return text;
}

/// What inquest-fenced prints; error: why it cannot be asked. It reads everything before it
/// answers.
tl::expected<std::string, std::string> asked(const std::string& question,
                                             const std::filesystem::path& etc) {
    auto to = make_pipe();
    auto from = make_pipe();
    if (!to || !from) return tl::unexpected<std::string>(std::strerror(errno));
    const auto child =
        service::start_program({program, "--etc", etc.c_str(), "check"},
                               {.input = to->reads.get(), .output = from->writes.get()});
    if (!child) return tl::unexpected(child.error().message());
    to->reads.close();
    from->writes.close();
    const auto before = ::signal(SIGPIPE, SIG_IGN);
    write_all(to->writes.get(), question);
    ::signal(SIGPIPE, before);
    to->writes.close();
    std::string answer = read_all(from->reads.get(), wire::fence_check_bytes_max);
    int status = 0;
    ::waitpid(*child, &status, 0);
    return answer;
}

std::string key_of(const wire::DeviceComplaint& complaint, const ClusterConfig& cluster) {
    for (std::size_t place = 0; place < cluster.devices.size(); ++place) {
        if (cluster.devices[place].name != complaint.device) continue;
        const std::string key = fmt::format("fence.device.{}", place + 1);
        return complaint.option.empty() ? key : key + ".options." + complaint.option;
    }
    return "fence.device";
}

Complaints not_checked(const std::string& why) {
    return {{Severity::warning, cluster_file, 0, "fence.device",
             fmt::format("the fence devices are not checked: {}: {}", program, why),
             "install it on each node that may ask a device"}};
}

Complaint complaint_of(const wire::DeviceComplaint& complaint, const ClusterConfig& cluster) {
    const bool error = complaint.severity == wire::DeviceComplaint::Severity::error;
    return {error ? Severity::error : Severity::warning,
            cluster_file,
            0,
            key_of(complaint, cluster),
            fmt::format("{}: {}: {}", complaint.device, complaint.what, complaint.why),
            complaint.remedy};
}

std::optional<Complaint> first_objection(const FenceDevice& device, const ClusterConfig& cluster) {
    for (const MemberConfig& member : cluster.members) {
        if (!config::names_device(member.fence, device.name)) continue;
        if (const auto found = config::config_error_of(device, member.id, cluster))
            return complaint_of({.device = device.name,
                                 .what = found->what,
                                 .why = found->why,
                                 .remedy = found->remedy},
                                cluster);
    }
    return std::nullopt;
}

Complaints metadata_complaints(const std::vector<wire::CheckedDevice>& devices,
                               const ClusterConfig& cluster, const std::filesystem::path& etc) {
    if (devices.empty() || is_ordinary_user(etc)) return {};
    const auto answer = asked(wire::to_text(devices), etc);
    if (!answer) return not_checked(answer.error());
    const auto found = wire::parse_device_complaints(*answer);
    if (!found) return not_checked("its reply is invalid");
    Complaints all;
    for (const wire::DeviceComplaint& complaint : *found)
        all.push_back(complaint_of(complaint, cluster));
    return all;
}

}  // namespace

Complaints fence_complaints(const config::HostConfig& config, const std::filesystem::path& etc,
                            Severity of_objections) {
    Complaints all;
    std::vector<wire::CheckedDevice> devices;
    for (const FenceDevice& device : config.cluster.devices) {
        if (auto objection = first_objection(device, config.cluster)) {
            objection->severity = of_objections;
            all.push_back(*objection);
        } else if (may_run_device(device, config.self) || lets_in(device, config)) {
            devices.push_back(checked(device, config));
        }
    }
    const Complaints more = metadata_complaints(devices, config.cluster, etc);
    all.insert(all.end(), more.begin(), more.end());
    return all;
}

}  // namespace inquest::cli
