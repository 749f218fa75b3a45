#include "fence/ipmitool_relay.hpp"

#include "fence/ipmi_call.hpp"
#include "fence/secrets_file.hpp"
#include "fence/spawn.hpp"
#include "heartbeat/service/log_line.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string_view>
#include <unistd.h>

namespace inquest::fence {
namespace {

/// After an upgrade the path names the new program.
std::string own_file() {
    constexpr std::string_view replaced = " (deleted)";
    std::error_code error;
    std::string file = std::filesystem::read_symlink("/proc/self/exe", error).string();
    if (file.ends_with(replaced)) file.resize(file.size() - replaced.size());
    return file;
}

/// Runs it with a shell, as the agent would.
std::string output_of_script(const std::string& script) {
    std::string output(secret_bytes_max, '\0');
    // NOLINTNEXTLINE(cert-env33-c): the option is a shell command of the administrator
    const std::unique_ptr<FILE, int (*)(FILE*)> pipe(::popen(script.c_str(), "r"), ::pclose);
    output.resize(pipe ? std::fread(output.data(), 1, output.size(), pipe.get()) : 0);
    return output.erase(output.find_last_not_of(" \t\r\n") + 1);
}

int fail(const std::string& what) {
    service::log_error("inquest-fenced", fmt::format("{}: {}", what, std::strerror(errno)));
    return 1;
}

}  // namespace

void give_relayed_input(Launch& launch, AgentAction action, wire::AgentCall call,
                        std::vector<FenceOption> secrets) {
    IpmiLogin login = take_login(call.device.options, secrets);
    // The agent has its own message for a missing ipmitool.
    const bool is_installed = ::access(login.ipmitool.c_str(), X_OK) == 0;
    call.device.options.push_back({"ipmitool_path", is_installed ? own_file() : login.ipmitool});
    const Secrets others(std::move(secrets));
    launch.input = agent_input(action, call, others.pairs());
    launch.side_input =
        fmt::format("{}\n{}\n{}\n", login.ipmitool, login.password_script, login.password);
    wipe(login.password);
}

bool is_ipmitool_call(std::span<char*> arguments) {
    return arguments.size() > 1 && std::string_view(arguments[1]) == "-I";
}

int relay_to_ipmitool(std::span<char*> arguments) {
    // The agent closes all descriptors for its children.
    std::ifstream side(fmt::format("/proc/{}/fd/{}", ::getppid(), side_input_descriptor));
    IpmiLogin login;
    for (std::string* line : {&login.ipmitool, &login.password_script, &login.password}) {
        if (!std::getline(side, *line)) return fail("cannot read the login from the fence agent");
    }
    if (!login.password_script.empty()) login.password = output_of_script(login.password_script);
    const Descriptor file = file_in_memory(login.password);
    if (!file.is_open() || ::fcntl(file.get(), F_SETFD, 0) != 0)
        return fail("cannot pass the password to ipmitool");
    std::string flag = "-f";
    std::string path = fmt::format("/dev/fd/{}", file.get());
    std::vector<char*> passed(arguments.begin(), arguments.end());
    passed[0] = login.ipmitool.data();
    // Without a password the agent passes an empty one, which ipmitool cannot read from a file.
    for (std::size_t at = 1; at + 1 < passed.size() && !login.password.empty(); ++at) {
        if (std::string_view(passed[at]) != "-P" || *passed[at + 1] != '\0') continue;
        passed[at] = flag.data();
        passed[at + 1] = path.data();
    }
    passed.push_back(nullptr);
    ::execv(passed[0], passed.data());
    return fail("cannot run " + login.ipmitool);
}

}  // namespace inquest::fence
