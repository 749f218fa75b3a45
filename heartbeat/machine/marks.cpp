#include "heartbeat/machine/marks.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/trimmed.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace inquest::machine {
namespace {

constexpr std::string_view header =
    "# inquestd notes here which machine this folder belongs to; do not edit, and copy it "
    "nowhere.\n";
constexpr std::size_t value_bytes_max = 64;

/// Uuids that many boards have in common.
constexpr std::array<std::string_view, 4> common{
    "03000200-0400-0500-0006-000700080009", "00020003-0004-0005-0006-000700080009",
    "12345678-1234-5678-90ab-cddeefaabbcc", "12345678-1234-1234-1234-123456789abc"};

std::string shown(const std::string& mark) { return mark.empty() ? "none" : mark; }

std::size_t in_both(const std::vector<std::string>& a, const std::vector<std::string>& b) {
    return static_cast<std::size_t>(std::count_if(a.begin(), a.end(), [&](const auto& card) {
        return std::find(b.begin(), b.end(), card) != b.end();
    }));
}

tl::expected<MachineId, std::string> parse_id(std::string_view value) {
    const MachineId id{parse_number<std::uint64_t>(value, 16).value_or(0)};
    if (id == MachineId{}) return tl::unexpected(fmt::format("`{}` is not a machine ID", value));
    return id;
}

}  // namespace

bool is_product(std::string_view uuid) {
    const auto is_one_letter = [&](char letter) {
        return uuid.find_first_not_of(std::string{letter, '-'}) == std::string_view::npos;
    };
    return uuid.size() == 36 && !is_one_letter('0') && !is_one_letter('f') &&
           std::find(common.begin(), common.end(), uuid) == common.end();
}

bool is_same_machine(const Marks& noted, const Marks& found) {
    // Boards of one batch, and copies of a virtual machine, may share their uuid.
    if (noted.cards.size() > 1 && found.cards.size() > 1 && in_both(noted.cards, found.cards) == 0)
        return false;
    if (is_product(noted.product) && is_product(found.product))
        return noted.product == found.product;
    if (!noted.cards.empty()) return 2 * in_both(noted.cards, found.cards) >= noted.cards.size();
    return noted.installation == found.installation;
}

HardwareId hardware_id(const Marks& marks) {
    if (!is_product(marks.product) && marks.cards.empty())
        return HardwareId(marks.installation.empty() ? 0 : digest_of(marks.installation));
    Digest digest;
    digest.add(marks.product);
    for (const std::string& card : marks.cards) digest.add(card);
    return HardwareId(digest.value());
}

std::string difference(const Marks& noted, const Marks& found) {
    if (is_product(noted.product) && is_product(found.product) && noted.product != found.product)
        return fmt::format("its product uuid is {}, and was {}", found.product, noted.product);
    if (!noted.cards.empty())
        return fmt::format("{} of its {} network cards are here", in_both(noted.cards, found.cards),
                           noted.cards.size());
    return fmt::format("its installation is {}, and was {}", shown(found.installation),
                       shown(noted.installation));
}

std::string text_of(const Tie& tie) {
    std::string text = fmt::format("{}id = {:016x}\n", header, tie.id.value);
    if (!tie.marks.product.empty()) text += fmt::format("product = {}\n", tie.marks.product);
    for (const std::string& card : tie.marks.cards) text += fmt::format("card = {}\n", card);
    if (!tie.marks.installation.empty())
        text += fmt::format("installation = {}\n", tie.marks.installation);
    return text;
}

tl::expected<Tie, std::string> parse_tie(std::string_view text) {
    Tie tie;
    for (int number = 1; !text.empty(); ++number) {
        const std::string_view line = trimmed(text.substr(0, text.find('\n')));
        text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
        if (line.empty() || line.front() == '#') continue;
        const std::size_t equals = std::min(line.find('='), line.size());
        const std::string_view key = trimmed(line.substr(0, equals));
        const std::string value(
            trimmed(line.substr(std::min(equals + 1, line.size()))).substr(0, value_bytes_max));
        if (key == "id") {
            const auto id = parse_id(value);
            if (!id) return tl::unexpected(fmt::format("line {}: {}", number, id.error()));
            tie.id = *id;
        } else if (key == "product") {
            tie.marks.product = value;
        } else if (key == "card") {
            tie.marks.cards.push_back(value);
        } else if (key == "installation") {
            tie.marks.installation = value;
        } else {
            return tl::unexpected(
                fmt::format("line {}: `{}` is not a hardware identifier", number, key));
        }
    }
    if (tie.id == MachineId{}) return tl::unexpected<std::string>("it lacks `id`");
    return tie;
}

}  // namespace inquest::machine
