# What a node keeps on disk. find_package stands here because nobody else may link SQLite.
find_package(SQLite3 3.40 REQUIRED)
inquest_module(inquest_store
               USES inquest_ledger inquest_threads
               LIBS SQLite::SQLite3 PkgConfig::SODIUM fmt::fmt Threads::Threads)
