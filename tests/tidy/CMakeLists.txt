# The rules of the house that need the release build, as tests. test_rules.py runs each of them.
set(python /usr/bin/python3)

# modules.json: what tests/tidy/walls.py needs to know of each module.
get_property(modules GLOBAL PROPERTY INQUEST_MODULES)
foreach(module ${modules})
    get_property(folder TARGET ${module} PROPERTY INQUEST_FOLDER)
    set(includes "$<TARGET_PROPERTY:${module},INTERFACE_INCLUDE_DIRECTORIES>")
    list(APPEND entries "\"${module}\": {\"folder\": \"${folder}\", \"includes\": \"${includes}\"}")
endforeach()
list(JOIN entries ",\n" entries)
file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/modules.json CONTENT "{\n${entries}\n}\n")

function(tidy_test name)
    add_test(NAME ${name} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/${ARGN})
    set_tests_properties(${name} PROPERTIES LABELS tidy TIMEOUT 3600)
endfunction()

tidy_test(walls_hold walls.py --compiler ${CMAKE_CXX_COMPILER} --root ${CMAKE_SOURCE_DIR}
          ${CMAKE_BINARY_DIR}/modules.json)
tidy_test(hook_is_installed installation.py ${CMAKE_BINARY_DIR})
tidy_test(purity_is_checked purity.py --compiler ${CMAKE_CXX_COMPILER} --self-test)

foreach(module inquest_base inquest_core_settings inquest_core_detector inquest_core_node
               inquest_core_cluster inquest_ledger inquest_placement inquest_agreement)
    get_target_property(type ${module} TYPE)
    if(type STREQUAL "STATIC_LIBRARY")
        list(APPEND pure $<TARGET_FILE:${module}>)
    endif()
endforeach()
# The codecs that the agreement runs on are functions of bytes; the rest of wire is not pure.
if(INQUEST_UNITY)
    set(codecs unity_codecs_cxx.cxx.o)
else()
    set(codecs cluster_codec.cpp.o,ledger_codec.cpp.o,ledger_parts.cpp.o)
endif()
list(APPEND pure $<TARGET_FILE:inquest_wire_bus>:${codecs})
if(pure)
    tidy_test(core_is_pure purity.py ${pure})
    tidy_test(guard_rules_are_pure purity.py --guard ${pure} $<TARGET_FILE:inquest_vmguard_rules>
              $<TARGET_FILE:inquest_proxmox_rules> $<TARGET_FILE:inquest_ceph_rules>)
endif()
