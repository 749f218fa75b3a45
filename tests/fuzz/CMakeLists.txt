# Each .cpp here is one libFuzzer target, fuzz_NAME. Its first inputs are the files of corpus/NAME;
# a program of seeds/ writes those that nobody would type.
function(fuzz_program name source)
    add_executable(${name} ${source})
    inquest_view(${name} tests/fuzz PRIVATE)
    target_link_libraries(${name} PRIVATE inquest_wire inquest_agreement inquest_config
                          inquest_netconsole PkgConfig::SODIUM fmt::fmt)
endfunction()

file(GLOB sources CONFIGURE_DEPENDS *.cpp)
foreach(source ${sources})
    cmake_path(GET source STEM stem)
    fuzz_program(fuzz_${stem} ${source})
    target_link_options(fuzz_${stem} PRIVATE -fsanitize=fuzzer)
    list(APPEND targets fuzz_${stem})
endforeach()
target_link_libraries(fuzz_ha_files PRIVATE inquest_cli_import_plan)
target_link_libraries(fuzz_corosync_conf PRIVATE inquest_cli_import_pacemaker)

file(GLOB sources CONFIGURE_DEPENDS seeds/*.cpp)
foreach(source ${sources})
    cmake_path(GET source STEM stem)
    fuzz_program(${stem} ${source})
    list(APPEND targets ${stem})
endforeach()
add_custom_target(fuzzers DEPENDS ${targets})
