#include "tests/sim/story/question_reader.hpp"

#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/detector/verdict.hpp"

#include <algorithm>
#include <array>

namespace inquest::sim {
namespace {

Names::List words_there_are() {
    Names::List words = inquest::words_of<Verdict>();
    words.insert(words.end(), words_of_records.begin(), words_of_records.end());
    words.insert(words.end(), condemnation_words.begin(), condemnation_words.end());
    words.insert(words.end(), membership_words.begin(), membership_words.end());
    words.insert(words.end(), lease_words.begin(), lease_words.end());
    return words;
}

constexpr std::string_view running_at = "running@";

bool is_of_vms(std::string_view word) {
    return std::find(vm_words.begin(), vm_words.end(), word) != vm_words.end() ||
           word.starts_with(running_at);
}

/// `vm1`, and no node has taken that name.
bool is_vm(std::string_view name, const Names& names) {
    return name.size() > 2 && name.starts_with("vm") &&
           name.find_first_not_of("0123456789", 2) == std::string_view::npos && !names.node(name);
}

bool is_of_lease(std::string_view word) {
    return std::find(lease_words.begin(), lease_words.end(), word) != lease_words.end();
}

class Question {
 public:
    Question(NameReader& names, Event& event) : names_(names), event_(event) {}

    void read(Words words) {
        word(words.back());
        words = words.first(words.size() - 1);
        if (is_of_vms(event_.word)) return read_vms(words, names_, event_);
        std::vector<std::string_view> nodes(words.begin(), words.end());
        if (!observer(nodes.front())) return;
        for (const std::string_view node : nodes) {
            if (node.find(':') != std::string_view::npos)
                return names_.note("the observer of " + shown(node) + " stands too late",
                                   "write it once, in front of the first node");
            if (is_vm(node, names_.names()))
                return names_.note(shown(node) + " is a VM, and no node says anything of it",
                                   "ask whether it is `running`, `stopped` or `running@NODE`");
        }
        names_.nodes(nodes, event_.nodes);
    }

 private:
    /// `running@n2`: there must be such a node.
    void vm_word(std::string_view word) {
        event_.word = word;
        if (!word.starts_with(running_at)) return;
        const std::string_view node = word.substr(running_at.size());
        Nodes found;
        names_.nodes(Words(&node, 1), found);
    }

    void word(std::string_view word) {
        const Names::List known = words_there_are();
        if (is_of_vms(word)) return vm_word(word);
        if (std::find(known.begin(), known.end(), word) == known.end())
            return names_.note("no word " + shown(word), config::suggestion(word, known));
        const bool agreed = std::find(membership_words.begin(), membership_words.end(), word) !=
                            membership_words.end();
        if (agreed && event_.verb == Verb::never)
            return names_.note(shown(word) + " is agreed on, and nobody tells it as a verdict",
                               "ask with `expect`");
        if (word == condemnation_words[1] && event_.verb == Verb::never)
            return names_.note(shown(word) + " is asked of a node at an instant",
                               "ask with `expect`");
        if (is_of_lease(word) && event_.verb == Verb::never)
            return names_.note(shown(word) + " is asked of a node at an instant, and is no verdict",
                               "ask with `expect`");
        event_.word = word;
    }

    /// Takes `n1:` away from `n1:n2`. False: then there is no node to look up.
    bool observer(std::string_view& first) {
        const std::size_t colon = first.find(':');
        if (colon == std::string_view::npos) return true;
        const std::string_view observer = first.substr(0, colon);
        first.remove_prefix(colon + 1);
        if (observer.empty() || first.empty()) {
            names_.note("has a colon and no name on each side of it",
                        "write OBSERVER:NODE, or the node alone");
            return false;
        }
        if (is_of_lease(event_.word)) {
            names_.note(shown(event_.word) + " is asked of the node itself",
                        "remove `" + shown(observer) + ":`");
        } else if (event_.verb == Verb::never) {
            names_.note("is a question to everybody", "remove `" + shown(observer) + ":`");
        } else if (observer == everything) {
            names_.note("`all` is no observer", "write the node alone to ask all others");
        } else {
            Nodes found;
            names_.nodes(Words(&observer, 1), found);
            if (!found.empty()) event_.observer = found.front();
        }
        return true;
    }

    NameReader& names_;
    Event& event_;
};

}  // namespace

void read_vms(Words words, NameReader& names, Event& event) {
    for (const std::string_view word : words) {
        if (!is_vm(word, names.names()) || word.size() > std::string_view("vm1000").size())
            return names.note(shown(word) + " is no VM", "VMs are called vm1, vm2 and so on");
        std::size_t number = 0;
        for (const char digit : word.substr(2))
            number = number * 10 + static_cast<std::size_t>(digit - '0');
        if (number == 0 || std::find(event.vms.begin(), event.vms.end(), number) != event.vms.end())
            return names.note(shown(word) + (number == 0 ? " is no VM" : " stands twice"),
                              "name each of them once, from vm1 on");
        event.vms.push_back(number);
    }
}

void read_question(Words words, NameReader& names, Event& event) {
    Question(names, event).read(words);
}

}  // namespace inquest::sim
