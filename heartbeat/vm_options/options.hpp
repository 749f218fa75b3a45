// One row describes an option of a guarded VM for the command line, the VM file and the daemon.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <tl/expected.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::vm_options {

/// The items of a list, or one value. An option that is not set has none.
using Values = std::vector<std::string>;
/// The options that a VM sets, by name.
using Chosen = std::map<std::string, Values>;
/// Values as people type them, by the option's name.
using Texts = std::map<std::string, std::string>;
/// A value's one spelling, as precise as the ledger stores it; or the remedy.
using Normalized = tl::expected<std::string, std::string>;

struct Objection {
    std::string option;
    std::string what;  ///< follows the option's name
    std::string remedy;
};
using Accepted = tl::expected<void, Objection>;

struct Option;

/// Reads and writes an option's normalized values in the settings.
struct Storage {
    Values (*get)(const Option&, const ClusterState&, const VmSettings&);
    Accepted (*set)(const Option&, const ClusterState&, const Values&, VmSettings&);
};

/// Keeps the text under the option's own name, where option_value() finds it.
extern const Storage stored_by_name;

struct Option {
    /// The order of a `list` matters, and that of a `set` does not.
    enum class Type : std::uint8_t { text, number, toggle, list, set };
    using Check = Normalized (*)(const std::string&);

    const char* name = "";  ///< the key in the VM file
    Type type = Type::text;
    /// This text unsets the option. Where it is `default`, the ledger stores every real value, so
    /// a reader can tell a person's choice from none.
    const char* default_value = "default";
    Values synonyms{};      ///< of `default_value`
    Values choices{};       ///< if it takes only these words
    Check check = nullptr;  ///< else this judges each item
    /// The command line reports a value that fails here as wrong usage.
    Check syntax = nullptr;
    std::size_t items_max = 1;
    bool is_repeated = false;  ///< its flag is given once for each item
    const Storage* storage = &stored_by_name;
    const char* label = nullptr;  ///< of its line in `vm show`, unless that has a sentence for it
    const char* value_name = "TEXT";
    const char* help = "";

    bool is_array() const { return type == Type::list || type == Type::set; }
    /// Such as `--after-delay`.
    std::string flag() const;
    bool is_unset_by(const std::string& text) const;
    Normalized normalize(const std::string& item) const;
    /// Drops the default and repeated items, and sorts a set.
    Values canonical(Values values) const;
    /// Splits a typed text, and checks nothing.
    Values items_in(const std::string& text) const;
    tl::expected<Values, Objection> parse(const std::string& text) const;
    /// Returns what parse() reads as these values.
    std::string text_for(const Values& values) const;
};

/// In the order of the help and of the VM file.
std::span<const Option> all_options();
/// Returns nullptr for an unknown name.
const Option* find_option(std::string_view name);
/// Pre: the table has that name.
const Option& option_named(std::string_view name);

const Values& values_in(const Chosen& chosen, const std::string& name);
Chosen chosen_in(const ClusterState& state, const VmSettings& settings);
/// Only the options that the VM sets.
Texts texts_of(const ClusterState& state, const GuardedVm& vm);

}  // namespace inquest::vm_options
