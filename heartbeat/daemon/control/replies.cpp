#include "heartbeat/daemon/control/replies.hpp"

#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/core/node/lease.hpp"
#include "heartbeat/core/settings/phrase.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/daemon/control/fence_replies.hpp"
#include "heartbeat/daemon/control/history_replies.hpp"
#include "heartbeat/daemon/control/link_replies.hpp"
#include "heartbeat/daemon/control/matrix_replies.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/daemon/host/json_text.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/guests/storage_watch.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

std::string why(const PathReport& path) {
    if (!path.reason.empty() || path.cell.state != PathState::blind) return path.reason;
    return std::string(word(path.cell.reason));
}

ordered_json path_of_peer(const PathReport& path, const ReplyContext& k) {
    const PathConfig& config = k.config.cluster.paths[path.path];
    return {{"name", config.name}, {"kind", word(config.kind)}, {"state", word(path.cell.state)},
            {"reason", why(path)}, {"age_ms", ms(path.age)},    {"rtt_us", us(path.rtt)},
            {"loss", path.loss}};
}

/// Over the last minutes; null where too little was heard yet.
ordered_json quality(const PathReport& path) {
    ordered_json spread{{"loss_p50", nullptr},      {"loss_p99", nullptr},
                        {"rtt_p50_us", nullptr},    {"rtt_p99_us", nullptr},
                        {"jitter_p50_us", nullptr}, {"jitter_p99_us", nullptr}};
    if (path.losses) {
        spread["loss_p50"] = path.losses->p50;
        spread["loss_p99"] = path.losses->p99;
    }
    if (path.rtts) {
        spread["rtt_p50_us"] = us(path.rtts->p50);
        spread["rtt_p99_us"] = us(path.rtts->p99);
    }
    if (path.jitter) {
        spread["jitter_p50_us"] = us(path.jitter->p50);
        spread["jitter_p99_us"] = us(path.jitter->p99);
    }
    return spread;
}

/// By what was agreed; without a ledger there is none.
bool in_maintenance(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return false;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    return member != nullptr && member->maintenance == Maintenance::on;
}

ordered_json names_of(const Electorate& voters, const ReplyContext& k) {
    ordered_json names = ordered_json::array();
    for (const MemberId voter : voters) {
        const auto place = k.node.roster().place(voter);
        names.push_back(place ? k.node.roster().name(*place)
                              : fmt::format("member-{}", voter.value));
    }
    return names;
}

/// By what was agreed; null where no condemnation of it stands.
ordered_json condemned(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return nullptr;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    if (member == nullptr || !member->condemnation) return nullptr;
    const Condemnation& stands = *member->condemnation;
    const std::chrono::seconds since_1970(stands.wall_seconds);
    return {{"entry", stands.index},
            {"incarnation", stands.incarnation.value},
            {"time", reboot_reason::wall_phrase(reboot_reason::Wall(since_1970))},
            {"cause", stands.wished_by.empty() ? word(stands.cause) : "person"},
            {"silence_ms", ms(stands.silence)},
            {"witnesses", names_of(stands.witnesses, k)},
            {"attempts", stands.attempts},
            {"held", stands.hold != Hold::none},
            {"fencing", fence_headline(k.membership.runner()->agreement().state(), *member)},
            {"receipt", stands.receipt == Receipt::none ? "" : word(stands.receipt)},
            {"person", stands.person},
            {"wished_by", stands.wished_by},
            {"switched_by", switched_by(k.membership.runner()->agreement().state(), *member)}};
}

/// What is being done to switch the member off, and what keeps the cluster from it.
std::vector<Explanation> fencing_of(const std::string& name, const ReplyContext& k) {
    std::vector<Explanation> all;
    if (!k.membership.follows_ledger()) return all;
    const agreement::Agreement& agreement = k.membership.runner()->agreement();
    const ClusterState& state = agreement.state();
    const AgreedMember* member = state.member(std::string_view(name));
    if (member == nullptr) return all;
    if (auto fence = explain_fence(state, *member)) all.push_back(std::move(*fence));
    if (auto spared = explain_maintenance(state, *member)) all.push_back(std::move(*spared));
    if (std::string why = why_self_is_void(*member); !why.empty())
        all.push_back({.claim = std::move(why)});
    const auto& stands = member->condemnation;
    if (stands && stands->receipt == Receipt::none && agreement.is_in_boot_grace(*stands))
        all.push_back({.claim = fmt::format(
                           "this node has just booted, and {} may be booting too: it runs no "
                           "fence device for that older condemnation during boot_grace, {}",
                           name, phrase(state.timing.boot_grace))});
    return all;
}

