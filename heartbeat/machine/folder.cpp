#include "heartbeat/machine/folder.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/files/whole_file.hpp"

#include <fmt/format.h>

#include <random>

namespace inquest::machine {
namespace {

namespace fs = std::filesystem;

/// Enough for thousands of cards: each virtual function of an SR-IOV card may count as one.
constexpr std::size_t tie_bytes_max = 1024 * 1024;

/// A mark that is absent now may only be unreadable, or its driver not loaded yet. Forgetting it
/// would let a copy pass that differs in this mark alone.
Marks renewed_marks(const Marks& noted, Marks found) {
    if (found.product.empty()) found.product = noted.product;
    if (found.cards.empty()) found.cards = noted.cards;
    if (found.installation.empty()) found.installation = noted.installation;
    return found;
}

MachineId draw() {
    std::random_device random;
    MachineId id;
    while (id == MachineId{}) id.value = (std::uint64_t{random()} << 32) | random();
    return id;
}

}  // namespace

fs::path tie_file(const fs::path& state) { return state / "machine"; }

tl::expected<std::optional<Tie>, std::string> read_tie(const fs::path& state) {
    const auto text = files::read_start(tie_file(state), tie_bytes_max);
    if (!text && text.error() == std::errc::no_such_file_or_directory) return std::nullopt;
    if (!text)
        return tl::unexpected(
            fmt::format("{}: {}", tie_file(state).string(), text.error().message()));
    const auto tie = parse_tie(*text);
    if (!tie)
        return tl::unexpected(
            fmt::format("{}: {}: if this directory has always belonged to this machine, run "
                        "`inquest confirm-machine`; shut down its VMs first, since the cluster may "
                        "then fence this node",
                        tie_file(state).string(), tie.error()));
    return *tie;
}

tl::expected<MachineId, std::string> tie(const fs::path& state, const Marks& marks) {
    const Tie fresh{.id = draw(), .marks = marks};
    const auto written = files::write_whole(tie_file(state), text_of(fresh), files::Readers::owner);
    if (!written)
        return tl::unexpected(
            fmt::format("{}: {}", tie_file(state).string(), written.error().message()));
    return fresh.id;
}

tl::expected<std::optional<Tie>, std::string> tie_to(const fs::path& state, const Marks& found) {
    auto noted = read_tie(state);
    if (noted && *noted && !is_same_machine((*noted)->marks, found))
        return tl::unexpected(
            fmt::format("{} belongs to another machine ({}): a copy of a node cannot join. If this "
                        "is a copy: `inquest reset-node`, then invite it. If it is the same node "
                        "with another mainboard: `inquest confirm-machine`",
                        state.string(), difference((*noted)->marks, found)));
    return noted;
}

tl::expected<MachineId, std::string> belongs_here(const fs::path& state, const Marks& found) {
    const auto noted = tie_to(state, found);
    if (!noted) return tl::unexpected(noted.error());
    if (!*noted) return tie(state, found);
    // Where the disk is full the old marks stay: they are this machine's too.
    const Tie renewed{.id = (*noted)->id, .marks = renewed_marks((*noted)->marks, found)};
    if (renewed != **noted)
        (void)files::write_whole(tie_file(state), text_of(renewed), files::Readers::owner);
    return (*noted)->id;
}

}  // namespace inquest::machine
