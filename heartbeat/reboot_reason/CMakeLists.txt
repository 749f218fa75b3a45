inquest_module(inquest_reboot_reason COLD
               USES inquest_core_settings inquest_files inquest_wall
               LIBS fmt::fmt)
