// Checks the XML of a domain: whether it can be started on any node, and whether it would write
// after its node is lost.
//
// Pure. libvirt's format (libvirt.org/formatdomain.html) is kept. Only the guard's mark is added,
// and the cache mode of a disk that has none.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <tl/expected.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::vmguard {

/// With mark_uri, the mark in a domain's metadata.
inline constexpr const char* mark_key = "inquest";
inline constexpr const char* mark_element = "<guarded/>";

/// The element in the namespace handover_uri.
std::string to_text(const Handover& handover);
/// Nothing if the text is not a handover element.
std::optional<Handover> parse_handover(std::string_view element);

/// The XML that this VM is to be defined as, with its mark; or why it must not be started.
tl::expected<std::string, std::string> startable(std::string_view xml, const VmUuid& uuid);

/// An edited definition as the ledger will store it: marked, and with disks that bypass the host's
/// cache whatever the edit says.
std::string as_guarded(std::string_view xml);

/// The targets whose last writes may outlast the guest in the host's cache.
std::vector<std::string> cached_disks(const std::vector<domain::Disk>& disks);

/// An error if the start is known to use a disk other than the agreed one.
std::optional<Error> wrong_disk(const ActionRequest& start, const domain::Identify& identify);

/// The answer to `inquest vm guard`: all problems of the VM, and the piece from `offset` on of the
/// XML that the ledger will store.
wire::VmLookupResult found(const Candidate& candidate, std::uint32_t offset);

}  // namespace inquest::vmguard
