# The quick build: clang without optimisation, and one precompiled header whose functions are
# compiled once. That header shows every module the whole tree, so this build keeps no walls.
# The root CMakeLists.txt includes this file last, when all targets exist.

# The simulator and the long unit tests spend their time in these, so a build with tests optimises
# them. They come first at linking, where the first copy of a template function wins.
set(optimised_modules inquest_core_detector inquest_core_node inquest_ledger inquest_agreement
    inquest_wire_beats inquest_sim_world inquest_sim_judges)
set(optimised_tests node_world ledger_world agreement_world)
# The header's <netinet/tcp.h> and <net/if.h> clash with the kernel's headers, which the first two
# include. The others would use nothing of it.
set(without_header inquest_vmguard_writes inquest_netmon asio probe_runner inquest-fault-point)

# quick_header(NAME HEADER OPTIONS... [ONCE OPTIONS...]): a target that links NAME is compiled with
# OPTIONS and the precompiled HEADER. The options after ONCE are only for precompiling it.
function(quick_header name header)
    cmake_parse_arguments(PARSE_ARGV 2 with "" "" ONCE)
    set(pch ${CMAKE_BINARY_DIR}/${name}.pch)
    set(options ${with_UNPARSED_ARGUMENTS} -DBOOST_ASIO_SEPARATE_COMPILATION -I${CMAKE_SOURCE_DIR})
    set(compiler ${CMAKE_CXX_COMPILER} -std=c++20 "$<TARGET_PROPERTY:asio,COMPILE_OPTIONS>")
    add_custom_command(OUTPUT ${pch} DEPFILE ${pch}.d COMMAND_EXPAND_LISTS VERBATIM
        COMMAND ${compiler} "-D$<JOIN:$<TARGET_PROPERTY:asio,COMPILE_DEFINITIONS>,;-D>" ${options}
                ${with_ONCE} -fpch-instantiate-templates -MD -MF ${pch}.d
                -x c++-header ${header} -o ${pch})
    add_custom_command(OUTPUT ${pch}.o DEPENDS ${pch} COMMAND_EXPAND_LISTS VERBATIM
        COMMAND ${compiler} -Qunused-arguments -c ${pch} -o ${pch}.o)
    # A precompiled header holds absolute paths. ccache hashes this file in its place, and the
    # header's text as part of each source, so clones share their objects.
    file(CONFIGURE OUTPUT ${pch}.sum CONTENT "${ARGN}")
    add_custom_target(${name}_pch DEPENDS ${pch})
    add_library(${name} INTERFACE)
    add_dependencies(${name} ${name}_pch)
    target_compile_options(${name} INTERFACE ${options} "SHELL:-include-pch \"${pch}\"")
endfunction()

quick_header(plain_header ${CMAKE_CURRENT_LIST_DIR}/quick_header.hpp ONCE -fpch-codegen)
add_library(header_code STATIC ${CMAKE_BINARY_DIR}/plain_header.pch.o)
set_target_properties(header_code PROPERTIES LINKER_LANGUAGE CXX)
add_dependencies(header_code plain_header_pch)
target_link_libraries(header_code PRIVATE asio fmt::fmt)
target_link_libraries(plain_header INTERFACE header_code)

function(compile_quickly folder)
    get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
    list(REMOVE_ITEM targets header_code ${without_header})
    foreach(target ${targets})
        get_target_property(type ${target} TYPE)
        if(INQUEST_TESTS AND (target IN_LIST optimised_modules OR target IN_LIST optimised_tests))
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
