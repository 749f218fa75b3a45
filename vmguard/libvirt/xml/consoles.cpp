#include "vmguard/libvirt/xml/consoles.hpp"

#include "vmguard/domain/xml_document.hpp"
#include "vmguard/libvirt/xml/qemu_conf.hpp"

namespace inquest::vmguard {
namespace {

/// VNC takes at most eight characters.
constexpr const char* masked_password = "withheld";
constexpr const char* long_expired = "1970-01-01T00:00:01";

auto consoles_of(const XmlDocument& read) {
    return read.root.child("devices").children("graphics");
}

/// QEMU has at most one console of each type.
pugi::xml_node counterpart(const XmlDocument& read, const pugi::xml_node& console) {
    return read.root.child("devices").find_child_by_attribute("graphics", "type",
                                                              console.attribute("type").value());
}

bool has_real_password(const pugi::xml_node& console) {
    return console.attribute("passwd") &&
           std::string_view(console.attribute("passwdValidTo").value()) != long_expired;
}

void shut_console(const pugi::xml_node& console, const char* word) {
    set_attribute(console, "passwd", word);
    set_attribute(console, "passwdValidTo", long_expired);
}

void copy_password(pugi::xml_node to, const pugi::xml_node& from) {
    for (const char* name : {"passwd", "passwdValidTo"}) {
        to.remove_attribute(name);
        if (from.attribute(name)) to.append_copy(from.attribute(name));
    }
}

bool listens_on_network(const pugi::xml_node& console, const std::string& default_address) {
    const pugi::xml_node listen = console.child("listen");
    const std::string_view type = listen.attribute("type").as_string("address");
    if (type != "address") return type == "network";
    const std::string_view address = listen.attribute("address").as_string(
        console.attribute("listen").as_string(default_address.c_str()));
    return !address.empty() && !address.starts_with("127.") && address != "::1" &&
           address != "localhost";
}

/// Saves parsing the many domains without a password.
bool may_have_password(std::string_view xml) {
    return xml.find("passwd") != std::string_view::npos;
}

}  // namespace

bool has_console_password(std::string_view xml) { return lacks_password(xml, ""); }

std::string with_masked_passwords(std::string_view xml) {
    return with_passwords_required(xml, xml);
}

std::string with_passwords_required(std::string_view xml, std::string_view from) {
    if (!may_have_password(from)) return std::string(xml);
    const XmlDocument read(xml), other(from);
    bool has_changed = false;
    for (const pugi::xml_node& console : consoles_of(read)) {
        if (!console.attribute("passwd") && !counterpart(other, console).attribute("passwd"))
            continue;
        const bool is_masked =
            !has_real_password(console) &&
            std::string_view(console.attribute("passwd").value()) == masked_password;
        has_changed = has_changed || !is_masked;
        shut_console(console, masked_password);
    }
    return has_changed ? read.text() : std::string(xml);
}

std::string console_passwords(std::string_view preferred, std::string_view fallback) {
    if (!may_have_password(preferred) && !may_have_password(fallback)) return "";
    const XmlDocument kept("<domain><devices/></domain>");
    for (const std::string_view xml : {preferred, fallback}) {
        const XmlDocument read(xml);
        for (const pugi::xml_node& console : consoles_of(read)) {
            if (!has_real_password(console) || counterpart(kept, console)) continue;
            pugi::xml_node copy = kept.root.child("devices").append_child("graphics");
            copy.append_copy(console.attribute("type"));
            copy_password(copy, console);
        }
    }
    return kept.root.child("devices").first_child() ? kept.text() : "";
}

std::string with_passwords(std::string_view xml, std::string_view passwords,
                           const std::string& random_word) {
    if (!may_have_password(xml)) return std::string(xml);
    const XmlDocument read(xml), kept(passwords);
    for (const pugi::xml_node& console : consoles_of(read)) {
        if (!console.attribute("passwd")) continue;
        if (has_real_password(counterpart(kept, console)))
            copy_password(console, counterpart(kept, console));
        else
            shut_console(console, random_word.c_str());
    }
    return read.text();
}

bool lacks_password(std::string_view xml, std::string_view passwords) {
    if (!may_have_password(xml)) return false;
    const XmlDocument read(xml), kept(passwords);
    for (const pugi::xml_node& console : consoles_of(read)) {
        if (console.attribute("passwd") && !has_real_password(counterpart(kept, console)))
            return true;
    }
    return false;
}

std::string open_console(std::string_view xml, std::string_view qemu_conf) {
    auto conf = conf_settings(qemu_conf);
    const XmlDocument read(xml);
    for (const pugi::xml_node& console : consoles_of(read)) {
        std::string type = console.attribute("type").value();
        if ((type != "vnc" && type != "spice") || console.attribute("passwd")) continue;
        const auto setting = [&](const char* key) { return conf[type + key]; };
        const bool has_login = !setting("_password").empty() || setting("_sasl") == "1" ||
                               setting("_tls_x509_verify") == "1";
        if (!has_login && listens_on_network(console, setting("_listen"))) return type;
    }
    return "";
}

}  // namespace inquest::vmguard
