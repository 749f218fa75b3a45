# The program that libvirt starts before each guest: its libraries are linked in, because loading
# one costs as much as all that the program does.
add_executable(inquest-hook main.cpp asking.cpp boot_hold.cpp caller.cpp
    cluster_request.cpp container.cpp proxmox.cpp)
inquest_view(inquest-hook vmguard PRIVATE)
inquest_view(inquest-hook heartbeat/base/service PRIVATE)  # only for child.hpp
target_link_libraries(inquest-hook PRIVATE inquest_storage)
target_link_options(inquest-hook PRIVATE -static-libstdc++ -static-libgcc -Wl,--as-needed)
