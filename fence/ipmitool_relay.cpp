#include "fence/ipmitool_relay.hpp"

#include "fence/ipmi_call.hpp"
#include "fence/secrets_file.hpp"
#include "fence/spawn.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <fmt/format.h>

#include <cctype>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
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

/// The Kg key as ipmitool reads it from IPMI_KGKEY. Empty if it is malformed, or if a zero byte
/// would cut it short; ipmitool pads it with zeros.
std::string key_for_environment(std::string digits) {
    constexpr std::size_t key_bytes_max = 20;
    for (char& digit : digits)
        digit = static_cast<char>(std::tolower(static_cast<unsigned char>(digit)));
    std::string key(digits.size() / 2, '\0');
    if (key.size() > key_bytes_max ||
        !wire::read_hex(digits, std::as_writable_bytes(std::span(key))))
        return "";
    key.erase(key.find_last_not_of('\0') + 1);
    return key.find('\0') == std::string::npos ? key : "";
}

/// Takes the Kg key from the agent, if the relay can pass it. The last line wins.
std::string take_key(std::vector<FenceOption>& options, std::vector<FenceOption>& secrets) {
    const auto is_key = [](const FenceOption& one) {
        return one.name == "hexadecimal_kg" || one.name == "hexadecimal-kg";
    };
    std::string digits;
    for (const auto* lines : {&options, &secrets}) {
        for (const FenceOption& line : *lines) {
            if (is_key(line)) digits = line.value;
        }
    }
    std::erase_if(digits, [](char letter) { return letter == '"' || letter == ' '; });
    if (key_for_environment(digits).empty()) return "";
    std::erase_if(options, is_key);
    std::erase_if(secrets, is_key);
    return digits;
}

int fail(const std::string& what) {
    service::log_error("inquest-fenced", fmt::format("{}: {}", what, std::strerror(errno)));
    return 1;
}

}  // namespace

void give_relayed_input(Launch& launch, AgentAction action, wire::AgentCall call,
                        std::vector<FenceOption> secrets) {
    IpmiLogin login = take_login(call.device.options, secrets);
    std::string key = take_key(call.device.options, secrets);
    // The agent has its own message for a missing ipmitool.
    const bool is_installed = ::access(login.ipmitool.c_str(), X_OK) == 0;
    call.device.options.push_back({"ipmitool_path", is_installed ? own_file() : login.ipmitool});
    const Secrets others(std::move(secrets));
    launch.input = agent_input(action, call, others.pairs());
    launch.side_input =
        fmt::format("{}\n{}\n{}\n{}\n", login.ipmitool, login.password_script, login.password, key);
    wipe(login.password);
    wipe(key);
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
    // A daemon from before an upgrade writes no such line.
    std::string key_flag = "-K";
    if (std::string key; std::getline(side, key) && !key.empty()) {
        // NOLINTNEXTLINE(concurrency-mt-unsafe): the relay has one thread
        if (::setenv("IPMI_KGKEY", key_for_environment(key).c_str(), 1) != 0)
            return fail("cannot pass the key to ipmitool");
        passed.insert(passed.begin() + 1, key_flag.data());
    }
    passed.push_back(nullptr);
    ::execv(passed[0], passed.data());
    return fail("cannot run " + login.ipmitool);
}

}  // namespace inquest::fence
