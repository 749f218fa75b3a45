#include "tests/sim/story/event_reader.hpp"

#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "tests/sim/story/name_reader.hpp"
#include "tests/sim/story/quantity.hpp"
#include "tests/sim/story/question_reader.hpp"
#include "tests/sim/story/verbs.hpp"
#include "tests/sim/world/images.hpp"
#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace inquest::sim {
namespace {

tl::expected<Defect, Mistake> parse_defect(std::string_view written) {
    for (const Defect defect : values_of<Defect>()) {
        if (written == word(defect)) return defect;
    }
    return tl::unexpected(Mistake{"no defect " + shown(written),
                                  config::suggestion(written, inquest::words_of<Defect>())});
}

/// Reads what stands after one verb into the event.
class Arguments {
 public:
    Arguments(const VerbEntry& entry, Words words, NameReader& names, Event& event)
        : entry_(entry), rest_(words), names_(names), event_(event) {}

    /// Whatever is wrong is noted. Fills in the fields of the verb.
    void read() {
        switch (entry_.shape) {
            case Shape::nodes:
                if (has(1)) names_.nodes(rest_, event_.nodes);
                break;
            case Shape::nodes_length: nodes_with(parse_length, event_.length); break;
            case Shape::nodes_storage_length: nodes_storage_length(); break;
            case Shape::nodes_step: nodes_with(parse_step, event_.length); break;
            case Shape::nodes_rate: nodes_with(parse_ppm, event_.millionths); break;
            case Shape::nodes_mib: nodes_with(parse_mib, event_.bytes); break;
            case Shape::nodes_paths:
                if (has(2)) places(rest_, event_.nodes, PathWords::needed);
                break;
            case Shape::link: link(PathWords::may_be_left_out); break;
            case Shape::link_or_all:
                if (rest_.size() != 1 || rest_.front() != everything)
                    link(PathWords::may_be_left_out);
                break;
            case Shape::link_share: link_with(parse_percent, event_.millionths); break;
            case Shape::link_length: link_with(parse_length, event_.length); break;
            case Shape::link_bytes: link_with(parse_packet, event_.bytes); break;
            case Shape::nodes_switch:
                if (has(2)) nodes_switch();
                break;
            case Shape::node_device:
                if (has(1)) node_device();
                break;
            case Shape::node_device_askers:
                if (has(1)) node_device_askers();
                break;
            case Shape::vms:
                if (has(1)) read_vms(rest_, names_, event_);
                break;
            case Shape::vms_node:
                if (!has(2)) break;
                read_vms(rest_.first(rest_.size() - 1), names_, event_);
                names_.nodes(rest_.last(1), event_.nodes);
                break;
            case Shape::vms_storage:
                if (has(2)) vms_storage();
                break;
            case Shape::vms_length:
                if (!has(2)) break;
                take(parse_length, event_.length);
                read_vms(rest_, names_, event_);
                break;
            case Shape::vms_options:
                if (has(3)) vms_options();
                break;
            case Shape::fate:
                if (has(1)) fate();
                break;
            case Shape::nodes_paths_defect:
                if (!has(3)) break;
                take(parse_defect, event_.defect);
                places(rest_, event_.nodes, PathWords::needed);
                break;
            case Shape::fate_defect:
                if (!has(2)) break;
                take(parse_defect, event_.defect);
                fate();
                break;
            case Shape::defect:
                if (has(1)) take(parse_defect, event_.defect);
                if (!rest_.empty()) names_.note("takes one word", form());
                break;
            case Shape::length_or_nothing:
                if (!rest_.empty()) take(parse_length, event_.length);
                if (!rest_.empty()) names_.note("takes one word", form());
                break;
            case Shape::expect:
            case Shape::never:
                if (has(2)) read_question(rest_, names_, event_);
                break;
            case Shape::nothing:
                if (!rest_.empty())
                    names_.note("takes nothing, and " + shown(rest_.front()) + " follows",
                                "remove it");
                break;
        }
    }

