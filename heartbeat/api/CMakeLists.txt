inquest_module(inquest_api FLAT USES inquest_wire LIBS nlohmann_json::nlohmann_json fmt::fmt)
add_subdirectory(client)
