#include "heartbeat/guests/vm_lookup.hpp"

namespace inquest::guests {
namespace {

using namespace std::chrono_literals;

/// Retry interval, in case a request or a piece of the answer is lost.
constexpr Duration ask_again = 500ms;
/// An answer is cached for only this long, because the user may edit the VM.
constexpr Duration fresh_for = 1s;

}  // namespace

const wire::VmLookupResult* VmLookup::about(const std::string& name, Instant now) {
    const bool is_old = whole_ && now - answered_ > fresh_for;
    if (name != name_ || is_old) {
        name_ = name;
        so_far_ = {};
        whole_ = false;
        asked_ = {};
    }
    return whole_ ? &so_far_ : nullptr;
}

const wire::VmLookupResult* VmLookup::known(const std::string& name) const {
    return whole_ && name == name_ ? &so_far_ : nullptr;
}

std::optional<wire::VmLookupRequest> VmLookup::due(Instant now) {
    const bool waits = asked_ != Instant{} && now - asked_ < ask_again;
    if (name_.empty() || whole_ || waits) return std::nullopt;
    asked_ = now;
    return wire::VmLookupRequest{name_, static_cast<std::uint32_t>(so_far_.definition.size())};
}

/// A piece with a different digest means that the VM was edited meanwhile. The transfer then starts
/// again.
void VmLookup::take(const wire::VmLookupResult& piece, Instant now) {
    if (piece.name != name_ || whole_) return;
    // A slow guard answers a repeated request twice.
    if (piece.digest == so_far_.digest && piece.offset < so_far_.definition.size()) return;
    const bool goes_on = piece.offset == so_far_.definition.size() &&
                         (piece.offset == 0 || piece.digest == so_far_.digest);
    std::string definition = goes_on ? so_far_.definition + piece.definition : "";
    so_far_ = piece;
    so_far_.offset = 0;
    so_far_.definition = std::move(definition);
    asked_ = {};
    answered_ = now;
    whole_ = goes_on && so_far_.definition.size() == so_far_.definition_bytes;
}

}  // namespace inquest::guests
