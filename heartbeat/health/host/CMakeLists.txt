inquest_module(inquest_health_host COLD USES inquest_api_client inquest_health LIBS fmt::fmt)
