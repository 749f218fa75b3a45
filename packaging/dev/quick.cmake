# The quick build: clang without optimisation, and one precompiled header whose functions are
# compiled once. That header shows every module the whole tree, so this build keeps no walls.
# The root CMakeLists.txt includes this file last, when all targets exist.

# The simulator and the long unit tests spend their time in these, so a build with tests optimises
# them. The header is compiled without optimisation, and does not fit them then.
set(optimised
    inquest_core_detector inquest_core_node inquest_core_cluster inquest_ledger inquest_placement
    inquest_agreement inquest_fencing inquest_wire_bytes inquest_wire_beats inquest_wire_bus
    inquest_sim_world inquest_sim_judges node_world ledger_world agreement_world)
set(without_header
    inquest_vmguard_writes inquest_netmon  # the kernel's headers clash with its <netinet/tcp.h>
    unit_agreement unit_ledger unit_wire   # it would make their `using namespace` ambiguous
    bench_canary                           # it is static, and the header needs the shared fmt
    asio probe_runner header_code)

# CMake's own precompiled headers cannot be compiled to an object. These commands take their flags
# from the target `asio`, which has the common ones.
set(pch ${CMAKE_BINARY_DIR}/plain_header.pch)
set(compiler ${CMAKE_CXX_COMPILER} -std=c++20 "$<TARGET_PROPERTY:asio,COMPILE_OPTIONS>")
set(header_options -DBOOST_ASIO_SEPARATE_COMPILATION -I${CMAKE_SOURCE_DIR})
set(precompiling -fpch-codegen -fpch-instantiate-templates)
add_custom_command(OUTPUT ${pch} DEPFILE ${pch}.d COMMAND_EXPAND_LISTS VERBATIM
    COMMAND ${compiler} "-D$<JOIN:$<TARGET_PROPERTY:asio,COMPILE_DEFINITIONS>,;-D>"
            ${header_options} ${precompiling} -MD -MF ${pch}.d
            -x c++-header ${CMAKE_CURRENT_LIST_DIR}/quick_header.hpp -o ${pch})
add_custom_command(OUTPUT ${pch}.o DEPENDS ${pch} COMMAND_EXPAND_LISTS VERBATIM
    COMMAND ${compiler} -Qunused-arguments -c ${pch} -o ${pch}.o)
add_custom_target(plain_header_pch DEPENDS ${pch})
# A precompiled header holds absolute paths. ccache hashes this file in its place, and the header's
# text as a part of each source, so clones share their objects.
file(CONFIGURE OUTPUT ${pch}.sum CONTENT "${precompiling}")

add_library(header_code STATIC ${pch}.o)
set_target_properties(header_code PROPERTIES LINKER_LANGUAGE CXX)
add_dependencies(header_code plain_header_pch)
target_link_libraries(header_code PRIVATE asio fmt::fmt)

add_library(plain_header INTERFACE)
add_dependencies(plain_header plain_header_pch)
target_compile_options(plain_header INTERFACE ${header_options} "SHELL:-include-pch \"${pch}\"")
target_link_libraries(plain_header INTERFACE header_code)

function(compile_quickly folder)
    get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
    list(REMOVE_ITEM targets ${without_header})
    foreach(target ${targets})
        get_target_property(type ${target} TYPE)
        if(INQUEST_TESTS AND target IN_LIST optimised)
            target_compile_options(${target} PRIVATE -O1)
        elseif(type MATCHES "STATIC_LIBRARY|EXECUTABLE")
            target_link_libraries(${target} PRIVATE plain_header)
        endif()
    endforeach()
    get_directory_property(folders DIRECTORY ${folder} SUBDIRECTORIES)
    foreach(inner ${folders})
        compile_quickly(${inner})
    endforeach()
endfunction()
compile_quickly(${CMAKE_SOURCE_DIR})
