#include "heartbeat/wire/local/control.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/local/change_json.hpp"
#include "heartbeat/wire/local/json_forms.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>
#include <vector>

namespace inquest::wire {
namespace {

/// A reply carries no kind, so clients of every release know this refusal by its first words.
constexpr const char* unknown_verb = "unknown verb";

constexpr const char* versions_remedy = "use an `inquest` of the same version as inquestd";
constexpr form::Token request_name_form{request_name_bytes_max};

}  // namespace

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<RecoveryOrder>& order) {
    pack.field("cluster", order.cluster, request_name_form);
    pack.field("generation", order.generation,
               form::Number{0, std::numeric_limits<std::uint32_t>::max()});
    pack.field("entry", order.entry, form::Number{0, std::numeric_limits<std::uint64_t>::max()});
    pack.field("person", order.user, request_name_form);
}

namespace {

using Json = nlohmann::json;
using Checked = tl::expected<void, ErrorMessage>;

// ---- The fields of a request --------------------------------------------------------------------

template <typename Array>
std::optional<Array> hex_of(const Json& value) {
    if (!value.is_string()) return std::nullopt;
    return from_hex<Array>(value.get_ref<const std::string&>());
}

struct RequestIdForm {
    Json write(RequestId id) const { return to_text(id); }
    JsonResult read(const JsonField& field, RequestId& id) const {
        using Digits = std::array<std::byte, sizeof(RequestId)>;
        std::uint64_t number = 0;
        for (const std::byte byte : hex_of<Digits>(field.value).value_or(Digits{}))
            number = number << 8 | std::to_integer<std::uint64_t>(byte);
        if (number == 0) return field.is_not("the number of a request");
        id = RequestId(number);
        return {};
    }
};

struct SecretForm {
    Json write(const Secret& secret) const { return hex(secret); }
    JsonResult read(const JsonField& field, Secret& secret) const {
        const std::optional<Secret> bytes = hex_of<Secret>(field.value);
        if (!bytes) return field.is_not("32 hexadecimal digits");
        secret = *bytes;
        return {};
    }
};

struct ChangeForm {
    Json write(const Change& change) const { return to_json(change); }
    JsonResult read(const JsonField& field, Change& change) const {
        auto parsed = change_of(field.value);
        if (!parsed) return field.is_not("understood: " + parsed.error());
        change = std::move(*parsed);
        return {};
    }
};

struct RecoveryForm {
    Json write(const RecoveryOrder& order) const { return write_object(order); }
    JsonResult read(const JsonField& field, RecoveryOrder& order) const {
        if (read_object(field.value, order)) return {};
        return field.is_not("what `inquest recover-quorum` sends");
    }
};

struct FieldRule {
    const char* name;
    std::vector<Verb> verbs;           ///< that take the field
    const char* if_invalid;            ///< the remedy
    const char* if_missing = nullptr;  ///< the remedy; null: the field is optional
};

constexpr const char* not_a_node = "is not the name of a node";
constexpr const char* node_remedy = "give the name as cluster.toml has it";

/// Calls visit(rule, member, form) for each field but the verb.
template <typename AnyRequest, typename Visit>
void each_field(AnyRequest& request, const Visit& visit) {
    using form::Reworded;
    constexpr form::Line vm_name_form{1, vm_name_bytes_max};
    constexpr const char* length_remedy = "give a length in milliseconds";
    // `explain` also takes the name of a VM here; check_against_verb() checks the other verbs.
    visit({"node",
           {Verb::explain, Verb::token, Verb::fit, Verb::drain},
           node_remedy,
           "say which node is meant"},
          request.node, Reworded(vm_name_form, not_a_node));
    visit({"since_ms", {Verb::events}, length_remedy}, request.since,
          form::Milliseconds{Duration::zero(), since_max});
    visit({"within_ms", {Verb::ask}, length_remedy}, request.within,
          form::Milliseconds{Duration::zero(), within_max});
    visit({"follow", {Verb::events}, "use true or false"}, request.follow,
          Reworded(form::Flag<Follow::yes, Follow::no>{}, "is not a boolean"));
    visit({"change", {Verb::ask}, versions_remedy, "say what is to be changed"}, request.change,
          ChangeForm{});
    visit({"request",
           {Verb::handling},
           "give the 16 hexadecimal digits that the answer to `ask` had",
           "say which request is meant"},
          request.request, RequestIdForm{});
    visit({"secret",
           {Verb::token},
           "give the secret that the answer to `ask` had",
           "show the secret of the invitation"},
          request.secret, SecretForm{});
    visit({"recovery", {Verb::recover}, versions_remedy, "say what is to be given up"},
          request.recovery, RecoveryForm{});
    visit({"vm",
           {Verb::domain, Verb::override_veto, Verb::fit},
           "give the name as the hypervisor lists it",
           "say which VM is meant"},
          request.vm, Reworded(vm_name_form, "is not the name of a VM"));
    visit({"person", {Verb::override_veto}, "say whose word it is", "say whose word it is"},
          request.user, Reworded(request_name_form, "is nobody's name"));
    visit({"findings", {Verb::checked}, versions_remedy, "say what was found"}, request.findings,
          form::Line{1, request_bytes_max});
}

// ---- Reading a request --------------------------------------------------------------------------

/// Quotes text from outside, cut to fit a message.
std::string in_quotes(const std::string& text) {
    constexpr std::size_t shown_max = 40;
    return "`" + (text.size() <= shown_max ? text : text.substr(0, shown_max) + "...") + "`";
}

tl::unexpected<ErrorMessage> refused(std::string why, std::string remedy) {
    return tl::unexpected(ErrorMessage{"request refused", std::move(why), std::move(remedy)});
}

std::string verbs_remedy() {
    std::string remedy = "use one of";
    for (const Verb verb : values_of<Verb>()) remedy.append(" ").append(word(verb));
    return remedy;
}

/// "domain, override-veto and fit".
std::string listed(const std::vector<Verb>& all) {
    std::vector<std::string> names;
    names.reserve(std::size(all));
    for (const Verb verb : all) names.emplace_back(word(verb));
    return listing(names);
}

Checked read_verb(const Json& value, Request& request) {
    if (!value.is_string()) return refused("`verb` is not a string", verbs_remedy());
    const auto& text = value.get_ref<const std::string&>();
    const std::optional<Verb> verb = from_word<Verb>(text);
    if (!verb) return refused(unknown_verb + (" " + in_quotes(text)), verbs_remedy());
    request.verb = *verb;
    return {};
}

template <typename Value>
Value& storage_of(Value& member) {
    return member;
}
template <typename Value>
Value& storage_of(std::optional<Value>& member) {
    return member.emplace();
}

Checked read_field(const std::string& name, const Json& value, Request& request) {
    if (name == "verb") return read_verb(value, request);
    Checked checked = refused("unknown field " + in_quotes(name), versions_remedy);
    each_field(request, [&](const FieldRule& rule, auto& member, const auto& member_form) {
        if (name != rule.name) return;
        const JsonResult result = member_form.read({value, in_quotes(name)}, storage_of(member));
        checked = result ? Checked() : Checked(refused(result.error(), rule.if_invalid));
    });
    return checked;
}

/// Checks that the request has each field that its verb needs, and none of another verb.
Checked check_against_verb(const Json& object, const Request& request) {
    if (!object.contains("verb")) return refused("`verb` is missing", verbs_remedy());
    Checked checked;
    each_field(request, [&](const FieldRule& rule, const auto&, const auto&) {
        if (!checked) return;
        const std::string name = in_quotes(rule.name);
        const bool is_there = object.contains(rule.name);
        const bool belongs = std::count(rule.verbs.begin(), rule.verbs.end(), request.verb) > 0;
        if (is_there && !belongs)
            checked = refused(name + " goes with " + listed(rule.verbs) + " only", "leave it out");
        if (!is_there && belongs && rule.if_missing != nullptr)
            checked = refused(name + " is missing", rule.if_missing);
    });
    const bool needs_node_name = request.verb != Verb::explain && !request.node.empty();
    if (checked && needs_node_name && !request_name_form.accepts(request.node))
        return refused(std::string("`node` ") + not_a_node, node_remedy);
    return checked;
}

// ---- An error reply -----------------------------------------------------------------------------

constexpr std::array<std::pair<const char*, std::string ErrorMessage::*>, 3> complaint_parts{
    {{"what", &ErrorMessage::what},
     {"why", &ErrorMessage::why},
     {"remedy", &ErrorMessage::remedy}}};

}  // namespace

