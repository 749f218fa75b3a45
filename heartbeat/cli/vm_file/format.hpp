// Reads and writes the VM file: TOML, with a table [vm.NAME] for each guarded VM.
#pragma once

#include "heartbeat/cli/vm_file/keys.hpp"
#include "heartbeat/config/complaint.hpp"

#include <tl/expected.hpp>

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::vm_file {

inline constexpr std::size_t file_bytes_max = std::size_t{4} << 20;

using Values = std::vector<std::string>;

struct Vm {
    std::string name;
    /// By key. A key at its default is absent, so equal settings compare equal.
    std::map<std::string, Values> options{};
    std::map<std::string, int> lines{};  ///< of the keys in the file; "" is the table's header
    std::string comment{};               ///< written behind the header

    /// Pre: `key` is one of all_keys(), and the values are normalized. No values: the default.
    void set(const std::string& key, Values values);
    /// Empty at the default.
    const Values& list(const std::string& key) const;
    /// The same for a key with one value.
    std::string get(const std::string& key) const;
};

using Vms = std::vector<Vm>;

/// Checks each value by itself. The caller fills in the complaints' `file`.
tl::expected<Vms, config::Complaints> parse(std::string_view text);

std::string render(const Vms& vms);
std::string header_line(const Vm& vm);
/// Empty at the default.
std::string option_line(const Vm& vm, const Key& key);

/// An empty `key` means the VM itself.
config::Complaint complaint_about(const Vm& vm, const std::string& key, std::string what,
                                  std::string remedy);

}  // namespace inquest::cli::vm_file
