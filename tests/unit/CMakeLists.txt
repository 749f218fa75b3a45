find_package(doctest REQUIRED)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
add_executable(inquest_unit ${sources})
inquest_view(inquest_unit tests/unit PRIVATE)
target_link_libraries(inquest_unit PRIVATE
    inquest_ledger inquest_wire inquest_agreement inquest_config inquest_paths
    inquest_bus inquest_store inquest_netmon inquest_rdma inquest_endings inquest_cli inquest_daemon
    inquest_guests inquest_domain inquest_machine inquest_threads inquest_incidents inquest_web
    inquest_fence inquest_vmguard inquest_vmguard_rules inquest_storage inquest_sim inquest_watchdog
    PkgConfig::SODIUM PkgConfig::PROMETHEUS asio nlohmann_json::nlohmann_json fmt::fmt
    doctest::doctest)
# Most of what there is to compile is tables of tests, whose own speed matters to nobody. Under the
# sanitizers what they call is instrumented in full, and they themselves only for memory: a table of
# strings takes g++ three times as long otherwise.
if(INQUEST_SANITIZE)
    target_compile_options(inquest_unit PRIVATE -O0 -fno-sanitize=undefined)
    # The worlds in which thousands of lives are led.
    set_source_files_properties(
        agreement/lives.cpp agreement/world.cpp ledger/lives.cpp ledger/trouble.cpp ledger/world.cpp
        PROPERTIES COMPILE_OPTIONS -O1)
else()
    target_compile_options(inquest_unit PRIVATE -O0 -g1 -U_FORTIFY_SOURCE)
endif()

# Two processes of about the same length: whole clusters that agree, and everything else.
set(agreeing "agreement:*,ledger:*")
add_test(NAME unit COMMAND inquest_unit --test-case-exclude=${agreeing})
add_test(NAME unit_agreeing COMMAND inquest_unit --test-case=${agreeing})
# Every test passes when none was found, so finding none must fail. The time limit is no judge of
# speed; it only ends a test that hangs.
set_tests_properties(unit unit_agreeing PROPERTIES
    LABELS unit
    FAIL_REGULAR_EXPRESSION "test cases: +0 "
    TIMEOUT 1800)