/// What it had told last before it hung; nothing where it did not, or has been heard since.
std::optional<Explanation> last_words_of(const std::string& name, const ReplyContext& k) {
    const auto found = k.last_words.find(name);
    const auto place = k.node.roster().place(name);
    if (found == k.last_words.end() || !place) return std::nullopt;
    const Verdict verdict = k.node.verdict(*place);
    if (verdict == Verdict::alive || verdict == Verdict::degraded) return std::nullopt;
    Explanation said;
    said.claim = "its last report, read from its memory over RDMA";
    said.instant = found->second.read;
    said.age = k.clocks.now - found->second.read;
    for (const std::string& line : found->second.lines) {
        Explanation leaf;
        leaf.claim = line;
        said.because.push_back(std::move(leaf));
    }
    return said;
}

/// What the member has committed about itself; null: it enforces nothing.
ordered_json self_fencing_of(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return nullptr;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    if (member == nullptr || !member->self_fencing) return nullptr;
    const SelfFencing& self_fencing = *member->self_fencing;
    return {{"watchdog", word(self_fencing.watchdog.kind)},
            {"trusted", self_fencing.watchdog.trusted == Trusted::yes},
            {"reset_within_ms", ms(self_fencing.watchdog.reset_within)},
            {"lease_ms", ms(self_fencing.lease)}};
}

/// When its lease and its watchdog have run out for certain, in whole seconds, a little late.
ordered_json safe_at(std::optional<Duration> left, const ReplyContext& k) {
    if (!left) return nullptr;
    const reboot_reason::Wall exact = wall_of(k.clocks.now + *left, k.clocks);
    return reboot_reason::wall_phrase(std::chrono::ceil<std::chrono::seconds>(exact));
}

wire::StateDiskReport disk_of(MemberId id, const ReplyContext& k) {
    const AgreementRunner* runner = k.membership.runner();
    return runner == nullptr ? wire::StateDiskReport{} : runner->disk_of(id);
}

/// The verdict that inquestd reports. It calls a node degraded, even with good heartbeats, while
/// that node's VM storage or state disk fails.
struct Pronounced {
    std::string_view verdict;
    std::string reason;
    std::string storage;  ///< what is wrong with its disks; empty: nothing, or something worse is
};

Pronounced pronounced(Verdict heard, const std::string& reason, MemberId id,
                      const ReplyContext& k) {
    const bool is_heard = heard == Verdict::alive || heard == Verdict::degraded;
    const AgreementRunner* runner = k.membership.runner();
    if (!is_heard || runner == nullptr) return {word(heard), reason, ""};
    const std::string storage =
        guests::storage_trouble(runner->agreement().state(), runner->vm_view(), id, k.clocks.now);
    std::vector<std::string> reasons{disk_trouble(runner->disk_of(id)), storage};
    std::erase(reasons, "");
    if (reasons.empty()) return {word(heard), reason, ""};
    if (!reason.empty()) reasons.push_back(reason);
    return {word(Verdict::degraded), join(reasons, "; "), storage};
}

/// Empty: not known. The first release reports no version.
std::string version_of(MemberId id, const PeerReport& report, const ReplyContext& k) {
    const AgreementRunner* runner = k.membership.runner();
    if (runner == nullptr) return "";
    const std::string reported = runner->version_of(id, k.clocks.now);
    const bool is_settled =
        report.verdict == Verdict::alive && k.clocks.now - report.since > std::chrono::seconds(5);
    return reported.empty() && is_settled && runner->agreement().state().level == 0 ? "0.1.0"
                                                                                    : reported;
}

ordered_json peer(const PeerReport& report, const ReplyContext& k) {
    ordered_json paths = ordered_json::array();
    for (const PathReport& path : report.paths) paths.push_back(path_of_peer(path, k));
    const auto place = k.node.roster().place(report.name);
    const MemberConfig& member = k.config.cluster.members[place.value_or(0)];
    const Pronounced told = pronounced(report.verdict, report.reason, member.id, k);
    return {{"name", report.name},
            {"role", word(member.role)},
            {"version", version_of(member.id, report, k)},
            {"standing", member.joined ? "joined" : "invited"},
            {"maintenance", in_maintenance(member.id, k)},
            {"terms", self_fencing_of(member.id, k)},
            {"condemned", condemned(member.id, k)},
            {"self_fence_left_ms", ms(report.self_fence_left)},
            {"safe_at", safe_at(report.self_fence_left, k)},
            {"votes", report.votes},
            {"verdict", told.verdict},
            {"since", wall_time(report.since, k.clocks)},
            {"reason", told.reason},
            {"incarnation", report.incarnation.value},
            {"session", report.session.value},
            {"state_disk", word(disk_of(member.id, k).state)},
            {"relayed", report.relayed},
            {"config_differs", report.config_differs},
            {"margin_ms", ms(report.margin)},
            {"paths", std::move(paths)}};
}

