inquest_module(inquest_daemon_control
               USES inquest_api inquest_health_host inquest_vm_options
                    inquest_daemon_events inquest_daemon_membership inquest_daemon_network
                    inquest_daemon_supervisor inquest_forecast
               LIBS asio nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
