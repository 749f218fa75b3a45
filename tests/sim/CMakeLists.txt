# The simulator: rooms that plug into each other in this order, and the program over them.
add_subdirectory(world)
add_subdirectory(story)
add_subdirectory(judges)
add_subdirectory(swarm)
add_subdirectory(cells)
add_subdirectory(whatif)
add_subdirectory(picture)

inquest_module(inquest_sim COLD
               USES inquest_sim_cells inquest_sim_picture inquest_sim_whatif
               LIBS nlohmann_json::nlohmann_json CLI11::CLI11 fmt::fmt
               PROGRAM inquest-sim)
inquest_link_first(inquest-sim inquest_core_detector inquest_core_node inquest_agreement
                   inquest_sim_world inquest_sim_judges)
# Who reports a broken invariant names the commit, looked up anew whenever HEAD has moved.
execute_process(COMMAND git -C ${CMAKE_SOURCE_DIR} rev-parse --short=12 HEAD
                OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
execute_process(COMMAND git -C ${CMAKE_SOURCE_DIR} rev-parse --path-format=absolute
                        --git-path logs/HEAD
                OUTPUT_VARIABLE moves OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(EXISTS "${moves}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${moves})
endif()
if(NOT commit)
    set(commit "unknown: built without git")
endif()
set_property(SOURCE order_swarm.cpp APPEND PROPERTY
             COMPILE_DEFINITIONS "INQUEST_COMMIT=\"${commit}\"")
# An administrator asks it about their own configuration, so it belongs to the programs.
install(TARGETS inquest-sim DESTINATION ${CMAKE_INSTALL_BINDIR})