/// What is wrong with its storage, before how it is heard.
Explanation with_storage(Explanation heard, const std::string& name, const std::string& trouble) {
    Explanation told;
    told.claim =
        fmt::format("{} is degraded: it is running, but its VMs have storage errors.", name);
    told.rule =
        "QEMU pauses a guest whose disk does not answer; inquest-guardd resumes it when the disk "
        "recovers. No node is ever fenced for it";
    told.because.push_back({.claim = trouble,
                            .instant = std::nullopt,
                            .age = std::nullopt,
                            .rule = "",
                            .would_have_changed_it = {},
                            .because = {}});
    told.because.push_back(std::move(heard));
    return told;
}

Explanation with_state_disk(Explanation heard, const std::string& name, std::string trouble) {
    Explanation told;
    told.claim =
        fmt::format("{} is degraded: it is running, but its state disk takes no writes.", name);
    told.rule =
        "such a node keeps its lease and its VMs, and grants leases; it neither votes nor follows "
        "the cluster's changes";
    told.because.emplace_back().claim = std::move(trouble);
    told.because.push_back(std::move(heard));
    return told;
}

ordered_json cannot_testify(const NodeReport& report) {
    if (!report.stalls.cannot_testify) return nullptr;
    return fmt::format("woke late {} times, at worst by {}", report.stalls.count,
                       phrase(report.stalls.longest));
}

ordered_json tree(const Explanation& explanation, const ReplyContext& k) {
    ordered_json because = ordered_json::array();
    for (const Explanation& part : explanation.because) because.push_back(tree(part, k));
    ordered_json json{{"claim", explanation.claim},
                      {"instant", nullptr},
                      {"age_ms", ms(explanation.age)},
                      {"rule", explanation.rule}};
    if (explanation.instant) json["instant"] = wall_time(*explanation.instant, k.clocks);
    if (!explanation.would_have_changed_it.empty()) {
        json["would_have_changed_it"] = explanation.would_have_changed_it;
    }
    json["because"] = std::move(because);
    return json;
}

const Tombstone* tombstone_of(const std::string& name, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return nullptr;
    const std::vector<Tombstone>& all = k.membership.runner()->agreement().state().tombstones;
    const auto found = std::find_if(all.rbegin(), all.rend(),
                                    [&](const Tombstone& gone) { return gone.name == name; });
    return found == all.rend() ? nullptr : &*found;
}

std::string no_such_node(const std::string& name, const ReplyContext& k) {
    if (const Tombstone* gone = tombstone_of(name, k))
        return wire::to_text(wire::ErrorReply{
            {name + " is not a member",
             fmt::format("it was removed from the cluster by entry {}", gone->index),
             fmt::format("see `inquest history {}`; `inquest invite` adds it again", name)},
            wire::Exit::usage});
    std::string known;
    for (const MemberConfig& member : k.config.cluster.members) {
        known += (known.empty() ? "" : ", ") + member.name;
    }
    return wire::to_text(
        wire::ErrorReply{{fmt::format("no node `{}`", name),
                          "it is not in cluster.toml, and no VM of that name is guarded",
                          fmt::format("use one of: {}", known)},
                         wire::Exit::usage});
}

/// Whoever leads the ledger, as far as this node knows.
ordered_json coordinator(const ReplyContext& k) {
    if (!k.membership.follows_ledger() || k.membership.removed()) return nullptr;
    const agreement::Agreement& agreement = k.membership.runner()->agreement();
    const AgreedMember* member = agreement.state().member(agreement.coordinator());
    return member == nullptr ? ordered_json(nullptr) : ordered_json(member->name);
}

bool armed(const ReplyContext& k) {
    return k.membership.follows_ledger() &&
           k.membership.runner()->agreement().state().armed == Armed::yes;
}

/// The last time that a lost majority was given up: nothing where that never was.
ordered_json recovered(const ReplyContext& k) {
    if (!k.membership.follows_ledger() || k.membership.removed()) return nullptr;
    const ClusterState& state = k.membership.runner()->agreement().state();
    if (state.recoveries.empty()) return nullptr;
    const Recovery& last = state.recoveries.back();
    const AgreedMember* survivor = state.member(last.survivor);
    ordered_json left_out = ordered_json::array();
    for (const Tombstone& gone : state.tombstones) {
        if (gone.index == last.index && state.member(gone.name) == nullptr)
            left_out.push_back(gone.name);
    }
    const std::chrono::seconds since_1970(last.wall_seconds);
    return {{"generation", last.generation},
            {"time", reboot_reason::wall_phrase(reboot_reason::Wall(since_1970))},
            {"survivor", survivor == nullptr ? "" : survivor->name},
            {"person", last.person},
            {"left_out", std::move(left_out)}};
}

