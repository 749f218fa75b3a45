#include "dashboards/webd/login_page.hpp"

#include "dashboards/webd/login_headers.hpp"

#include <fmt/format.h>

namespace inquest::web {
namespace {

constexpr std::string_view login_html = R"(<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Inquest</title>
<link rel="stylesheet" href="{}">
<h1>{}</h1>
<p>{} {}</p>
<p><a href="{}" target="_blank">Open Proxmox VE</a> <a href="/">Try again</a></p>
</html>
)";

struct LoginAdvice {
    unsigned status;
    const char* what;
    const char* why;
    const char* remedy;
};

LoginAdvice login_advice(Access access) {
    if (access == Access::no_login)
        return {401, "Log in to Proxmox VE",
                "You are not logged in under this host name, or your log-in has expired.",
                "Log in, then come back to see Inquest's page."};
    if (access == Access::no_privilege)
        return {
            403, "Permission denied",
            "Inquest's page needs Sys.Audit on / and /access, and VM.Audit on /vms and on every "
            "guest.",
            "Ask for the role PVEAuditor, or log in as another user."};
    return {503, "Your log-in cannot be checked",
            "The API of Proxmox VE on this node is down or busy.",
            "Use another node, or check the services pvedaemon and pve-cluster."};
}

}  // namespace

Response login_style() {
    return {200, "text/css",
            ":root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif }\n"
            "body { max-width: 32rem; margin: 20vh auto 0; padding: 1rem }\n"
            "a { margin-right: 1.5rem }\n"};
}

Response login_refusal(Access access, std::string_view host, std::string_view target) {
    const auto [status, what, why, remedy] = login_advice(access);
    const auto code = access == Access::unchecked ? wire::Exit::failed : wire::Exit::not_permitted;
    if (target.starts_with("/api/"))
        return {status, "application/json",
                wire::to_text(wire::ErrorReply{{what, why, remedy}, code})};
    return {status, "text/html; charset=utf-8",
            fmt::format(login_html, login_style_target, what, why, remedy, proxmox_url(host))};
}

}  // namespace inquest::web