 private:
    std::string form() const { return fmt::format("write it as `{}`", usage()); }
    std::string usage() const { return fmt::format("{} {}", entry_.word, entry_.arguments); }

    bool has(std::size_t least) {
        if (rest_.size() >= least) return true;
        names_.note("is not complete", form());
        return false;
    }

    template <typename Value>
    using Parse = tl::expected<Value, Mistake> (*)(std::string_view);

    void node_device() {
        if (rest_.size() > 2)
            return names_.note("names more than one device", "write a line for each");
        if (rest_.size() == 2) names_.device(rest_.back(), event_.word);
        names_.nodes(rest_.first(1), event_.nodes);
    }

    void node_device_askers() {
        const auto from = std::find(rest_.begin() + 1, rest_.end(), "from");
        if (from != rest_.end()) {
            const auto place = static_cast<std::size_t>(from - rest_.begin());
            if (!has(place + 2)) return;
            names_.nodes(rest_.subspan(place + 1), event_.to);
            rest_ = rest_.first(place);
        }
        node_device();
    }

    /// The last word, by the function that reads its kind.
    template <typename Value>
    void take(Parse<Value> parse, Value& value) {
        const auto parsed = parse(rest_.back());
        rest_ = rest_.first(rest_.size() - 1);
        if (parsed)
            value = *parsed;
        else
            names_.note(parsed.error().what, parsed.error().remedy);
    }

    template <typename Value>
    void nodes_with(Parse<Value> parse, Value& value) {
        if (!has(2)) return;
        take(parse, value);
        names_.nodes(rest_, event_.nodes);
    }

    void nodes_storage_length() {
        if (!has(2)) return;
        take(parse_length, event_.length);
        if (rest_.size() > 1 &&
            std::ranges::count(shared_storages, rest_.back(), &SharedStorage::word) > 0) {
            event_.word = rest_.back();
            rest_ = rest_.first(rest_.size() - 1);
        }
        names_.nodes(rest_, event_.nodes);
    }

    void nodes_switch() {
        event_.word = rest_.back();
        if (event_.word != "on" && event_.word != "off" && event_.word != "keep-vms")
            return names_.note(shown(rest_.back()) + " is neither on nor off", form());
        names_.nodes(rest_.first(rest_.size() - 1), event_.nodes);
    }

    void vms_storage() {
        event_.word = rest_.back();
        if (event_.word != "shared" && event_.word != "local")
            return names_.note(shown(rest_.back()) + " is neither shared nor local", form());
        read_vms(rest_.first(rest_.size() - 1), names_, event_);
    }

    void vms_options() {
        const auto first = std::ranges::find_if(
            rest_, [](std::string_view word) { return word.starts_with("--"); });
        const auto count = static_cast<std::size_t>(first - rest_.begin());
        if (count == 0 || first == rest_.end() || (rest_.size() - count) % 2 != 0)
            return names_.note("is not complete", form());
        read_vms(rest_.first(count), names_, event_);
        for (std::size_t i = count; i < rest_.size(); i += 2) option(rest_[i], rest_[i + 1]);
    }

    void startup_option(std::string_view name, std::string_view value) {
        event_.options.emplace(name.substr(name.starts_with("--") ? 2 : 0), value);
        if (!startup_of(event_))
            names_.note("cannot read " + shown(name), "write --order 1 --up 20s --down 10m");
    }

    /// The cluster judges the values when it gets the request, but for the two numbers.
    void option(std::string_view name, std::string_view value) {
        if (event_.verb == Verb::qm_startup) return startup_option(name, value);
        const Names::List known{"--health",
                                "--health-timeout",
                                "--max-restarts",
                                "--after",
                                "--after-delay",
                                "--after-timeout",
                                "--priority",
                                "--prefer",
                                "--failback",
                                "--spread",
                                "--together",
                                "--on-storage-loss",
                                "--on-network-loss",
                                "--nodes",
                                "--group",
                                "--on-shutdown",
                                "--shutdown-timeout",
                                "--migration-timeout",
                                "--on-isolation"};
        if (std::ranges::count(known, name) == 0)
            return names_.note("no option " + shown(name), config::suggestion(name, known));
        if (name == "--priority" || name == "--max-restarts") {
            const auto number =
                parse_count(value, 0, name == "--priority" ? UINT16_MAX : vm_failures_max - 1);
            if (!number) return names_.note(number.error().what, number.error().remedy);
        }
        if (!event_.options.emplace(name.substr(2), value).second)
            names_.note(shown(name) + " stands twice", "remove one");
    }

