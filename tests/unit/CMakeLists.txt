# One program a folder, `unit_core_node` for core/node, which links only the modules that it tests.
# A folder is compiled as one file, so each file keeps its tests in a namespace of its own.
find_package(doctest REQUIRED)

# The tests are mostly tables, whose own speed does not matter. The sanitizers check the modules in
# full and the tables only for memory: g++ takes three times as long for them otherwise.
add_compile_options(-fno-sanitize=undefined)
add_compile_definitions(DOCTEST_CONFIG_SUPER_FAST_ASSERTS)
set(unoptimised -O0 -g0 -U_FORTIFY_SOURCE)
inquest_headers(unit_headers <doctest/doctest.h>)
target_compile_options(unit_headers PRIVATE ${unoptimised})

add_library(unit_main OBJECT main.cpp)
inquest_view(unit_main tests/unit PUBLIC)
target_link_libraries(unit_main PUBLIC doctest::doctest fmt::fmt nlohmann_json::nlohmann_json)
add_custom_target(inquest_unit)

# unit_world(NAME MODULE SOURCE...): a small simulated cluster. It runs long, so it is optimised.
function(unit_world name module)
    add_library(${name} STATIC ${ARGN})
    inquest_view(${name} tests/unit PUBLIC)
    target_link_libraries(${name} PUBLIC ${module} fmt::fmt)
    target_precompile_headers(${name} REUSE_FROM standard_headers)
    set(worlds ${worlds} ${ARGN} PARENT_SCOPE)
endfunction()

# unit_tests(FOLDER LIBRARY...)
function(unit_tests folder)
    string(MAKE_C_IDENTIFIER unit_${folder} name)
    file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${folder}/*.cpp)
    list(REMOVE_ITEM sources ${worlds})
    set(tested ${tested} ${sources} PARENT_SCOPE)
    add_executable(${name} ${sources})
    inquest_unity(${name} tests ${sources})
    target_precompile_headers(${name} REUSE_FROM unit_headers)
    target_compile_options(${name} PRIVATE ${unoptimised})
    target_link_libraries(${name} PRIVATE unit_main ${ARGN})
    add_dependencies(inquest_unit ${name})
    add_test(NAME ${name} COMMAND ${name})
    # doctest passes when it finds no test. The time limit only ends a test that hangs.
    set_tests_properties(${name} PROPERTIES
        LABELS unit FAIL_REGULAR_EXPRESSION "test cases: +0 " TIMEOUT 3600)
endfunction()

unit_world(node_world inquest_core_node core/node/cluster.cpp)
unit_world(ledger_world inquest_sim_judges ledger/world.cpp ledger/trouble.cpp)
unit_world(agreement_world inquest_sim_world agreement/world.cpp agreement/world_invariants.cpp)

unit_tests(agreement inquest_sim_world agreement_world)
unit_tests(bus inquest_bus)
unit_tests(cli inquest_cli_setup)
unit_tests(cli/drill inquest_cli_drill)
target_compile_definitions(unit_cli_drill PRIVATE
    RECORDED_REPLIES="${CMAKE_CURRENT_SOURCE_DIR}/cli/drill/replies")
unit_tests(cli/import inquest_cli_import)
target_compile_definitions(unit_cli_import PRIVATE
    PACEMAKER_FILES="${CMAKE_CURRENT_SOURCE_DIR}/cli/import/pacemaker")
unit_tests(compat inquest_agreement inquest_bus inquest_store)
unit_tests(config inquest_config inquest_core_node node_world)
unit_tests(core/cluster inquest_placement)
unit_tests(core/detector inquest_core_node node_world)
unit_tests(core/node inquest_core_node node_world)
unit_tests(daemon inquest_daemon_events inquest_daemon_membership inquest_daemon_network
           inquest_daemon_supervisor node_world asio)
unit_tests(reboot_reason inquest_reboot_reason)
unit_tests(fence inquest_fence)
unit_tests(fencing inquest_fencing)
unit_tests(forecast inquest_forecast inquest_sim_story)
unit_tests(guests inquest_guests)
unit_tests(incidents inquest_incidents)
unit_tests(ledger inquest_sim_judges ledger_world)
unit_tests(machine inquest_reboot_reason inquest_machine)
unit_tests(netconsole inquest_reboot_reason inquest_netconsole)
unit_tests(netmon inquest_reboot_reason inquest_netmon)
unit_tests(notify inquest_notify)
unit_tests(paths inquest_paths)
unit_tests(placement inquest_placement)
unit_tests(rdma inquest_rdma)
unit_tests(sim inquest_sim_picture inquest_sim_swarm inquest_sim_whatif node_world)
unit_tests(store inquest_store)
unit_tests(threads inquest_threads)
unit_tests(vmguard inquest_vmguard asio)
target_compile_definitions(unit_vmguard PRIVATE
    RULES_README="${PROJECT_SOURCE_DIR}/vmguard/rules/README.md")
unit_tests(vmguard/migration inquest_migration PkgConfig::GNUTLS)
unit_tests(watchdog inquest_reboot_reason inquest_watchdog)
unit_tests(web inquest_web asio PkgConfig::PROMETHEUS)
unit_tests(wire inquest_bus)

file(GLOB_RECURSE forgotten CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
list(REMOVE_ITEM forgotten main.cpp ${worlds} ${tested})
if(forgotten)
    message(FATAL_ERROR "No program runs ${forgotten}: add its folder with unit_tests()")
endif()
