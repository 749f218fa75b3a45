inquest_module(inquest_files USES inquest_base)
