// `inquest import pacemaker`: reads the sources, and writes a new folder. It changes neither
// cluster.
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/fence_check.hpp"
#include "heartbeat/cli/import/import.hpp"
#include "heartbeat/cli/import/pacemaker_report.hpp"
#include "heartbeat/cli/vm_file/checks.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/config/reader.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::cli::importing {
namespace pacemaker {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t cib_mib_max = 32;

tl::unexpected<wire::ErrorReply> input_error(const std::string& what, const std::string& why,
                                             const std::string& remedy) {
    return tl::unexpected(wire::ErrorReply{{clean(what), clean(why), remedy}, wire::Exit::failed});
}

Or<InputFile> read_input(const std::string& name, std::size_t mib_max, const std::string& remedy) {
    std::error_code error;
    const fs::path file = fs::canonical(name, error);
    if (!error) {
        const auto text = files::read_whole(file, mib_max << 20);
        if (text) return InputFile{name, *text};
        error = text.error();
    }
    std::string why = error.message();
    if (error.value() == EFBIG) why = fmt::format("it is larger than {} MiB", mib_max);
    if (error.value() == EINVAL || fs::is_fifo(name, error)) why = "it is no regular file";
    return input_error("cannot read " + name, why, remedy);
}

Or<InputFile> read_cib(const std::string& file) {
    const std::string remedy =
        "save `cibadmin --query --scope configuration` on a node, and give the file with --cib";
    if (!file.empty()) return read_input(file, cib_mib_max, remedy);
    const service::ProgramOutput output =
        service::output_of({"cibadmin", "--query", "--scope", "configuration"}, 60s);
    if (!output.has_failed && !output.is_late) return InputFile{"the live CIB", output.text};
    return input_error(
        "cannot read the live CIB",
        "Pacemaker does not answer this user here, or its configuration exceeds 32 MiB", remedy);
}

/// Debian's /etc/hosts gives a host's own name a loopback address, which is of no use to its peers.
std::string resolve_host(const std::string& name) {
    std::istringstream words(
        service::output_of({"getent", "--", "ahosts", name.c_str()}, 10s).text);
    for (std::string one; words >> one;) {
        const auto address = config::parse_address(one);
        if (address && !config::is_loopback(*address)) return address->text;
    }
    return "";
}

Or<Sources> read_sources(const Command& command) {
    const Or<InputFile> cib = read_cib(command.importing.cib);
    if (!cib) return tl::unexpected(cib.error());
    const Or<InputFile> corosync =
        read_input(command.importing.corosync, 1, "give a node's corosync.conf with --corosync");
    if (!corosync) return tl::unexpected(corosync.error());
    const auto domain_xml = [](const std::string& file) {
        return read_input(file, 4, "").value_or(InputFile{}).text;
    };
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    Sources sources{*cib, *corosync, domain_xml, resolve_host, host.data()};
    if (no_node_here(command)) return sources;
    const Or<ClusterState> agreed = agreed_state(command);
    if (!agreed) return tl::unexpected(agreed.error());
    sources.agreed = *agreed;
    return sources;
}

void add_tasks(const std::string& file, const config::Complaints& complaints, Notes& notes) {
    for (const config::Complaint& one : complaints)
        notes.task(one.key.empty() ? file : one.key, one.what + "; " + one.remedy + ".");
}

/// The checks of `vm apply` and `config push`, which also asks the agents for their metadata.
void check_files(const std::string& vms_toml, const fs::path& folder, Conversion& result) {
    vm_file::Cluster cluster;
    for (const AgreedMember& member : result.cluster.members) cluster.hosts.push_back(member.name);
    auto vms = vm_file::parse(vms_toml);
    if (vms) vms = vm_file::check_and_order(*vms, cluster);
    if (!vms) add_tasks("vms.toml", vms.error(), result.notes);
    config::HostConfig host = config::read_cluster_alone(result.cluster_toml).value();
    // Secrets of the devices that Inquest has already are not in the folder.
    std::erase_if(host.cluster.devices, [&](const FenceDevice& device) {
        return !device.secrets.empty() && !result.secrets.contains(device.secrets);
    });
    for (FenceDevice& device : host.cluster.devices) device.run_by.clear();
    add_tasks("cluster.toml", fence_complaints(host, folder, config::Severity::error),
              result.notes);
}

Result<Words> fill_folder(const fs::path& folder, Conversion& result) {
    if (::mkdir((folder / "fence").c_str(), 0700) != 0) return failed(errno);
    std::map<std::string, std::string> texts{
        {"cluster.toml", result.cluster_toml},
        {"vms.toml", vm_file::render(declared_vms(result.vms))}};
    if (!result.answers_toml.empty()) texts["answers.toml"] = result.answers_toml;
    for (const auto& [name, text] : result.secrets) texts["fence/" + name] = text;
    Words names;
    for (const auto& [name, text] : texts) {
        if (const auto done = files::write_whole(folder / name, text, Readers::owner); !done)
            return tl::unexpected(done.error());
        names.push_back(name);
    }
    check_files(texts.at("vms.toml"), folder, result);
    names.emplace_back("report.txt");
    return files::write_whole(folder / names.back(), conversion_text({}, result), Readers::owner)
        .map([&] { return names; });
}

/// The folder appears whole or not at all, and never replaces files.
Or<Words> write_folder(const std::string& name, Conversion& result) {
    std::error_code error;
    fs::path folder = fs::absolute(name, error).lexically_normal();
    if (!folder.has_filename()) folder = folder.parent_path();
    std::string draft = folder.string() + ".XXXXXX";
    if (::mkdtemp(draft.data()) == nullptr) {
        error = failed(errno).value();
    } else {
        const Result<Words> names = fill_folder(draft, result);
        if (names)
            fs::rename(draft, folder, error);
        else
            error = names.error();
        if (!error) return *names;
        std::error_code ignored;
        fs::remove_all(draft, ignored);
    }
    return input_error("cannot write " + name, error.message(),
                       "give --output a new folder in a writable one");
}

std::string closing_text(const std::string& folder, const Conversion& result) {
    if (folder.empty()) return "Nothing is written. Add --output FOLDER to get the files.";
    return fmt::format(
        "The files are in {}, and nothing else has changed. Continue with \"{}\" in "
        "docs/reference/import.md.",
        clean(folder), result.answers_toml.empty() ? "Add the fence devices" : "Observe");
}

}  // namespace
}  // namespace pacemaker

wire::Exit run_pacemaker(const Command& command) {
    const auto sources = pacemaker::read_sources(command);
    if (!sources) return refused(sources.error());
    auto result = pacemaker::convert(*sources);
    if (!result) {
        say("inquest: " + clean(config::to_string(result.error())) + "\n");
        return wire::Exit::failed;
    }
    const std::string& folder = command.importing.output;
    const Or<Words> written = folder.empty() ? Words() : pacemaker::write_folder(folder, *result);
    if (!written) return refused(written.error());
    if (command.json) {
        Json report = pacemaker::conversion_json(*result);
        report["files"] = *written;
        print(line(report) + "\n");
    } else {
        const Screen screen = screen_here();
        print(pacemaker::conversion_text(screen, *result) + "\n" +
              paragraph("", pacemaker::closing_text(folder, *result), screen.width));
    }
    return result->notes.tasks.empty() ? wire::Exit::healthy : wire::Exit::degraded;
}

}  // namespace inquest::cli::importing
