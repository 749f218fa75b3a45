inquest_module(inquest_health WARM FLAT USES inquest_api inquest_reboot_reason LIBS fmt::fmt)
add_subdirectory(host)
