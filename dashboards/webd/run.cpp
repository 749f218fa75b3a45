#include "dashboards/webd/run.hpp"

#include "dashboards/webd/live.hpp"
#include "dashboards/webd/news.hpp"
#include "dashboards/webd/path_sampler.hpp"
#include "dashboards/webd/server.hpp"
#include "dashboards/webd/site.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/http_names.hpp"
#include "heartbeat/config/proxmox_page.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <systemd/sd-daemon.h>

#include <csignal>
#include <cstdio>
#include <optional>

namespace inquest::web {
namespace {

constexpr const char* program = "inquest-webd";

config::HostConfig host_config_of(const std::filesystem::path& etc) {
    const auto config = config::read_folder(etc);
    if (config) return *config;
    for (const config::Complaint& complaint : config.error())
        service::log_error(program, to_string(complaint));
    throw service::Failure("the configuration cannot be read: run `inquest config check`");
}

}  // namespace

int run(const Folders& folders) {
    ::signal(SIGPIPE, SIG_IGN);
    // Its user cannot write /run/inquest. With another configuration it is not the node's service.
    const auto lock = folders.etc == Folders().etc
                          ? service::try_instance_lock("/run/inquest-webd/lock")
                          : nullptr;
    const config::HostConfig host = host_config_of(folders.etc);
    const auto& endpoint = host.http;
    const auto tls_endpoint = config::proxmox_page(folders.etc).endpoint;
    if (!endpoint && !tls_endpoint) {
        service::log_line(program, "http is off in node.toml: nothing is served");
        ::sd_notify(0, "READY=1");
        return 0;
    }
    boost::asio::io_context io(1);
    Pictures pictures(io, folders.run, host.member(host.self).name);
    Live live(io, pictures);
    Tallies tallies;
    PathSampler sampler(io, folders.run);
    Site site(io, folders.run, folders.page, pictures, tallies, sampler);
    const News news(io, folders.run, [&](const std::string& text, const incidents::Event& event) {
        tallies.happened(event);
        live.happened(text);
    });
    ProxmoxLogin login(io);
    std::optional<Server> plain;
    std::optional<Server> behind_login;
    if (endpoint)
        plain.emplace(io, *endpoint, HostCheck(endpoint->address, config::http_names(folders.etc)),
                      site, live);
    if (tls_endpoint) behind_login.emplace(io, *tls_endpoint, login, site, live);
    boost::asio::signal_set stop(io, SIGTERM, SIGINT);
    stop.async_wait([&](boost::system::error_code, int) { io.stop(); });
    ::sd_notify(0, "READY=1");
    io.run();
    return 0;
}

}  // namespace inquest::web
