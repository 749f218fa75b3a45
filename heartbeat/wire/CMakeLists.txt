add_subdirectory(bytes)
add_subdirectory(beats)
add_subdirectory(bus)
add_subdirectory(local)

# All formats, for the modules outside this folder.
add_library(inquest_wire INTERFACE)
target_link_libraries(inquest_wire INTERFACE inquest_wire_beats inquest_wire_local)
