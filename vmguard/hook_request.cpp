#include "vmguard/hook_request.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/words.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <sstream>

namespace inquest::vmguard {
namespace {

/// A word that is left out counts as 0.
std::optional<std::uint64_t> number_in(const std::string& digits) {
    return digits.empty() ? 0 : parse_number<std::uint64_t>(digits);
}

}  // namespace

std::optional<HookRequest> parse_question(std::string_view text) {
    std::istringstream words{std::string(text)};
    std::string verb, id, sign, epoch_digits, nonce_digits, surplus;
    words >> verb >> id >> sign >> epoch_digits >> nonce_digits >> surplus;
    const auto uuid = parse_uuid(id);
    const auto operation = from_word<HookRequest::Operation>(verb);
    const bool is_known = sign == "marked" || sign == "listed" || sign == "plain";
    const auto epoch = number_in(epoch_digits), nonce = number_in(nonce_digits);
    if (!operation || !uuid || !is_known || !epoch || !nonce || !surplus.empty())
        return std::nullopt;
    return HookRequest{*operation, *uuid, sign == "marked", sign == "listed", *epoch, *nonce};
}

}  // namespace inquest::vmguard
