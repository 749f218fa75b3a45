#include "heartbeat/cli/remote/login.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/remote/process.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <map>
#include <mutex>
#include <unistd.h>

namespace inquest::cli::remote {
namespace {

struct Login {
    std::string address;
    std::string key_name;  ///< under which known_hosts lists the host's key
};

struct Attempt {
    Login login{};
    std::optional<Failure::Kind> fault{};
    std::string said{};
};

/// The last login that worked for each host, so that a dead address costs its timeout once.
class WorkingLogins {
 public:
    std::optional<Login> of(const Host& host) {
        const std::lock_guard lock(mutex_);
        const auto found = logins_.find(host.addresses);
        return found == logins_.end() ? std::nullopt : std::optional(found->second);
    }

    void note(const Host& host, const Login& login) {
        const std::lock_guard lock(mutex_);
        logins_[host.addresses] = login;
    }

 private:
    std::mutex mutex_;
    std::map<Words, Login> logins_;
};

/// ssh may pass the name to a ProxyCommand's shell.
bool is_host_name(const std::string& text) {
    const auto is_plain = [](unsigned char letter) {
        return std::isalnum(letter) != 0 || letter == '.' || letter == '-' || letter == '_' ||
               letter == ':';
    };
    return !text.empty() && text.front() != '-' && std::ranges::all_of(text, is_plain);
}

/// As PVE::SSHInfo. Since Proxmox VE 8.2 each node has its own list of keys.
Words proxmox_login_words(const Login& login) {
    Words words{"-oHostKeyAlias=" + login.key_name};
    const std::string known_hosts = "/etc/pve/nodes/" + login.key_name + "/ssh_known_hosts";
    if (std::error_code error; std::filesystem::exists(known_hosts, error)) {
        words.push_back("-oUserKnownHostsFile=" + known_hosts);
        words.emplace_back("-oGlobalKnownHostsFile=none");
    }
    words.push_back("root@" + login.address);
    return words;
}

/// The destination is the name that root knows, so that its section of ~/.ssh/config applies.
Words login_words(const Host& host, const Login& login) {
    if (!host.proxmox_name.empty()) return proxmox_login_words(login);
    if (login.key_name == login.address) return {"root@" + login.address};
    return {"-oHostName=" + login.address, "-oHostKeyAlias=" + login.key_name,
            "root@" + login.key_name};
}

/// ssh exits with 255 for each fault, and does not translate its messages.
Failure::Kind fault_in(const Outcome& ssh) {
    const auto has = [&](const char* text) { return ssh.errors.find(text) != std::string::npos; };
    if (has("HOST IDENTIFICATION HAS CHANGED") || has("REVOKED HOST KEY"))
        return Failure::Kind::changed_key;
    if (has("Host key verification failed")) return Failure::Kind::unknown_key;
    if (has("Permission denied (") || has("Too many authentication failures") || ssh.exit != 255)
        return Failure::Kind::no_login;
    return Failure::Kind::unreachable;
}

Attempt try_login(const Host& host, const Login& login) {
    if (!is_host_name(login.address) || !is_host_name(login.key_name))
        return {login, Failure::Kind::unreachable, "that is no host name or address"};
    const Result<Outcome> ssh = run_process(
        {.words = ssh_words({"-oConnectTimeout=10"}, login_words(host, login), {"true"}),
         .timeout = std::chrono::minutes(1)});
    if (ssh && ssh->exit == 0) return {login};
    if (ssh) return {login, fault_in(*ssh), ssh->last_line()};
    const bool is_missing = ssh.error() == std::errc::no_such_file_or_directory;
    return {login, is_missing ? Failure::Kind::no_ssh : Failure::Kind::unreachable,
            ssh.error().message()};
}

/// A key that root knows for one of the host's addresses holds for all of them.
Words key_names(const Host& host) {
    if (!host.proxmox_name.empty()) return {host.proxmox_name};
    Words names = host.addresses;
    std::stable_partition(names.begin(), names.end(),
                          [&](const std::string& one) { return one == host.name; });
    return names;
}

/// Without a success, the attempt that came furthest. A refused log-in is not repeated, since a
/// host may ban who does that.
Attempt search_logins(const Host& host) {
    std::optional<Attempt> furthest;
    for (const std::string& address : host.addresses) {
        for (const std::string& key_name : key_names(host)) {
            Attempt attempt = try_login(host, {address, key_name});
            if (!attempt.fault || attempt.fault >= Failure::Kind::no_login) return attempt;
            if (!furthest || attempt.fault > furthest->fault) furthest = attempt;
            if (attempt.fault == Failure::Kind::unreachable) break;
        }
    }
    return furthest.value_or(Attempt{{}, Failure::Kind::unreachable, "it has no address"});
}

/// ssh itself shows the fingerprint, asks, and stores the key.
Attempt confirm_key(const Host& host, const Login& login) {
    say("Compare this fingerprint with `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on " +
        host.name + ".\n");
    const Words asking{"-oBatchMode=no", "-oStrictHostKeyChecking=ask",
                       "-oNumberOfPasswordPrompts=0"};
    const Result<Outcome> asked =
        run_process({.words = ssh_words(asking, login_words(host, login), {"true"}),
                     .timeout = std::chrono::hours(1)});
    return asked ? try_login(host, login) : Attempt{login, Failure::Kind::unknown_key};
}

wire::ErrorMessage login_error(const Host& host, const Attempt& attempt) {
    const std::string what = "ssh cannot log in to " + clean(host.name);
    const auto remedy = [&](const std::string& usual) {
        return host.proxmox_name.empty() ? usual : "run `pvecm updatecerts` there and here";
    };
    if (attempt.fault == Failure::Kind::no_ssh)
        return {what, "this node has no ssh", "install openssh-client"};
    if (attempt.fault == Failure::Kind::unknown_key)
        return {what, "its host key is unknown",
                remedy("confirm it at a terminal, with `ssh root@" + attempt.login.address + "`")};
    if (attempt.fault == Failure::Kind::changed_key)
        return {what, "its host key has changed, so another machine may be answering",
                "if it was reinstalled or replaced, " +
                    remedy("run `ssh-keygen -R " + attempt.login.key_name + "`")};
    if (attempt.fault == Failure::Kind::no_login)
        return {what, "it does not admit root with a key (" + attempt.said + ")",
                remedy("add a public key of this node's root to /root/.ssh/authorized_keys there, "
                       "or bring your own with `ssh -A`")};
    return {what,
            "it is unreachable at " + clean(listing(host.addresses)) + " (" + attempt.said + ")",
            "check that it is up, runs sshd, and that its firewall admits this node"};
}

}  // namespace

bool is_at_terminal() { return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1; }

Words ssh_words(const Words& first, const Words& login, const Words& command) {
    Words words{"ssh"};
    words.insert(words.end(), first.begin(), first.end());
    for (const char* option :
         {"BatchMode=yes", "StrictHostKeyChecking=yes", "UpdateHostKeys=no", "CheckHostIP=no",
          "ControlPath=none", "ForwardAgent=no", "ClearAllForwardings=yes", "RequestTTY=no",
          "EscapeChar=none", "LogLevel=ERROR", "ConnectTimeout=30", "ServerAliveInterval=30"})
        words.push_back(std::string("-o") + option);
    words.insert(words.end(), login.begin(), login.end());
    words.emplace_back("exec");
    for (const std::string& word : command) words.push_back(shell_word(word));
    return words;
}

tl::expected<Words, Failure> find_login(const Host& host) {
    static WorkingLogins working;
    if (const auto last = working.of(host); last && !try_login(host, *last).fault)
        return login_words(host, *last);
    Attempt attempt = search_logins(host);
    if (attempt.fault == Failure::Kind::unknown_key && host.proxmox_name.empty() &&
        is_at_terminal())
        attempt = confirm_key(host, attempt.login);
    if (attempt.fault) return tl::unexpected(Failure{*attempt.fault, {login_error(host, attempt)}});
    working.note(host, attempt.login);
    return login_words(host, attempt.login);
}

}  // namespace inquest::cli::remote