std::string to_text(RequestId request) {
    std::array<std::byte, sizeof request> bytes{};
    for (std::size_t i = 0; i < bytes.size(); ++i)
        bytes[i] = static_cast<std::byte>(request.value >> (8 * (bytes.size() - 1 - i)));
    return hex(bytes);
}

tl::expected<Request, ErrorMessage> parse_request(std::string_view text) {
    if (text.size() > request_bytes_max) {
        return refused("it is longer than " + std::to_string(request_bytes_max) + " bytes",
                       versions_remedy);
    }
    const Json object = parse_json(text, request_bytes_max);
    if (!object.is_object())
        return refused("it is not a JSON object", R"(send one such as {"verb":"status"})");
    Request request;
    for (const auto& [name, value] : object.items()) {
        if (const Checked checked = read_field(name, value, request); !checked)
            return tl::unexpected(checked.error());
    }
    if (const Checked checked = check_against_verb(object, request); !checked)
        return tl::unexpected(checked.error());
    return request;
}

std::string to_text(const Request& request) {
    JsonWriter writer;
    writer.field("verb", request.verb, form::Choice{});
    each_field(request, [&](const FieldRule& rule, const auto& member, const auto& member_form) {
        writer.optional(rule.name, member, member_form);
    });
    return on_one_line(writer.finish());
}

std::string to_text(const ErrorReply& reply) {
    Json object;
    for (const auto& [name, part] : complaint_parts) object["error"][name] = reply.error.*part;
    object["exit"] = static_cast<int>(reply.exit);
    return on_one_line(object);
}

std::optional<ErrorReply> parse_error_reply(std::string_view text) {
    // An error reply is short, and the limit keeps a long reply from being parsed twice.
    const Json object = parse_json(text, request_bytes_max);
    if (!object.contains("error") || !object.contains("exit")) return std::nullopt;
    const Json& error = object["error"];
    const Json& exit = object["exit"];
    const bool is_exit_code = exit.is_number_unsigned() && exit <= 5U;
    if (!is_exit_code) return std::nullopt;
    ErrorReply reply{.exit = static_cast<Exit>(exit.get<int>())};
    for (const auto& [name, part] : complaint_parts) {
        if (!error.contains(name) || !error[name].is_string()) return std::nullopt;
        reply.error.*part = error[name].get<std::string>();
    }
    return reply;
}

}  // namespace inquest::wire