std::string trouble(const ReplyContext& k) {
    if (!k.membership.word().empty()) return k.membership.word();
    return k.membership.follows_ledger() ? k.membership.runner()->trouble() : "";
}

/// What the bus says of that path; null where it goes another way, or there is no bus.
ordered_json bus_of_peer(const std::vector<bus::LinkState>& links, MemberId peer, PathId path) {
    const auto link = std::find_if(links.begin(), links.end(), [&](const bus::LinkState& each) {
        return each.peer == peer && each.path == path;
    });
    if (link == links.end()) return nullptr;
    return {{"up", link->carrying == bus::Carrying::up},
            {"latency_us",
             std::chrono::duration_cast<std::chrono::microseconds>(link->latency).count()},
            {"mtu", link->mtu_bytes},
            {"downs", link->downs}};
}

ordered_json lease(const LeaseReport& report) {
    ordered_json grants = ordered_json::array();
    for (const GrantReport& grant : report.grants)
        grants.push_back({{"voter", grant.voter}, {"age_ms", ms(grant.age)}});
    return {{"length_ms", ms(report.length)},
            {"needed", report.grants.empty() ? 0 : blocking(report.grants.size())},
            {"grants", std::move(grants)}};
}

ordered_json watchdog(const WatchdogReport& report, const ReplyContext& k) {
    const std::string feed_error = k.watchdog.feed_failure();
    return {{"open", report.open},
            {"device", k.watchdog.device()},
            {"fed", report.fed && feed_error.empty()},
            {"starved_for_ms", ms(report.starved_for)},
            {"reset_within_ms", report.open ? ms(report.reset_within) : ordered_json(nullptr)},
            {"trouble", k.watchdog.trouble()},
            {"feed_error", feed_error},
            {"enforces_lease", k.watchdog.lease_file().is_enforced()},
            {"holder_error", k.watchdog.holder_trouble()}};
}

/// Without the lists that grow with the square of the members, or with the VMs.
ordered_json brief_status(const NodeReport& report, const ReplyContext& k) {
    ordered_json peers = ordered_json::array();
    for (const PeerReport& entry : report.peers) peers.push_back(peer(entry, k));
    return {{"time", wall_time(k.clocks.now, k.clocks)},
            {"version", INQUEST_VERSION},
            {"level",
             k.membership.follows_ledger() ? k.membership.runner()->agreement().state().level : 0},
            {"cluster", k.config.cluster.name},
            {"node", report.name},
            {"incarnation", report.incarnation.value},
            {"session", report.session.value},
            {"quorate", report.quorate},
            {"votes_together", report.votes_together},
            {"votes_needed", votes_needed(report.voters)},
            {"voters", report.voters},
            {"coordinator", coordinator(k)},
            {"armed", armed(k)},
            {"maintenance", in_maintenance(k.node.roster().id(k.node.roster().self()), k)},
            {"condemned", condemned(k.node.roster().id(k.node.roster().self()), k)},
            {"ledger", k.membership.follows_ledger()},
            {"removed", k.membership.removed()},
            {"recovered", recovered(k)},
            {"trouble", trouble(k)},
            {"state_disk", word(disk_of(k.node.roster().id(k.node.roster().self()), k).state)},
            {"isolated", report.isolated},
            {"cannot_testify", cannot_testify(report)},
            {"lease_remaining_ms", ms(report.lease.remaining)},
            {"lease", lease(report.lease)},
            {"guests", word(report.watchdog.guests)},
            {"watchdog", watchdog(report.watchdog, k)},
            {"terms", self_fencing_of(k.node.roster().id(k.node.roster().self()), k)},
            {"peers", std::move(peers)},
            {"flapping", flapping(k)},
            {"shared_paths", shared_paths(k)},
            {"fence", fence_seen_here(k)},
            {"fenceable", fenceable(k)},
            {"fence_warnings", fence_warnings(k.config.cluster)}};
}

}  // namespace

