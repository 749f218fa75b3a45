#include "heartbeat/cli/remote/packages.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/remote/upload.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <iterator>

namespace inquest::cli::remote {
namespace {

constexpr const char* repack_program = "/usr/share/inquest/repack";
constexpr const char* by_hand = "install the packages there as docs/reference/setup.md describes";

tl::expected<bool, Failure> has_program(const Host& host, const std::string& name) {
    const char* script = R"(PATH=$PATH:/usr/sbin; command -v "$0" || exit 1)";
    return run(host, {.words = {"sh", "-c", script, name}}).map([](const Outcome& outcome) {
        return outcome.exit == 0;
    });
}

bool is_own_package(const std::string& name) { return name.find("inquest") != name.npos; }

Call apt_call(const Words& options, const Words& packages = {}) {
    Call call{.words = {"env", "DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1",
                        "LC_ALL=C", "apt-get", "-q", "-o", "DPkg::Lock::Timeout=300"},
              .timeout = std::chrono::minutes(30)};
    call.words.insert(call.words.end(), options.begin(), options.end());
    call.words.insert(call.words.end(), packages.begin(), packages.end());
    return call;
}

class Installation {
 public:
    Installation(const Host& host, const Words& packages)
        : host_(host),
          packages_(packages),
          what_("the packages are not installed on " + host.name) {}

    std::optional<wire::ErrorReply> carry_out() const {
        const Or<Words> pinned = with_own_versions();
        if (!pinned) return pinned.error();
        const auto has_apt = has_program(host_, "apt-get");
        if (!has_apt) return has_apt.error().refusal;
        if (!*has_apt) return obstacle("it has no apt-get");
        say("Installing " + listing(packages_) + " on " + host_.name + "\n");
        // Proxmox's enterprise source fails without a subscription, and the others suffice.
        if (const auto updated = output_on(host_, apt_call({"update"}), what_); !updated)
            say("warning: apt-get update on " + host_.name + ": " + updated.error().error.why +
                "\n");
        if (std::ranges::none_of(packages_, is_own_package) ||
            output_on(host_, apt_call({"install", "--simulate"}, *pinned), what_))
            return install(*pinned);
        return install_copies();
    }

 private:
    wire::ErrorReply obstacle(const std::string& why) const { return {{what_, why, by_hand}}; }

    /// NAME=VERSION for each of Inquest's.
    Or<Words> with_own_versions() const {
        Words pinned;
        for (const std::string& name : packages_) {
            pinned.push_back(name);
            if (!is_own_package(name)) continue;
            const Call query{.words = {"dpkg-query", "-Wf", "${Version}", name}};
            const std::string version = output_on(self_, query, what_).value_or("");
            if (version.empty())
                return tl::unexpected(obstacle("this node's " + name + " is not from a package"));
            // The suffix names the Debian release, which may differ.
            const std::size_t suffix = version.rfind("+deb");
            pinned.back() +=
                "=" + version.substr(0, suffix) + (suffix == version.npos ? "" : "+deb*");
        }
        return pinned;
    }

    Or<std::string> system_of(const Host& host) const {
        const char* script = R"sh(. /etc/os-release
            printf %s "$ID $VERSION_ID on $(dpkg --print-architecture)")sh";
        return output_on(host, {.words = {"sh", "-c", script}}, what_).map(clean);
    }

    std::optional<wire::ErrorReply> install_copies() const {
        const Or<std::string> here = system_of(self_);
        const Or<std::string> there = system_of(host_);
        if (!here || !there) return here ? there.error() : here.error();
        if (*here != *there)
            return obstacle("its apt sources lack this version, and this node's packages are for " +
                            *here + ", not " + *there);
        say("Its apt sources lack this version, so it gets a copy from this node\n");
        std::vector<std::string> contents;
        for (const std::string& name : packages_) {
            if (!is_own_package(name)) continue;
            const Call repack{.words = {repack_program, name}, .timeout = std::chrono::minutes(30)};
            auto content = output_on(self_, repack, what_);
            if (!content) return obstacle(content.error().error.why);
            contents.push_back(std::move(*content));
        }
        const Or<Upload> upload = upload_packages(host_, contents);
        if (!upload) return upload.error();
        Words wanted = upload->files;
        std::ranges::remove_copy_if(packages_, std::back_inserter(wanted), is_own_package);
        auto refusal = install(wanted);
        remove_upload(host_, *upload);
        return refusal;
    }

    /// --no-remove: no conflict may take proxmox-ve away.
    std::optional<wire::ErrorReply> install(const Words& packages) const {
        const auto apt = run(host_, apt_call({"install", "--yes", "--no-remove", "-o",
                                              "Dpkg::Options::=--force-confold"},
                                             packages));
        if (!apt) return apt.error().refusal;
        if (apt->exit == 0) return std::nullopt;
        say(apt->output + apt->errors);
        return wire::ErrorReply{{what_, "apt-get failed", "fix that and run the command again"}};
    }

    const Host self_ = this_host("this node");
    const Host& host_;
    const Words& packages_;
    const std::string what_;
};

}  // namespace

tl::expected<Words, Failure> missing_packages(const Host& host) {
    Words wanted{"inquest"};
    if (has_program(this_host("this node"), "inquest-guardd").value_or(false))
        wanted.emplace_back("inquest-guardd");
    Words missing;
    if (host.is_local) return missing;
    for (const std::string& name : wanted) {
        const auto is_there = has_program(host, name);
        if (!is_there) return tl::unexpected(is_there.error());
        if (!*is_there) missing.push_back(name);
    }
    return missing;
}

std::optional<wire::ErrorReply> install_packages(const Host& host, const Words& packages) {
    return packages.empty() ? std::nullopt : Installation(host, packages).carry_out();
}

}  // namespace inquest::cli::remote
