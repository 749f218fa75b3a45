# The tests in network namespaces are Python, all but those that look at one module by itself.
find_package(doctest REQUIRED)

# doctest's runner is compiled once for all probes.
file(CONFIGURE OUTPUT runner.cpp
     CONTENT "#define DOCTEST_CONFIG_IMPLEMENT\n#include <doctest/doctest.h>\n")
add_library(probe_runner STATIC ${CMAKE_CURRENT_BINARY_DIR}/runner.cpp)
target_compile_definitions(probe_runner PUBLIC
    DOCTEST_CONFIG_SUPER_FAST_ASSERTS DOCTEST_CONFIG_USE_STD_HEADERS)
target_compile_options(probe_runner PRIVATE ${INQUEST_COLD})
target_link_libraries(probe_runner PUBLIC doctest::doctest)

add_executable(inquest-probe-paths socket_path_probe.cpp netmon_probe.cpp)
inquest_view(inquest-probe-paths tests/netns PRIVATE)
target_link_libraries(inquest-probe-paths PRIVATE
    inquest_paths inquest_netmon fmt::fmt probe_runner)
target_compile_definitions(inquest-probe-paths PRIVATE
    INQUEST_SPARE_GUESTS="${PROJECT_SOURCE_DIR}/packaging/nftables/spare-guests.nft")

add_executable(inquest-probe-bonds bond_probe.cpp)
inquest_view(inquest-probe-bonds tests/netns PRIVATE)
target_link_libraries(inquest-probe-bonds PRIVATE
    inquest_netmon fmt::fmt probe_runner)

add_executable(inquest-probe-disk disk_path_probe.cpp)
inquest_view(inquest-probe-disk tests/netns PRIVATE)
target_link_libraries(inquest-probe-disk PRIVATE
    inquest_paths probe_runner)

add_executable(inquest-probe-bus bus_probe.cpp)
inquest_view(inquest-probe-bus tests/netns PRIVATE)
target_link_libraries(inquest-probe-bus PRIVATE
    inquest_bus fmt::fmt nlohmann_json::nlohmann_json PkgConfig::SODIUM)

# Beside the programs, because the folder of the programs is what a lab's nodes see.
add_library(inquest-fault-point MODULE fault_point.cpp)
set_target_properties(inquest-fault-point PROPERTIES
    PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
target_link_libraries(inquest-fault-point PRIVATE ${CMAKE_DL_LIBS})

foreach(probe paths bonds disk bus)
    target_precompile_headers(inquest-probe-${probe} REUSE_FROM standard_headers)
    target_compile_options(inquest-probe-${probe} PRIVATE ${INQUEST_COLD})
endforeach()

if(INQUEST_SANITIZE STREQUAL thread)
    target_sources(inquestd PRIVATE large_stacks.cpp)
endif()
