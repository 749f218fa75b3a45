inquest_module(inquest_cli_arguments COLD
               USES inquest_config inquest_notify inquest_vm_options
               LIBS CLI11::CLI11 fmt::fmt)
