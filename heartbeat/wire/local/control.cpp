#include "heartbeat/wire/local/control.hpp"

#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/local/change_json.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <limits>

namespace inquest::wire {

namespace {

using Json = nlohmann::json;

constexpr std::string_view versions_remedy = "use an `inquest` of the same version as inquestd";

/// Invalid UTF-8 is replaced: a reply must never fail to be written.
std::string local_line(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

/// Nothing where the text is not JSON.
Json parsed(std::string_view text) {
    constexpr bool exceptions = false;
    return Json::parse(text.begin(), text.end(), nullptr, exceptions);
}

bool is_text(const Json& object, const char* name) {
    return object.is_object() && object.contains(name) && object[name].is_string();
}

/// Text that came from outside, made fit to stand in a message.
std::string in_quotes(const std::string& text) {
    constexpr std::size_t shown_max = 40;
    return "`" + (text.size() <= shown_max ? text : text.substr(0, shown_max) + "...") + "`";
}

tl::unexpected<Complaint> refused(std::string why, std::string remedy) {
    return tl::unexpected(Complaint{"request refused", std::move(why), std::move(remedy)});
}

std::string all_verbs() {
    std::string list;
    for (const Verb verb : values_of<Verb>()) {
        if (!list.empty()) list += ' ';
        list += word(verb);
    }
    return list;
}

/// A name that can stand in a log line and on a terminal: not empty, no control character.
bool is_printable_name(const std::string& name) {
    if (name.empty() || name.size() > request_name_bytes_max) return false;
    for (const char character : name) {
        const auto byte = static_cast<unsigned char>(character);
        if (byte <= 0x20 || byte == 0x7f) return false;
    }
    return true;
}

/// The same of a VM, whose name is longer and may have spaces.
bool is_vm_name(const Json& value) {
    if (!value.is_string()) return false;
    const auto& name = value.get_ref<const std::string&>();
    const auto is_control = [](unsigned char byte) { return byte < 0x20 || byte == 0x7f; };
    return !name.empty() && name.size() <= vm_name_bytes_max &&
           std::none_of(name.begin(), name.end(), is_control);
}

using Read = tl::expected<void, Complaint>;

Read read_verb(const Json& value, Request& request) {
    if (!value.is_string()) return refused("`verb` is not a string", "use one of " + all_verbs());
    const std::optional<Verb> verb = from_word<Verb>(value.get_ref<const std::string&>());
    if (!verb) {
        return refused("unknown verb " + in_quotes(value.get_ref<const std::string&>()),
                       "use one of " + all_verbs());
    }
    request.verb = *verb;
    return {};
}

tl::unexpected<Complaint> no_node_name() {
    return refused("`node` is not the name of a node", "give the name as cluster.toml has it");
}

/// `explain` takes the name of a VM here; fields_fit() checks the other verbs.
Read read_node(const Json& value, Request& request) {
    if (!is_vm_name(value)) return no_node_name();
    request.node = value.get<std::string>();
    return {};
}

std::int64_t whole_ms(Duration length) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(length).count();
}

/// A length of 0 to `longest`, in whole milliseconds.
Read read_length(const Json& value, std::string_view name, Duration longest,
                 std::optional<Duration>& length) {
    const std::int64_t most = whole_ms(longest);
    const bool in_range = value.is_number_unsigned() &&
                          value.get<std::uint64_t>() <= static_cast<std::uint64_t>(most);
    if (!in_range) {
        return refused(
            "`" + std::string(name) + "` is not a whole number from 0 to " + std::to_string(most),
            "give a length in milliseconds");
    }
    length = std::chrono::milliseconds(value.get<std::int64_t>());
    return {};
}

Read read_since(const Json& value, Request& request) {
    return read_length(value, "since_ms", since_max, request.since);
}

Read read_within(const Json& value, Request& request) {
    return read_length(value, "within_ms", within_max, request.within);
}

Read read_follow(const Json& value, Request& request) {
    if (!value.is_boolean()) return refused("`follow` is not a boolean", "use true or false");
    request.follow = value.get<bool>() ? Follow::yes : Follow::no;
    return {};
}

Read read_change(const Json& value, Request& request) {
    auto change = change_of(value);
    if (!change) {
        return refused("`change` is not understood: " + change.error(),
                       std::string(versions_remedy));
    }
    request.change = std::move(*change);
    return {};
}

Read read_request(const Json& value, Request& request) {
    const auto bytes = value.is_string() ? from_hex<std::array<std::byte, sizeof(RequestId)>>(
                                               value.get_ref<const std::string&>())
                                         : std::nullopt;
    std::uint64_t number = 0;
    for (const std::byte byte : bytes.value_or(std::array<std::byte, sizeof(RequestId)>{}))
        number = number << 8 | std::to_integer<std::uint64_t>(byte);
    if (number == 0) {
        return refused("`request` is not the number of a request",
                       "give the 16 hexadecimal digits that the answer to `ask` had");
    }
    request.request = RequestId(number);
    return {};
}

Read read_secret(const Json& value, Request& request) {
    if (value.is_string()) request.secret = from_hex<Secret>(value.get_ref<const std::string&>());
    if (request.secret) return {};
    return refused("`secret` is not 32 hexadecimal digits",
                   "give the secret that the answer to `ask` had");
}

bool is_name(const Json& object, const char* name) {
    return is_text(object, name) && is_printable_name(object[name].get_ref<const std::string&>());
}

bool is_number(const Json& object, const char* name, std::uint64_t most) {
    return object.contains(name) && object[name].is_number_unsigned() &&
           object[name].get<std::uint64_t>() <= most;
}

Read read_recovery(const Json& value, Request& request) {
    constexpr std::size_t fields = 4;
    constexpr auto any = std::numeric_limits<std::uint64_t>::max();
    const bool sound = is_name(value, "cluster") && is_name(value, "person") &&
                       is_number(value, "generation", std::numeric_limits<std::uint32_t>::max()) &&
                       is_number(value, "entry", any) && value.size() == fields;
    if (!sound)
        return refused("`recovery` is not what `inquest recover-quorum` sends",
                       std::string(versions_remedy));
    request.recovery = RecoveryOrder{.cluster = value["cluster"],
                                     .generation = value["generation"],
                                     .entry = value["entry"],
                                     .person = value["person"]};
    return {};
}

Read read_vm(const Json& value, Request& request) {
    if (!is_vm_name(value))
        return refused("`vm` is not the name of a VM", "give the name as the hypervisor lists it");
    request.vm = value.get<std::string>();
    return {};
}

Read read_person(const Json& value, Request& request) {
    if (!value.is_string() || !is_printable_name(value.get_ref<const std::string&>()))
        return refused("`person` is nobody's name", "say whose word it is");
    request.person = value.get<std::string>();
    return {};
}

/// A field of a request, and the verbs that it goes with.
struct FieldRule {
    std::string_view name;
    Read (*read)(const Json&, Request&);
    std::array<std::optional<Verb>, 4> verbs;
    std::string_view called;  ///< those verbs, for people
    enum class Must : std::uint8_t { no, yes } must;
    std::string_view remedy;  ///< where it is missing
};

using Must = FieldRule::Must;

constexpr std::array<FieldRule, 10> field_rules{{
    {"node",
     read_node,
     {Verb::explain, Verb::token, Verb::fit, Verb::drain},
     "explain, token, fit and drain",
     Must::yes,
     "say which node is meant"},
    {"since_ms", read_since, {Verb::events}, "events", Must::no, ""},
    {"within_ms", read_within, {Verb::ask}, "ask", Must::no, ""},
    {"follow", read_follow, {Verb::events}, "events", Must::no, ""},
    {"change", read_change, {Verb::ask}, "ask", Must::yes, "say what is to be changed"},
    {"request",
     read_request,
     {Verb::handling},
     "handling",
     Must::yes,
     "say which request is meant"},
    {"secret", read_secret, {Verb::token}, "token", Must::yes, "show the secret of the invitation"},
    {"recovery",
     read_recovery,
     {Verb::recover},
     "recover",
     Must::yes,
     "say what is to be given up"},
    {"vm",
     read_vm,
     {Verb::domain, Verb::override_veto, Verb::fit},
     "domain, override-veto and fit",
     Must::yes,
     "say which VM is meant"},
    {"person",
     read_person,
     {Verb::override_veto},
     "override-veto",
     Must::yes,
     "say whose word it is"},
}};

Read read_field(const std::string& name, const Json& value, Request& request) {
    if (name == "verb") return read_verb(value, request);
    for (const FieldRule& rule : field_rules) {
        if (rule.name == name) return rule.read(value, request);
    }
    return refused("unknown field " + in_quotes(name), std::string(versions_remedy));
}

/// Each field is there if its verb needs it, and only where it goes with the verb.
Read fields_fit(const Json& fields, const Request& request) {
    if (!fields.contains("verb")) return refused("`verb` is missing", "use one of " + all_verbs());
    for (const FieldRule& rule : field_rules) {
        const std::string name = "`" + std::string(rule.name) + "`";
        const bool there = fields.contains(rule.name);
        const bool goes = std::count(rule.verbs.begin(), rule.verbs.end(), request.verb) > 0;
        if (there && !goes)
            return refused(name + " goes with " + std::string(rule.called) + " only",
                           "leave it out");
        if (!there && goes && rule.must == Must::yes)
            return refused(name + " is missing", std::string(rule.remedy));
    }
    if (request.verb != Verb::explain && !request.node.empty() && !is_printable_name(request.node))
        return no_node_name();
    return {};
}

}  // namespace

std::string to_text(RequestId request) {
    std::array<std::byte, sizeof request> bytes{};
    for (std::size_t i = 0; i < bytes.size(); ++i)
        bytes[i] = static_cast<std::byte>(request.value >> (8 * (bytes.size() - 1 - i)));
    return hex(bytes);
}

tl::expected<Request, Complaint> parse_request(std::string_view text) {
    if (text.size() > request_bytes_max) {
        return refused("it is longer than " + std::to_string(request_bytes_max) + " bytes",
                       std::string(versions_remedy));
    }
    const Json fields = parsed(text);
    if (!fields.is_object()) {
        return refused("it is not a JSON object", R"(send one such as {"verb":"status"})");
    }
    Request request;
    for (const auto& [name, value] : fields.items()) {
        if (const Read read = read_field(name, value, request); !read) {
            return tl::unexpected(read.error());
        }
    }
    if (const Read fit = fields_fit(fields, request); !fit) return tl::unexpected(fit.error());
    return request;
}

std::string to_text(const Request& request) {
    Json fields;
    fields["verb"] = word(request.verb);
    if (!request.node.empty()) fields["node"] = request.node;
    if (request.since) fields["since_ms"] = whole_ms(*request.since);
    if (request.within) fields["within_ms"] = whole_ms(*request.within);
    if (request.follow == Follow::yes) fields["follow"] = true;
    if (request.change) fields["change"] = to_json(*request.change);
    if (request.request != RequestId{}) fields["request"] = to_text(request.request);
    if (request.secret) fields["secret"] = hex(*request.secret);
    if (request.recovery) {
        fields["recovery"] = {{"cluster", request.recovery->cluster},
                              {"generation", request.recovery->generation},
                              {"entry", request.recovery->entry},
                              {"person", request.recovery->person}};
    }
    if (!request.vm.empty()) fields["vm"] = request.vm;
    if (!request.person.empty()) fields["person"] = request.person;
    return local_line(fields);
}

std::string to_text(const ErrorReply& reply) {
    Json fields;
    Json& error = fields["error"];
    error["what"] = reply.error.what;
    error["why"] = reply.error.why;
    error["remedy"] = reply.error.remedy;
    fields["exit"] = static_cast<int>(reply.exit);
    return local_line(fields);
}

std::optional<ErrorReply> parse_error_reply(std::string_view text) {
    // A refusal is short, and a long reply is not to be parsed twice.
    if (text.size() > request_bytes_max) return std::nullopt;
    const Json reply = parsed(text);
    if (!reply.is_object() || !reply.contains("error") || !reply.contains("exit")) {
        return std::nullopt;
    }
    const Json& error = reply["error"];
    const Json& exit = reply["exit"];
    const bool complete = is_text(error, "what") && is_text(error, "why") &&
                          is_text(error, "remedy") && exit.is_number_unsigned() && exit <= 5U;
    if (!complete) return std::nullopt;
    const Complaint complaint{error["what"], error["why"], error["remedy"]};
    return ErrorReply{complaint, static_cast<Exit>(exit.get<int>())};
}

}  // namespace inquest::wire
