#include "tests/sim/picture/guest_rows.hpp"

#include "tests/sim/picture/bars.hpp"
#include "tests/sim/picture/lanes.hpp"

namespace inquest::sim::picture {
namespace {

constexpr double guest_height = 17;
constexpr double guest_gap = 4;

}  // namespace

double draw_guest_rows(const Recording& recording, const Scale& scale, Svg& svg, double y) {
    if (recording.guests().empty()) return y;
    svg.line(page_margin, y, scale.right(), y, {.colour = "#999999"});
    y += 2 * guest_gap;
    svg.text(page_margin, y + 13, "What runs", {.size = 13, .weight = Font::Weight::bold});
    for (const auto& [name, history] : recording.guests()) {
        svg.text(scale.left() - gutter_gap, y + 12, name, {.anchor = Font::Anchor::end});
        const std::vector<Stretch> all = stretches_of(history, scale, recording.length());
        draw_bars(svg, scale, all,
                  {.colour = guest_colour, .of = name, .y = y, .room = guest_height});
        Labels labels(scale.left(), scale.right());
        for (const Stretch& each : all) {
            const std::string& word = each.change->word;
            svg.line(each.from, y, each.from, y + guest_height, {.colour = "#ffffff"});
            labels.wish(
                {each.from, each.to, {word, word.substr(word.rfind(' ') + 1)}, {.size = 10.5}});
        }
        labels.draw(svg, y + 12.5);
        y += guest_height + guest_gap;
    }
    return y + 2 * guest_gap;
}

}  // namespace inquest::sim::picture
