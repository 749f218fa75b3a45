#include "vmguard/libvirt/firmware_state.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/libvirt/xml/needs.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/storage/pool_volume.hpp"
#include "vmguard/storage/shared_file.hpp"

#include <fmt/format.h>

namespace inquest::vmguard {
namespace {

namespace fs = std::filesystem;

bool is_on_shared_storage(const fs::path& path) {
    std::error_code ignored;
    return fs::exists(path, ignored) && storage::is_shared(path);
}

std::string subject_of(const std::string& part) { return "the folder of its " + part + " state"; }

std::string digest_text(const std::string& content) { return std::to_string(digest_of(content)); }

}  // namespace

fs::path beside_a_disk(std::string_view xml) {
    for (const domain::Disk& disk : domain::disks_of(xml)) {
        const bool is_volume = disk.source.kind == domain::Source::Kind::volume;
        const fs::path file =
            (is_volume ? storage::behind_volume("/", disk.source) : disk.source).path;
        if (disk.is_written() && is_on_shared_storage(file.parent_path()))
            return file.parent_path() / ".inquest";
    }
    return {};
}

fs::path folder_of_copies(const fs::path& state, std::string_view xml) {
    return is_on_shared_storage(state / "shared") ? state / "shared" : beside_a_disk(xml);
}

FirmwareState::FirmwareState(const fs::path& state, std::string_view xml)
    : shared_(state / "shared") {
    const std::vector<FirmwareFile> files = firmware_files(xml);
    if (files.empty()) return;
    folder_ = folder_of_copies(state, xml);
    for (const FirmwareFile& file : files) {
        const bool is_shared = is_on_shared_storage(fs::path(file.path).parent_path());
        const std::string name = fmt::format("{}.{}", uuid_in(xml), file.what);
        (is_shared ? shared_parts_ : parts_)
            .push_back({file.what, file.path, folder_ / name, state / "synced" / name});
    }
}

std::optional<Error> FirmwareState::save() const {
    for (const Part& part : parts_) {
        if (folder_.empty())
            return Error{
                fmt::format("it has no disk on a shared file system: mount one at {} on each node",
                            shared_.string())};
        const files::FileText copy = files::read_private(part.copy),
                              own = files::read_private(part.own);
        if (!copy || !own) return Error{(copy ? own : copy).error()};
        if (own->empty() || own == copy) continue;
        // QEMU writes the NVRAM in place: the next second saves what is being written now.
        if (own != files::read_private(part.own)) continue;
        std::optional<Error> error;
        // This node has not started from that copy, which may have the only keys of the guest.
        if (!copy->empty() && files::read_private(part.synced) != digest_text(*copy))
            error = files::write_private(part.copy.string() + ".replaced", *copy);
        if (!error) error = files::write_private(part.copy, *own);
        if (!error) error = files::write_private(part.synced, digest_text(*own));
        if (error) return error;
    }
    return std::nullopt;
}

std::optional<Error> FirmwareState::restore() const {
    std::error_code ignored;
    if (!parts_.empty() && folder_ != shared_ && fs::exists(fs::symlink_status(shared_, ignored)))
        return Error{shared_.string() +
                     " has its NVRAM and TPM state, and is not mounted: mount it"};
    if (folder_.empty()) return std::nullopt;
    for (const Part& part : parts_) {
        const files::FileText copy = files::read_private(part.copy),
                              own = files::read_private(part.own);
        if (!copy || !own) return Error{(copy ? own : copy).error()};
        const files::FileText synced = files::read_private(part.synced);
        if (!synced) return Error{synced.error()};
        // No other node has saved since this one did, so its own file is at least as new.
        if (copy->empty() || (!own->empty() && synced == digest_text(*copy))) continue;
        std::optional<Error> error;
        if (!own->empty() && own != copy && synced != digest_text(*own))
            error = files::write_private(part.synced.string() + ".replaced", *own);
        if (!error) error = files::write_private(part.own, *copy);
        if (!error) error = files::write_private(part.synced, digest_text(*copy));
        if (error) return error;
    }
    return std::nullopt;
}

std::string FirmwareState::missing() const {
    std::vector<std::string> names;
    for (const Part& part : parts_) {
        std::error_code error;
        if (folder_.empty() || fs::file_size(part.copy, error) == 0 || error)
            names.push_back(part.what);
    }
    return fmt::format("{}", fmt::join(names, " and "));
}

/// The node where the VM ran last needs the agreed folder, but no copy in it.
domain::FoundDisk FirmwareState::found(const Part& part, evidence::DiskFinder& finder,
                                       const domain::DiskTerms& terms) const {
    using Reach = domain::FoundDisk::Reach;
    if (folder_.empty())
        return {
            .reach = Reach::local,
            .defect = {fmt::format("its {} state is on one node alone", part.what),
                       fmt::format("mount shared storage at {} on each node", shared_.string())}};
    std::error_code ignored;
    const bool has_copy = fs::exists(part.copy, ignored);
    const bool has_state =
        has_copy || fs::exists(part.own, ignored) || !terms.answers(subject_of(part.what)).empty();
    if (!has_state && terms.is_home) return {};
    if (!has_copy && !terms.is_home)
        return {
            .reach = Reach::shared,
            .is_vouched = !terms.has_home && !fs::exists(part.own, ignored),
            .defect = {fmt::format("this node finds no shared copy of its {} state", part.what),
                       fmt::format("mount the storage that has {}, or run the VM where it ran last",
                                   folder_.string())}};
    domain::FoundDisk place =
        finder.folder(subject_of(part.what), folder_ == shared_ ? folder_ : folder_.parent_path());
    place.is_vouched = true;
    return place;
}

std::vector<domain::FoundDisk> FirmwareState::found(evidence::DiskFinder& finder,
                                                    const domain::DiskTerms& terms) const {
    std::vector<domain::FoundDisk> all;
    for (const Part& part : parts_) {
        all.push_back(found(part, finder, terms));
        all.back().name = all.back().subject = subject_of(part.what);
        all.back().follows_owner = true;
    }
    for (const Part& part : shared_parts_) {
        all.push_back(finder.folder(subject_of(part.what), part.own.parent_path()));
        all.back().is_vouched = true;
    }
    return all;
}

std::string FirmwareState::note() const {
    if (parts_.empty() || folder_.empty()) return "";
    return fmt::format("Its firmware state (NVRAM, TPM) goes with it, by copies in {}.",
                       folder_.string());
}

}  // namespace inquest::vmguard
