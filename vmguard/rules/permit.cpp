#include "vmguard/rules/permit.hpp"

#include <chrono>

namespace inquest::vmguard {
namespace {

/// A start may wait for the hypervisor, and then for its storage.
constexpr Duration start_permit_lasts = std::chrono::minutes(2);
/// Between its two questions libvirt may have to probe QEMU's capabilities.
constexpr Duration migration_permit_lasts = std::chrono::seconds(30);

}  // namespace

Permit::Permit(Operation operation, std::uint64_t ownership_index, Instant now, std::uint64_t nonce)
    : operation_(operation),
      ownership_index_(ownership_index),
      nonce_(nonce),
      expires_(after(
          now, operation == Operation::own_start ? start_permit_lasts : migration_permit_lasts)) {}

bool Permit::use(Operation operation, std::uint64_t ownership_index, Instant now,
                 std::uint64_t nonce) {
    if (operation != operation_) return false;
    if (ownership_index != ownership_index_) return false;
    if (nonce != nonce_) return false;
    if (now >= expires_) return false;
    operation_ = Operation::none;
    return true;
}

}  // namespace inquest::vmguard
