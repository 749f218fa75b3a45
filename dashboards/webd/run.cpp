#include "dashboards/webd/run.hpp"

#include "dashboards/webd/live.hpp"
#include "dashboards/webd/news.hpp"
#include "dashboards/webd/path_sampler.hpp"
#include "dashboards/webd/server.hpp"
#include "dashboards/webd/site.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/http_names.hpp"
#include "heartbeat/service/failure.hpp"
#include "heartbeat/service/instance_lock.hpp"
#include "heartbeat/service/log_line.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <fmt/format.h>
#include <systemd/sd-daemon.h>

#include <csignal>
#include <cstdio>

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
    if (!endpoint) {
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
    Server server(io, *endpoint, {endpoint->address, config::http_names(folders.etc)}, site, live);
    boost::asio::signal_set stop(io, SIGTERM, SIGINT);
    stop.async_wait([&](boost::system::error_code, int) { io.stop(); });
    service::log_line(program, fmt::format("serves http://{}/", to_text(*endpoint)));
    ::sd_notify(0, "READY=1");
    io.run();
    return 0;
}

}  // namespace inquest::web
