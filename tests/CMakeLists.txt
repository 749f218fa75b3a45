# The tests that CTest runs: label `unit` (pure, no network, no clock) and label `tidy` (what the
# rules of the house promise about the tree). The tests in network namespaces are Python, need
# root, and are run by `./dev test netns`.
if(INQUEST_FUZZ)
    add_subdirectory(fuzz)
    return()
endif()
add_subdirectory(sim)
add_subdirectory(unit)
if(NOT INQUEST_SANITIZE)
    add_subdirectory(bench)
    add_subdirectory(mutants)
    add_subdirectory(netns)
    add_subdirectory(rack)
    add_subdirectory(redundancy)
    add_subdirectory(tidy)
endif()

# All that the labs and the simulator need: neither the unit tests nor the benchmarks.
if(NOT INQUEST_SANITIZE)
    add_custom_target(programs DEPENDS inquest inquestd inquest-fenced inquest-guardd inquest-webd
                                       inquest-hook inquest-netconsole inquest-notifyd
                                       inquest-migration inquest-redundancy
                                       inquest-sim inquest-probe-paths inquest-probe-disk
                                       inquest-probe-bus inquest-probe-bonds inquest-fault-point)
    if(TARGET inquest-probe-card)
        add_dependencies(programs inquest-probe-card)
    endif()
endif()
