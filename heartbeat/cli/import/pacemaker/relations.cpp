#include "heartbeat/cli/import/pacemaker/relations.hpp"

#include "heartbeat/cli/import/pacemaker/unknown_keys.hpp"

#include <fmt/format.h>

#include <cstddef>

namespace inquest::cli::importing::pacemaker {
namespace {

constexpr std::size_t pairs_max = 200'000;

struct ResourceSet {
    Words resources{};
    bool is_sequential = true;
    Attributes settings{};

    Words first() const { return is_sequential ? Words{resources.front()} : resources; }
    Words last() const { return is_sequential ? Words{resources.back()} : resources; }
};

bool is_start(const std::string& action) { return is_one_of(action, {"", "start", "promote"}); }

class RelationReader {
 public:
    RelationReader(const Cib& cib, Notes& notes) : cib_(cib), notes_(notes) {}

    Relations read() {
        for (const Cib::Group& group : cib_.groups) {
            const Words members = cib_.primitives_of(group.id);
            for (std::size_t i = 1; i < members.size(); ++i) {
                const Relation pair{group.id, members[i], members[i - 1], infinity};
                if (group.is_colocated) all_.colocations.push_back(pair);
                if (group.is_ordered) all_.orders.push_back(pair);
            }
        }
        for (const pugi::xml_node constraint : cib_.section("constraints").children())
            read_constraint(constraint);
        return all_;
    }

 private:
    std::size_t pairs() const { return all_.colocations.size() + all_.orders.size(); }

    void read_constraint(pugi::xml_node constraint) {
        element_ = constraint;
        id_ = id_of(constraint);
        const std::string kind = constraint.name();
        if (kind == "rsc_location" || kind.empty()) return;
        Attributes settings = attributes_of(constraint);
        if (kind != "rsc_colocation" && kind != "rsc_order") return unsupported("is an " + kind);
        if (constraint.child("lifetime")) return unsupported("has a lifetime");
        if (!is_one_of(settings.take("node-attribute"), {"", "#uname"}))
            return unsupported("compares a node attribute");
        if (!is_understood(cib_, constraint, notes_)) return;
        const std::size_t before = pairs();
        std::vector<ResourceSet> sets = read_sets();
        if (kind == "rsc_order")
            read_order(settings, sets);
        else
            read_colocation(settings, sets);
        if (pairs() == before)
            return notes_.omit(id_, "constraint that neither places nor starts a VM");
        for (const ResourceSet& set : sets) settings.inherit(set.settings);
        report_rest(settings, "constraint option", id_, notes_);
    }

    void unsupported(const std::string& why) {
        notes_.task(id_, "The constraint is left out, because it " + why +
                             ". Check that the VMs may run without it.");
    }

    std::vector<ResourceSet> read_sets() const {
        std::vector<ResourceSet> sets;
        for (const pugi::xml_node written : element_.children("resource_set")) {
            const pugi::xml_node element = cib_.resolved(written);
            ResourceSet set{.settings = attributes_of(element)};
            set.is_sequential = set.settings.take("sequential", parse_boolean).value_or(true);
            for (const pugi::xml_node reference : element.children("resource_ref")) {
                for (const std::string& id : cib_.resources_of(id_of(reference)))
                    set.resources.push_back(id);
            }
            if (!set.resources.empty()) sets.push_back(set);
        }
        return sets;
    }

    Words primitives_in(const Words& resources) const {
        Words all;
        for (const std::string& resource : resources) {
            for (const std::string& id : cib_.primitives_of(resource)) all.push_back(id);
        }
        return all;
    }

    void add(std::vector<Relation>& list, const Words& dependents, const Words& primaries,
             int score) {
        if (score == 0) return;
        const Words others = primitives_in(primaries);
        for (const std::string& dependent : primitives_in(dependents)) {
            for (const std::string& primary : others) {
                if (dependent != primary) list.push_back({id_, dependent, primary, score});
            }
            if (pairs() > pairs_max)
                cib_.fail(element_,
                          fmt::format("the constraints relate more than {} pairs of resources",
                                      pairs_max),
                          "remove the largest sets from a copy of the CIB");
        }
    }

    /// Within a set each resource depends on the one before it, but a set depends on the next set.
    void read_colocation(Attributes& settings, std::vector<ResourceSet>& sets) {
        const int score = settings.take("score", parse_score).value_or(0);
        add(all_.colocations, {settings.take("rsc")}, {settings.take("with-rsc")}, score);
        for (std::size_t at = 0; at < sets.size(); ++at) {
            ResourceSet& set = sets[at];
            const int inner = set.settings.take("score", parse_score).value_or(score);
            Words earlier;
            for (const std::string& resource : set.resources) {
                if (set.is_sequential) add(all_.colocations, {resource}, earlier, inner);
                if (inner > 0) earlier.clear();
                earlier.push_back(resource);
            }
            if (at > 0) add(all_.colocations, sets[at - 1].first(), set.last(), score);
        }
    }

    void read_order(Attributes& settings, std::vector<ResourceSet>& sets) {
        const std::string kind = settings.take("kind");
        if (kind == "Serialize") return;
        const bool has_no_score = settings.take("score", parse_score) == 0;
        const int score = kind == "Optional" || (kind.empty() && has_no_score) ? 1 : infinity;
        const bool is_symmetrical = settings.take("symmetrical", parse_boolean).value_or(true);
        const auto order = [&](const Words& first, const std::string& first_action,
                               const Words& then, const std::string& then_action) {
            if (is_start(first_action) && is_start(then_action))
                add(all_.orders, then, first, score);
            else if (is_symmetrical && first_action == "stop" && then_action == "stop")
                add(all_.orders, first, then, score);
            else
                notes_.omit(id_, "order of actions other than two starts");
        };
        const std::string first_action = settings.take("first-action"),
                          then_action = settings.take("then-action");
        order({settings.take("first")}, first_action, {settings.take("then")},
              then_action.empty() ? first_action : then_action);
        std::string previous_action;
        for (std::size_t at = 0; at < sets.size(); ++at) {
            ResourceSet& set = sets[at];
            const std::string action = set.settings.take("action");
            if (set.settings.take("require-all", parse_boolean) == false)
                notes_.differs(id_,
                               "A VM waits for all VMs of the set, although require-all is false.");
            for (std::size_t i = 1; set.is_sequential && i < set.resources.size(); ++i)
                order({set.resources[i - 1]}, action, {set.resources[i]}, action);
            if (at > 0) order(sets[at - 1].last(), previous_action, set.first(), action);
            previous_action = action;
        }
    }

    const Cib& cib_;
    Notes& notes_;
    Relations all_;
    pugi::xml_node element_;
    std::string id_;
};

}  // namespace

Relations read_relations(const Cib& cib, Notes& notes) { return RelationReader(cib, notes).read(); }

}  // namespace inquest::cli::importing::pacemaker
