#include "vmguard/hook/boot_hold.hpp"

#include "vmguard/domain/guarded_lists.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/storage/block_device.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/pool_volume.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace inquest::hook {
namespace {

namespace fs = std::filesystem;

/// inquestd writes the lists on members only, and leaves `removed` when the node ceases to be one.
bool is_member() {
    std::error_code ignored;
    const fs::path list = vmguard::guarded_list;
    return fs::exists(list, ignored) && !fs::exists(list.parent_path() / "removed", ignored);
}

bool may_be_shared(const domain::Source& source) {
    using Kind = domain::Identity::Kind;
    const bool is_volume = source.kind == domain::Source::Kind::volume;
    const std::string path = is_volume ? storage::behind_volume("/", source).path : source.path;
    struct stat found {};
    if (::stat(path.c_str(), &found) == 0 && S_ISBLK(found.st_mode))
        return !storage::is_built_in("/sys", std::to_string(major(found.st_rdev)) + ":" +
                                                 std::to_string(minor(found.st_rdev)));
    const Kind kind = storage::identify(source).kind;
    // Only libvirt finds the volumes of some pools.
    return kind == Kind::unknown ? is_volume : kind != Kind::local_file;
}

bool may_write_shared_storage(const domain::Disk& disk) {
    return !disk.is_readonly && may_be_shared(disk.source);
}

}  // namespace

bool holds_back(const char* name, const std::string& operation, const std::string& xml) {
    const fs::path run = fs::path(vmguard::hook_socket).parent_path();
    if (domain::has_boot_hold_ended(run) || !is_member() ||
        std::ranges::none_of(domain::disks_of(xml), may_write_shared_storage))
        return false;
    std::error_code ignored;
    fs::create_directories(run / domain::held_folder, ignored);
    const fs::path note = run / domain::held_folder / vmguard::uuid_in(xml);
    if (operation != "migrate") std::ofstream(note) << operation;
    std::fprintf(stderr,
                 "inquest: %s must wait: it writes shared storage, and this node has not heard "
                 "from its cluster since its boot; a defined domain starts then, unless you remove "
                 "%s. If it runs on no other node, `touch %s` ends the wait for all VMs here\n",
                 name, note.c_str(), (run / domain::override_file).c_str());
    return true;
}

}  // namespace inquest::hook
