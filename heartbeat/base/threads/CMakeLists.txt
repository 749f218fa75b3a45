inquest_module(inquest_threads
               USES inquest_base
               LIBS Threads::Threads)