    /// Two sides with an arrow, a path and the value are five words.
    template <typename Value>
    void link_with(Parse<Value> parse, Value& value) {
        if (!has(5)) return;
        take(parse, value);
        link(PathWords::needed);
    }

    void link(PathWords paths) {
        const auto is_arrow = [](std::string_view word) { return word == "->" || word == "<->"; };
        const auto arrow = std::find_if(rest_.begin(), rest_.end(), is_arrow);
        if (arrow == rest_.end()) return names_.note("has no arrow -> or <->", form());
        const auto place = static_cast<std::size_t>(arrow - rest_.begin());
        const Words from = rest_.first(place);
        const Words to = rest_.subspan(place + 1);
        if (std::any_of(to.begin(), to.end(), is_arrow))
            return names_.note("has two arrows", "write a line for each");
        if (from.empty() || to.empty()) return names_.note("is not complete", form());
        event_.ways = *arrow == "<->" ? Ways::both : Ways::one;
        names_.nodes(from, event_.nodes);
        places(to, event_.to, paths);
        if (event_.nodes.size() == 1 && event_.nodes == event_.to)
            names_.note("nothing goes from " + shown(from.front()) + " to itself over a path",
                        "name another node");
    }

    /// Nodes, then paths.
    void places(Words words, Nodes& nodes, PathWords paths) {
        const NameReader::Parted parted = names_.parted(words, paths);
        names_.nodes(parted.nodes, nodes);
        const bool announced = paths == PathWords::needed || words.back() == ":";
        if (announced && parted.paths.empty()) return names_.note("names no path", form());
        names_.paths(parted.paths, event_.paths, paths);
    }

    void fate() {
        if (rest_.size() > 1)
            return names_.note("names more than one switch", "write a line for each");
        names_.fate(rest_.front(), event_.fate);
    }

    const VerbEntry& entry_;
    Words rest_;
    NameReader& names_;
    Event& event_;
};

const VerbEntry* known_verb(const Line& line, Margin& margin) {
    const std::string_view word = line.words[1];
    const VerbEntry* entry = find_verb(word);
    if (!entry) {
        Names::List known;
        for (const VerbEntry& each : verbs()) known.push_back(each.word);
        margin.note(line.number, word, "is no verb",
                    config::nearest(word, known).empty() ? "see the verbs in tests/sim/GRAMMAR.md"
                                                         : config::suggestion(word, known));
    } else if (!entry->verb) {
        margin.note(line.number, word, "is not in the world yet",
                    fmt::format("it waits for {}", entry->waits_for));
    }
    return entry && entry->verb ? entry : nullptr;
}

}  // namespace

std::optional<Event> read_event(const Line& line, const Names& names, Margin& margin) {
    const auto time = parse_time(line.words.front());
    if (!time) margin.note(line.number, "time", time.error().what, time.error().remedy);
    if (line.words.size() == 1) {
        margin.note(line.number, "", "has a time and no verb", "write what happens then");
        return std::nullopt;
    }
    const VerbEntry* entry = known_verb(line, margin);
    if (!entry) return std::nullopt;
    Event event{.when = time.value_or(Duration{}), .line = line.number, .verb = *entry->verb};
    NameReader reader(names, line.number, entry->word, margin);
    Arguments(*entry, Words(line.words).subspan(2), reader, event).read();
    return time && reader.sound() ? std::optional(std::move(event)) : std::nullopt;
}

}  // namespace inquest::sim
