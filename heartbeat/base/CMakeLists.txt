# Boost's UTF-8 decoder is a header, so this module stays pure and libvirt's hook loads nothing.
inquest_module(inquest_base FLAT LIBS Boost::headers)
add_subdirectory(files)
add_subdirectory(options)
add_subdirectory(service)
add_subdirectory(threads)
add_subdirectory(wall)
