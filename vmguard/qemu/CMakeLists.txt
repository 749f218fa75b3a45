inquest_module(inquest_qemu LIBS nlohmann_json::nlohmann_json)