LongReply status_reply(const ReplyContext& k) {
    NodeReport report = k.node.report(k.clocks.now);
    ordered_json brief = brief_status(report, k);
    const AgreementRunner* runner = k.membership.runner();
    return [status = std::move(brief), seen = std::move(report), cluster = k.config.cluster,
            known = vm_snapshot(k),
            told = runner == nullptr ? std::vector<fencing::FenceView::Told>()
                                     : runner->fence_view().told()]() mutable {
        add_fence_of_others(status["fence"], told, known.state, known.clocks);
        JsonText all = JsonText::object();
        for (const auto& field : status.items()) all.add(field.key(), field.value());
        return all.add_text("matrix", matrix_of_status(seen, cluster))
            .add_text("vms", vms_of_status(known))
            .text();
    };
}

std::string paths_reply(const ReplyContext& k) {
    const NodeReport report = k.node.report(k.clocks.now);
    const AgreementRunner* runner = k.membership.runner();
    const auto links = runner == nullptr ? std::vector<bus::LinkState>() : runner->links();
    ordered_json paths = ordered_json::array();
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        const Port& port = k.traffic.port(i);
        const PathConfig& config = k.config.cluster.paths[i];
        const PathId path_id(static_cast<std::uint8_t>(i));
        ordered_json peers = ordered_json::array();
        for (const PeerReport& peer : report.peers) {
            for (const PathReport& path : peer.paths) {
                if (path.path != i) continue;
                const MemberId id =
                    k.node.roster().id(k.node.roster().place(peer.name).value_or(0));
                const config::Endpoint* there = k.config.endpoint(id, path_id);
                ordered_json entry = path_of_peer(path, k);
                entry["name"] = peer.name;
                entry.erase("kind");
                entry["address"] = there == nullptr ? "" : there->address.text;
                entry["since"] = wall_time(path.since, k.clocks);
                entry["flaps"] = path.flaps;
                entry["quality"] = quality(path);
                entry["bus"] = bus_of_peer(links, id, path_id);
                entry["way"] = way_to(k, path_id, peer.name);
                peers.push_back(std::move(entry));
            }
        }
        const config::Endpoint* own = k.config.endpoint(k.config.self, path_id);
        const bool good = port.is_here() && port.good();
        const std::string reason =
            port.is_here() ? port.reason() : "this node is not on it, or it is off";
        paths.push_back(
            {{"name", config.name},
             {"kind", word(config.kind)},
             {"fate", config.fate},
             {"off", config.admin == Switched::off},
             {"local",
              {{"address", own == nullptr ? "" : own->address.text},
               {"interface", port.interface()},
               {"port", has_port(k.config.cluster.paths[i].kind) ? k.config.ports[i] : 0},
               {"good", good},
               {"reason", good ? "" : reason},
               {"bond", bond_of_path(k, path_id)},
               {"hca", hca_of_path(k, path_id)},
               {"links", links_of_path(k, path_id)}}},
             {"peers", std::move(peers)}});
    }
    return dump({{"node", report.name},
                 {"paths", std::move(paths)},
                 {"flapping", flapping(k)},
                 {"lost_together", lost_together(k)}});
}

std::string explain_reply(const ReplyContext& k, const std::string& node) {
    if (k.membership.removed())
        return wire::to_text(
            wire::ErrorReply{{"this node does not monitor any peers", k.membership.word(),
                              "run `inquest reset-node` to clear its state"},
                             wire::Exit::failed});
    const NodeReport report = k.node.report(k.clocks.now);
    const std::string& name = node == "self" ? report.name : node;
    auto explanation = k.node.explain(name, k.clocks.now);
    if (!explanation) {
        const auto guest = explained_vm(k, name);
        if (!guest) return no_such_node(node, k);
        ordered_json json{{"vm", name}, {"state", guest->state}, {"observer", report.name}};
        json.update(tree(guest->explanation, k));
        return dump(json);
    }
    if (auto said = last_words_of(name, k)) explanation->because.push_back(std::move(*said));
    for (Explanation& part : fencing_of(name, k)) explanation->because.push_back(std::move(part));
    Verdict verdict = report.isolated ? Verdict::isolated : Verdict::alive;
    for (const PeerReport& peer : report.peers) {
        if (peer.name == name) verdict = peer.verdict;
    }
    const MemberId id = k.node.roster().id(k.node.roster().place(name).value_or(0));
    const Pronounced told = pronounced(verdict, "", id, k);
    if (!told.storage.empty()) explanation = with_storage(*explanation, name, told.storage);
    if (const std::string disk = disk_trouble(disk_of(id, k));
        !disk.empty() && told.verdict == word(Verdict::degraded))
        explanation = with_state_disk(*explanation, name, disk);
    ordered_json json{{"node", name}, {"verdict", told.verdict}, {"observer", report.name}};
    json.update(tree(*explanation, k));
    return dump(json);
}

}  // namespace inquest::daemon
