#include "heartbeat/config/reader.hpp"

#include "heartbeat/config/cluster_reader.hpp"
#include "heartbeat/config/document.hpp"
#include "heartbeat/config/node_document.hpp"
#include "heartbeat/config/node_reader.hpp"
#include "heartbeat/config/truncation.hpp"
#include "heartbeat/core/settings/false_offs.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace inquest::config {
namespace {

Complaint syntax_complaint(std::string_view file, const SyntaxError& error) {
    return {Severity::error,
            std::string(file),
            error.line,
            "",
            "is not valid TOML at column " + std::to_string(error.column) + ": " + error.what,
            error.what.ends_with("could not determine value type")
                ? "put the value in double quotes"
                : "correct the line"};
}

/// The file's tree; nothing after a complaint.
std::optional<Value> parsed(std::string_view file, const Text& text, Complaints& complaints) {
    if (!text) {
        complaints.push_back(text.error());
        return std::nullopt;
    }
    auto document =
        file == "node.toml" ? parse_node_document(*text, complaints) : parse_document(*text);
    if (document) return std::move(*document);
    complaints.push_back(syntax_complaint(file, document.error()));
    return std::nullopt;
}

/// The removal of a member can leave a level that no other node may run. The cluster has agreed on
/// that, so inquestd must start with the file that it has written.
void tolerate_orphaned_levels(const std::string& text, Complaints& complaints) {
    if (!text.starts_with("# Written by inquestd")) return;
    for (Complaint& complaint : complaints) {
        if (!complaint.what.ends_with("no node switches itself off")) continue;
        complaint.severity = Severity::warning;
        complaint.remedy =
            "add a node that may run it, or remove the level with `inquest config push`";
    }
}

/// The configuration, if no complaint is an error.
tl::expected<HostConfig, Complaints> judged(HostConfig config, Complaints complaints) {
    sort_by_place(complaints);
    if (has_error(complaints)) return tl::unexpected(std::move(complaints));
    config.warnings = std::move(complaints);
    return config;
}

tl::expected<HostConfig, Complaints> judged_alone(const std::optional<Value>& document,
                                                  Complaints complaints) {
    HostConfig config;
    if (document) read_cluster(*document, config, complaints);
    config.interfaces.resize(config.cluster.paths.size());
    config.devices.resize(config.cluster.paths.size());
    return judged(std::move(config), std::move(complaints));
}

/// A script may append its own [recovery] to the output of `config show`, which has one too. The
/// earlier table becomes empty lines.
std::string with_last_recovery_table(std::string text) {
    constexpr std::string_view header = "\n[recovery]\n";
    const std::size_t first = text.find(header);
    if (first == text.rfind(header)) return text;
    const std::size_t end = std::min(text.find("\n[", first + 1), text.find("\n#", first + 1));
    const std::string_view table = std::string_view(text).substr(first, end - first);
    const auto lines = static_cast<std::size_t>(std::ranges::count(table, '\n'));
    return text.replace(first, end - first, lines, '\n');
}

tl::expected<HostConfig, Complaints> without_false_offs(HostConfig config) {
    Complaints complaints = std::move(config.warnings);
    const std::vector<Problem> refused = false_offs(config.cluster);
    for (Complaint& complaint : complaints) {
        if (std::ranges::count(refused, complaint.what, &Problem::what) > 0)
            complaint.severity = Severity::error;
    }
    return judged(std::move(config), std::move(complaints));
}

}  // namespace

tl::expected<HostConfig, Complaints> read(const Texts& texts) {
    HostConfig config;
    Complaints complaints;
    const auto cluster = parsed("cluster.toml", texts.cluster, complaints);
    if (cluster) read_cluster(*cluster, config, complaints);
    if (cluster) tolerate_orphaned_levels(*texts.cluster, complaints);
    const auto node = parsed("node.toml", texts.node, complaints);
    if (node) {
        const auto there = cluster ? Cluster::there : Cluster::absent;
        read_node(*node, there, config, complaints);
    }
    return judged(std::move(config), std::move(complaints));
}

tl::expected<HostConfig, Complaints> read_cluster_alone(const Text& cluster) {
    Complaints complaints;
    const auto document = parsed("cluster.toml", cluster, complaints);
    return judged_alone(document, std::move(complaints));
}

tl::expected<HostConfig, Complaints> read_pushed(const Text& cluster, const std::string& agreed) {
    const Text text = cluster.map(with_last_recovery_table);
    if (!text || !is_truncated(*text)) return read_cluster_alone(text).and_then(without_false_offs);
    const auto document = completed_document(*text, agreed);
    if (!document)
        return tl::unexpected(Complaints{syntax_complaint("cluster.toml", document.error())});
    return judged_alone(*document, {}).and_then(without_false_offs);
}

}  // namespace inquest::config
