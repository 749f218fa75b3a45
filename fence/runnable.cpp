#include "fence/runnable.hpp"

#include "fence/agent_call.hpp"
#include "heartbeat/config/program_file.hpp"

#include <fmt/format.h>

namespace inquest::fence {
namespace {

std::string text(const config::ProgramFault& fault) {
    return fault.remedy.empty() ? fault.what : fault.what + ": " + fault.remedy;
}

}  // namespace

tl::expected<std::string, std::string> agent_file(const std::filesystem::path& folder,
                                                  const std::string& agent) {
    if (!is_agent_name(agent)) {
        return tl::unexpected(
            fmt::format("`{}` is not an agent name: use one such as fence_ipmilan", agent));
    }
    const std::string file = (folder / agent).string();
    auto fault = config::program_fault(file);
    if (!fault) return file;
    if (fault->missing) fault->remedy = "install the agent's package";
    return tl::unexpected(fmt::format("{}: {}", file, text(*fault)));
}

tl::expected<std::string, std::string> notified_file(const std::string& program) {
    if (program.empty() || program.front() != '/')
        return tl::unexpected(fmt::format("`{}`: the path must be absolute", program));
    if (const auto fault = config::program_fault(program))
        return tl::unexpected(fmt::format("{}: {}", program, text(*fault)));
    return program;
}

}  // namespace inquest::fence
