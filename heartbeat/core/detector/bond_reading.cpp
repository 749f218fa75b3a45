#include "heartbeat/core/detector/bond_reading.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>

namespace inquest {
namespace {

/// Judges one path to one peer. Nothing: that pair does not count.
using PassageTest = std::optional<Passage> (*)(const BondEvidence&, PathId, std::size_t peer);

PathStatus status_on(const PeerObservation& observation, PathId path) {
    return path.value < observation.cells.size() ? observation.cells[path.value] : off_status;
}

std::optional<Passage> beats_pass(const BondEvidence& evidence, PathId path, std::size_t peer) {
    return beats_between(evidence.matrix, evidence.roster.self(), peer, path);
}

std::optional<Passage> probes_pass(const BondEvidence& evidence, PathId path, std::size_t peer) {
    const FullSize state = evidence.probes.state(path, evidence.roster.id(peer));
    if (state == FullSize::unknown) return std::nullopt;
    return state == FullSize::passes ? Passage::works : Passage::fails;
}

Passage passage_of(const BondEvidence& evidence, PassageTest test, std::span<const PathId> paths,
                   std::span<const std::size_t> peers) {
    bool has_failure = false;
    bool has_doubt = false;
    for (const std::size_t peer : peers) {
        for (const PathId path : paths) {
            const std::optional<Passage> found = test(evidence, path, peer);
            if (found == Passage::works) return Passage::works;
            has_failure = has_failure || found == Passage::fails;
            has_doubt = has_doubt || found == Passage::unknown;
        }
    }
    return has_failure && !has_doubt ? Passage::fails : Passage::unknown;
}

/// The figure of a silent pair stands still, so it does not count.
std::optional<double> common_loss(const BondEvidence& evidence, std::span<const PathId> paths,
                                  std::span<const std::size_t> peers) {
    std::optional<double> in;
    double out = 1;
    for (const std::size_t peer : peers) {
        for (const PathId path : paths) {
            if (beats_pass(evidence, path, peer) != Passage::works) continue;
            const MemberId id = evidence.roster.id(peer);
            in = std::min(in.value_or(1), evidence.loss_from(path, id));
            out = std::min(out, evidence.probes.outbound_loss(path, id));
        }
    }
    if (!in) return std::nullopt;
    return std::max(*in, out);
}

bool is_bond_split(const BondEvidence& evidence, PassageTest test, const BondReading& bond,
                   std::span<const std::size_t> peers) {
    return std::ranges::any_of(peers, [&](const std::size_t& peer) {
        const std::span<const std::size_t> one(&peer, 1);
        return passage_of(evidence, test, bond.paths, one) == Passage::fails &&
               std::ranges::all_of(bond.legs, [&](const BondReading::Leg& leg) {
                   return passage_of(evidence, test, leg.paths, one) == Passage::works;
               });
    });
}

}  // namespace

Passage one_way_passage(PathStatus status) {
    if (status.state == PathState::fresh || status.state == PathState::late) return Passage::works;
    const bool is_excused =
        status.reason == BlindReason::stall || status.reason == BlindReason::overrun;
    return is_excused ? Passage::unknown : Passage::fails;
}

std::optional<Passage> beats_between(const Matrix& matrix, std::size_t self, std::size_t peer,
                                     PathId path) {
    const PathStatus here = status_on(matrix.view(self).of[peer], path);
    const PathStatus there = status_on(matrix.view(peer).of[self], path);
    if (here == off_status || there == off_status) return std::nullopt;
    const Passage in = one_way_passage(here);
    const Passage out = one_way_passage(there);
    if (in == Passage::fails || out == Passage::fails) return Passage::fails;
    return in == out ? in : Passage::unknown;
}

void add_evidence(BondReading& bond, const BondEvidence& evidence) {
    std::vector<std::size_t> living;
    for (std::size_t peer = 0; peer < evidence.roster.size(); ++peer) {
        if (peer != evidence.roster.self() && evidence.matrix.current(peer, evidence.now))
            living.push_back(peer);
    }
    bond.ip = passage_of(evidence, beats_pass, bond.paths, living);
    bond.ip_loss = common_loss(evidence, bond.paths, living);
    for (BondReading::Leg& leg : bond.legs) {
        leg.loss = common_loss(evidence, leg.paths, living);
        leg.beats = passage_of(evidence, beats_pass, leg.paths, living);
        leg.full_size = passage_of(evidence, probes_pass, leg.paths, living);
    }
    bond.split = is_bond_split(evidence, beats_pass, bond, living)    ? BondSplit::all_frames
                 : is_bond_split(evidence, probes_pass, bond, living) ? BondSplit::full_size
                                                                      : BondSplit::none;
}

}  // namespace inquest
