// The rules between options. The daemon applies them to a request, and `vm apply` to its file.
#pragma once

#include "heartbeat/vm_options/options.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace inquest::vm_options {

/// Says how an objection names other options.
enum class Spelling : std::uint8_t { flags, keys };

/// `rival` names another VM for which groups_conflict() holds, or is empty.
std::vector<Objection> conflicts_in(const Chosen& vm, const std::string& rival, Spelling spelling);

/// True for two VMs that must avoid each other and should share a node.
bool groups_conflict(const Chosen& a, const Chosen& b);

bool allows_node(const Chosen& vm, const std::string& node);

}  // namespace inquest::vm_options
