# Each .cpp here is one program, inquest-bench-NAME; tests/bench/run.py runs them beside the
# daemons. The exceptions are a fence agent and the library that counts allocations.
find_package(benchmark REQUIRED)

file(GLOB sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "/(canary|count_malloc)\\.cpp$")
foreach(source ${sources})
    cmake_path(GET source STEM stem)
    add_executable(bench_${stem} ${source})
    set_target_properties(bench_${stem} PROPERTIES OUTPUT_NAME inquest-bench-${stem})
    inquest_view(bench_${stem} tests/bench PRIVATE)
    target_link_libraries(bench_${stem} PRIVATE
        inquest_wire inquest_config inquest_paths
        PkgConfig::SODIUM fmt::fmt benchmark::benchmark)
endforeach()

target_link_libraries(bench_knet PRIVATE PkgConfig::KNET)

# Static: what it notes is its own beginning, and not how long libraries take to load.
add_executable(bench_canary canary.cpp)
set_target_properties(bench_canary PROPERTIES OUTPUT_NAME inquest-bench-canary)
target_link_options(bench_canary PRIVATE -no-pie -static)

# Beside the programs, because the folder of the programs is what a lab's nodes see.
add_library(bench_count_malloc MODULE count_malloc.cpp)
set_target_properties(bench_count_malloc PROPERTIES
    OUTPUT_NAME inquest-bench-count-malloc
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
