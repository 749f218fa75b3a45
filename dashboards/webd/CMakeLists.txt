pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET GLOBAL openssl>=3)
file(CONFIGURE OUTPUT asio_tls.cpp CONTENT "#include <boost/asio/ssl/impl/src.hpp>\n")
add_library(asio_tls STATIC ${CMAKE_CURRENT_BINARY_DIR}/asio_tls.cpp)
target_link_libraries(asio_tls PUBLIC asio PkgConfig::OPENSSL)

inquest_module(inquest_web
               USES inquest_config inquest_files inquest_health inquest_incidents inquest_service
                    inquest_wire
               LIBS asio asio_tls PkgConfig::PROMETHEUS PkgConfig::SYSTEMD
                    nlohmann_json::nlohmann_json fmt::fmt
               PROGRAM inquest-webd)
target_link_libraries(inquest-webd PRIVATE inquest_options)
