#include "vmguard/domain/claims.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/extra_disks.hpp"

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

namespace inquest::domain {
namespace {

using Use = Claim::Use;

constexpr std::array<std::pair<Use, std::string_view>, 3> uses{
    {{Use::written, "written"}, {Use::shareable, "shareable"}, {Use::below, "below"}}};

template <typename Each>
void each_source(const std::vector<Disk>& disks, const Each& each) {
    for (const Disk& disk : disks) {
        if (!disk.is_written()) continue;
        each(disk.source, disk.is_shareable ? Use::shareable : Use::written);
        if (disk.mirror.kind != Source::Kind::none) each(disk.mirror, Use::written);
        for (const Source& below : disk.backing) each(below, Use::below);
    }
}

std::uint64_t name_key(const Source& source) {
    const bool is_remote = source.kind == Source::Kind::network;
    const Identity remote = is_remote ? network_identity(source) : Identity{};
    return digest_of(remote.is_known() ? remote.disk : text_of(source));
}

}  // namespace

void Claimant::claim_agreed(const std::vector<AgreedDisk>& agreed,
                            const std::vector<Disk>& disks) const {
    for (const AgreedDisk& disk : agreed) {
        if (is_extra(disk)) continue;
        claims.push_back({uuid, disk.disk, disk.shareable ? Use::shareable : Use::written, name});
        if (disk.storage != disk.disk) claims.push_back({uuid, disk.storage, Use::below, name});
    }
    each_source(disks, [&](const Source& source, Use use) {
        if (source.kind != Source::Kind::none)
            claims.push_back({uuid, name_key(source), use, name});
    });
}

void Claimant::claim_found(const std::vector<Disk>& disks, const Identify& identify) const {
    each_source(disks, [&](const Source& source, Use use) {
        const Identity identity = identify(source);
        if (identity.is_known()) claims.push_back({uuid, digest_of(identity.disk), use, name});
    });
}

std::optional<Collision> collision(const Claims& claims, std::string_view uuid,
                                   const std::vector<Disk>& disks, const Identify& identify) {
    for (const Disk& disk : disks) {
        if (!disk.is_written() || claims.empty()) continue;
        const Identity identity = identify(disk.source);
        const std::uint64_t itself = digest_of(identity.disk);
        const bool has_aliases = !identity.storage_names.empty();
        // A partition or a logical volume lies within the disk that a VM may write as a whole.
        const std::uint64_t whole = digest_of(identity.storage);
        // A local file of the same name is another disk.
        const bool goes_by_name = identity.kind != Identity::Kind::local_file;
        const std::uint64_t named = goes_by_name ? name_key(disk.source) : itself;
        for (const Claim& claim : claims) {
            const bool is_same = claim.key == itself || claim.key == named ||
                                 (has_aliases && identity.matches(claim.key)) ||
                                 (claim.key == whole && claim.use != Use::below);
            const bool is_allowed = claim.use == Use::shareable && disk.is_shareable;
            if (is_same && !is_allowed && claim.uuid != uuid)
                return Collision{claim, text_of(disk.source)};
        }
    }
    return std::nullopt;
}

std::string to_text(const Collision& collision) {
    const char* const use =
        collision.claim.use == Use::below ? " has its data on the" : " writes to the";
    return "the guarded VM " + collision.claim.name + use + " same disk (" + collision.source + ")";
}

std::string to_text(const Claims& claims) {
    std::string text;
    for (const Claim& claim : claims) {
        text += claim.uuid + " " + std::to_string(claim.key) + " ";
        for (const auto& [use, word] : uses) {
            if (use == claim.use) text += word;
        }
        text += " " + claim.name + "\n";
    }
    return text;
}

Claims parse_claims(std::string_view text) {
    Claims claims;
    std::istringstream lines{std::string(text)};
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        Claim claim;
        std::string said;
        // A name may begin with a space.
        if (!std::getline((words >> claim.uuid >> claim.key >> said).ignore(), claim.name))
            continue;
        for (const auto& [use, word] : uses) {
            if (word == said) claim.use = use;
        }
        claims.push_back(std::move(claim));
    }
    return claims;
}

}  // namespace inquest::domain
