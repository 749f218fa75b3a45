#include "heartbeat/cli/vm_file/keys.hpp"

#include <vector>

namespace inquest::cli::vm_file {

std::span<const Key> all_keys() {
    static const std::vector<Key> keys = [] {
        std::vector<Key> all{
            {.name = "state", .default_value = "unchanged", .choices = {"started", "stopped"}}};
        all.insert(all.end(), vm_options::all_options().begin(), vm_options::all_options().end());
        return all;
    }();
    return keys;
}

}  // namespace inquest::cli::vm_file
