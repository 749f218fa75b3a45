# The build of Inquest: one target per module folder. Who may include whom is decided here and
# kept by the compiler: a module sees only the folders of the modules that it names under USES,
# because each target exports a private view of the tree (a folder of links in the build folder)
# and nothing else is on the include path. tests/tidy/walls.py proves that the walls stand.
cmake_minimum_required(VERSION 3.25)
project(inquest VERSION 0.6.0 DESCRIPTION "Liveness and failover for KVM clusters" LANGUAGES CXX)

set(INQUEST_SANITIZE "" CACHE STRING "Sanitizers of the whole build, for example address,undefined")
option(INQUEST_FUZZ "Build the fuzz targets (needs clang)" OFF)
option(INQUEST_WEB "Build inquest-webd and -notifyd (need prometheus-cpp, libcurl, OpenSSL)" ON)
option(INQUEST_TESTS "Build the simulator and the tests (needs INQUEST_WEB)" ON)
option(INQUEST_QUICK "Build soon, not well: no hardening and no walls (needs clang and lld)" OFF)
option(INQUEST_UNITY "Compile each module as one file (docs/internals/build.md)" ON)

if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)

if(NOT DEFINED CMAKE_CXX_COMPILER_LAUNCHER)
    find_program(INQUEST_CCACHE ccache)
    if(INQUEST_CCACHE)
        # ccache's manual asks for these settings where headers are precompiled.
        set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros
            CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=true ${INQUEST_CCACHE})
        if(INQUEST_QUICK)
            list(INSERT CMAKE_CXX_COMPILER_LAUNCHER 1 CCACHE_PCH_EXTSUM=true)
        endif()
    endif()
endif()

# ---- Flags -------------------------------------------------------------------------------------

# A designated initialiser that leaves a field at its default is meant so; g++ 12 would complain.
add_compile_options(-Wall -Wextra -Wconversion -Wshadow -Wswitch-enum
                    -Wno-missing-field-initializers)
# The release build by g++ 12 compiles every file and is the one judge. Other compilers have
# warnings of their own, and a sanitizer's instrumentation leads the flow analysis astray.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    if(NOT INQUEST_SANITIZE AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
        add_compile_options(-Werror)
    endif()
    # A false alarm of g++ 12 on std::string at -O3 (GCC bug 105651).
    add_compile_options(-Wno-error=restrict)
    # g++ then collects its garbage at 800 MB instead of 256 MB; `./dev` allows 1.5 GB a job.
    if(NOT INQUEST_SANITIZE)
        add_compile_options(--param=ggc-min-heapsize=400000)
    endif()
else()
    add_compile_options(-Wno-sign-conversion)
endif()

if(INQUEST_SANITIZE)
    add_compile_options(-fsanitize=${INQUEST_SANITIZE} -fno-sanitize-recover=all
                        -fno-omit-frame-pointer)
    add_link_options(-fsanitize=${INQUEST_SANITIZE} -fuse-ld=$<IF:$<CXX_COMPILER_ID:GNU>,gold,lld>)
elseif(INQUEST_QUICK)
    # A program drops the header's functions that it does not call, and so needs not their modules.
    add_compile_options(-w -ffunction-sections -fdata-sections)
    add_link_options(-fuse-ld=lld -Wl,--gc-sections,--as-needed)
    add_compile_definitions(_GLIBCXX_ASSERTIONS)
else()
    include(CheckCXXCompilerFlag)
    # The same flags for archives and programs, so that they share one precompiled header.
    set(is_loaded $<STREQUAL:$<TARGET_PROPERTY:TYPE>,MODULE_LIBRARY>)
    add_compile_options($<$<NOT:${is_loaded}>:-fPIE>)
    add_link_options($<$<NOT:${is_loaded}>:-pie>)
    # A module is one object, and a program keeps only the functions that it calls.
    add_compile_options(-ffunction-sections -fdata-sections)
    add_link_options(-Wl,--gc-sections)
    add_compile_definitions(_GLIBCXX_ASSERTIONS)
    if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
        add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
    endif()
    # Not every processor has all of them.
    foreach(flag -fstack-protector-strong -fstack-clash-protection -fcf-protection
                 -mbranch-protection=standard)
        string(MAKE_C_IDENTIFIER "INQUEST_HAS${flag}" has_flag)
        check_cxx_compiler_flag(${flag} ${has_flag})
        if(${has_flag})
            add_compile_options(${flag})
        endif()
    endforeach()
    add_link_options(-Wl,-z,relro -Wl,-z,now -Wl,-z,noexecstack)
endif()

add_compile_definitions(INQUEST_VERSION="${PROJECT_VERSION}")
# Unity files name their sources by absolute paths, which must reach neither the programs nor the
# compile cache.
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)

# ---- Libraries of others -----------------------------------------------------------------------

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(CLI11 REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(NETLINK REQUIRED IMPORTED_TARGET libnl-3.0 libnl-route-3.0)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(KNET REQUIRED IMPORTED_TARGET libknet)
pkg_check_modules(PUGIXML REQUIRED IMPORTED_TARGET pugixml)
pkg_check_modules(LIBVIRT REQUIRED IMPORTED_TARGET libvirt libvirt-qemu)
# Without these everything else is built and runs, and says so where somebody asks for RDMA.
pkg_check_modules(VERBS IMPORTED_TARGET libibverbs librdmacm)

# libvirt's hook runs before every start of every domain, and loading a library takes as long as all
# that it does (vmguard/hook): where pugixml comes as an archive, that is linked.
add_library(pugixml INTERFACE)
find_library(PUGIXML_ARCHIVE libpugixml.a HINTS ${PUGIXML_LIBDIR})
if(PUGIXML_ARCHIVE)
    target_include_directories(pugixml SYSTEM INTERFACE ${PUGIXML_INCLUDE_DIRS})
    target_link_libraries(pugixml INTERFACE ${PUGIXML_ARCHIVE})
else()
    target_link_libraries(pugixml INTERFACE PkgConfig::PUGIXML)
endif()

# Asio's functions are compiled once, here, and not again in each file that uses them.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/asio.cpp CONTENT "#include <boost/asio/impl/src.hpp>\n")
add_library(asio STATIC ${CMAKE_BINARY_DIR}/asio.cpp)
target_compile_definitions(asio PUBLIC BOOST_ASIO_SEPARATE_COMPILATION)
target_link_libraries(asio PUBLIC Boost::headers Threads::Threads)

# ---- Modules -----------------------------------------------------------------------------------

# inquest_headers(NAME HEADER...): precompiles these and the commonest headers.
function(inquest_headers name)
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/empty.cpp CONTENT "")
    add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cpp)
    target_precompile_headers(${name} PRIVATE
        <algorithm> <array> <chrono> <deque> <filesystem> <fstream> <functional> <map> <memory>
        <mutex> <optional> <set> <span> <string> <thread> <variant> <vector>
        <fmt/format.h> <nlohmann/json.hpp> <tl/expected.hpp> ${ARGN})
endfunction()
add_compile_definitions($<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>)
add_compile_options($<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
if(NOT INQUEST_UNITY OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)
endif()
inquest_headers(standard_headers)
inquest_headers(asio_headers <boost/asio/io_context.hpp> <boost/asio/post.hpp>
                <boost/asio/posix/stream_descriptor.hpp> <boost/asio/steady_timer.hpp>)
target_link_libraries(asio_headers PRIVATE asio)

# For code that reads options and files or writes text, where no deadline waits for it.
set(INQUEST_COLD $<$<NOT:$<CONFIG:Debug>>:-Og>)
# For code that runs often, but not for each heartbeat, and takes little of the simulator's time.
set(INQUEST_WARM $<$<NOT:$<CONFIG:Debug>>:-O1>)
if(INQUEST_SANITIZE MATCHES address AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # The same checks, as calls.
    set(INQUEST_COLD --param=asan-instrumentation-with-call-threshold=0)
endif()

# Gives `target` (and whoever links it) the sight of `folder`, a path from the root, and of no
# other folder. A further argument that is true hides the folders below it.
function(inquest_view target folder scope)
    set(view ${CMAKE_BINARY_DIR}/view/${target})
    cmake_path(GET folder PARENT_PATH parent)
    file(MAKE_DIRECTORY ${view}/${parent})
    set(shown ${folder})
    if(ARGN)
        if(IS_SYMLINK ${view}/${folder})
            file(REMOVE ${view}/${folder})
        endif()
        file(MAKE_DIRECTORY ${view}/${folder})
        file(GLOB shown CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}
             ${CMAKE_SOURCE_DIR}/${folder}/*.hpp)
    endif()
    foreach(one ${shown})
        file(CREATE_LINK ${CMAKE_SOURCE_DIR}/${one} ${view}/${one} SYMBOLIC)
    endforeach()
    target_include_directories(${target} ${scope} ${view})
endfunction()

# Compiles these sources of `target` as one file, so that they parse their headers once.
function(inquest_unity target group)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ${INQUEST_UNITY} UNITY_BUILD_MODE GROUP)
    set_source_files_properties(${ARGN} PROPERTIES UNITY_GROUP ${group})
    # g++ takes an included source for a header.
    target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endfunction()

# inquest_link_first(PROGRAM MODULE...): the linker keeps the first copy of each template function.
# This makes it keep the copies of these modules, not the slower ones of a COLD module.
function(inquest_link_first program)
    foreach(module ${ARGN})
        target_sources(${program} PRIVATE $<TARGET_OBJECTS:${module}>)
    endforeach()
endfunction()

# inquest_module(NAME [COLD|WARM] [FLAT] [USES MODULE...] [LIBS LIBRARY...] [EXCEPT FILE...]
#                [PROGRAM NAME])
#
# The module of the current folder: a static library of the folder's .cpp files (but those of
# EXCEPT), or only its headers where there are none. USES names the modules that it may include.
# LIBS are libraries of others; those who use the module do not see their headers. With PROGRAM the
# folder's main.cpp becomes an executable of that name, linked to the module. A WARM module is
# optimised less, and a COLD one least. The users of a FLAT module do not see its subfolders.
function(inquest_module name)
    cmake_parse_arguments(PARSE_ARGV 1 module "COLD;WARM;FLAT" "PROGRAM" "USES;LIBS;EXCEPT")
    cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${CMAKE_SOURCE_DIR}
               OUTPUT_VARIABLE folder)
    file(GLOB sources CONFIGURE_DEPENDS *.cpp)
    list(FILTER sources EXCLUDE REGEX "/main\\.cpp$")
    list(TRANSFORM module_EXCEPT PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
    list(REMOVE_ITEM sources ${module_EXCEPT})
    if(sources)
        add_library(${name} STATIC ${sources})
        inquest_unity(${name} module ${sources})
        if(asio IN_LIST module_LIBS)
            target_precompile_headers(${name} REUSE_FROM asio_headers)
        else()
            target_precompile_headers(${name} REUSE_FROM standard_headers)
        endif()
        if(module_COLD OR (INQUEST_SANITIZE AND asio IN_LIST module_LIBS))
            target_compile_options(${name} PRIVATE ${INQUEST_COLD})
        elseif(module_WARM)
            target_compile_options(${name} PRIVATE ${INQUEST_WARM})
        endif()
        inquest_view(${name} ${folder} PUBLIC ${module_FLAT})
        target_link_libraries(${name} PUBLIC ${module_USES} PRIVATE ${module_LIBS})
    else()
        add_library(${name} INTERFACE)
        inquest_view(${name} ${folder} INTERFACE)
        target_link_libraries(${name} INTERFACE ${module_USES})
    endif()
    set_property(GLOBAL APPEND PROPERTY INQUEST_MODULES ${name})
    set_property(TARGET ${name} PROPERTY INQUEST_FOLDER ${folder})

    if(module_PROGRAM AND EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp)
        add_executable(${module_PROGRAM} main.cpp)
        target_link_libraries(${module_PROGRAM} PRIVATE ${name} ${module_LIBS})
        target_precompile_headers(${module_PROGRAM} REUSE_FROM standard_headers)
        target_compile_options(${module_PROGRAM} PRIVATE ${INQUEST_COLD})  # it only reads options
    endif()
endfunction()

add_subdirectory(heartbeat/base)
add_subdirectory(vmguard/domain)
add_subdirectory(vmguard/storage)
add_subdirectory(heartbeat/core)
add_subdirectory(heartbeat/ledger)
add_subdirectory(heartbeat/placement)
add_subdirectory(heartbeat/wire)
add_subdirectory(heartbeat/api)
add_subdirectory(heartbeat/agreement)
add_subdirectory(heartbeat/fencing)
add_subdirectory(heartbeat/config)
add_subdirectory(heartbeat/vm_options)
add_subdirectory(heartbeat/paths)
add_subdirectory(heartbeat/bus)
add_subdirectory(heartbeat/store)
add_subdirectory(heartbeat/reboot_reason)
add_subdirectory(heartbeat/machine)
add_subdirectory(heartbeat/watchdog)
add_subdirectory(heartbeat/incidents)
add_subdirectory(heartbeat/health)
add_subdirectory(heartbeat/netconsole)
add_subdirectory(heartbeat/notify)
add_subdirectory(netmon)
add_subdirectory(rdma)
add_subdirectory(vmguard/ceph)
add_subdirectory(vmguard/evidence)
add_subdirectory(heartbeat/cli)
add_subdirectory(heartbeat/guests)
add_subdirectory(heartbeat/forecast)
add_subdirectory(heartbeat/daemon)
add_subdirectory(fence)
add_subdirectory(vmguard/rules)
add_subdirectory(vmguard)

include(GNUInstallDirs)
install(TARGETS inquest DESTINATION ${CMAKE_INSTALL_BINDIR})
install(TARGETS inquestd inquest-fenced inquest-guardd inquest-migration inquest-netconsole
        DESTINATION ${CMAKE_INSTALL_SBINDIR})
# Python finds the modules beside the target of a link.
set(ceph_scripts ${CMAKE_INSTALL_DATADIR}/inquest/ceph)
install(FILES fence/ceph/ceph_client.py fence/ceph/ceph_cut.py fence/ceph/ceph_reads.py
              fence/ceph/ceph_admin_socket.py fence/ceph/ceph_quorums.py fence/ceph/ceph_recovery.py
        DESTINATION ${ceph_scripts})
foreach(script fence_ceph inquest-ceph)
    install(PROGRAMS fence/ceph/${script} DESTINATION ${ceph_scripts})
    file(CREATE_LINK ../${ceph_scripts}/${script} ${CMAKE_BINARY_DIR}/${script} SYMBOLIC)
    install(FILES ${CMAKE_BINARY_DIR}/${script} DESTINATION ${CMAKE_INSTALL_SBINDIR})
endforeach()
if(INQUEST_WEB)
    pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)
    add_subdirectory(heartbeat/notify/daemon)
    add_subdirectory(dashboards/webd)
    install(TARGETS inquest-webd inquest-notifyd DESTINATION ${CMAKE_INSTALL_SBINDIR})
endif()
# libvirt runs every program of this folder; an administrator's own hook is another file.
# libvirt looks nowhere else, so the prefix does not apply. DESTDIR does.
install(PROGRAMS $<TARGET_FILE:inquest-hook> DESTINATION /etc/libvirt/hooks/qemu.d RENAME inquest)
install(PROGRAMS packaging/proxmox/inquest-notify-proxmox DESTINATION ${CMAKE_INSTALL_SBINDIR})
# The prefix does not apply to Proxmox VE's folder either.
install(DIRECTORY packaging/proxmox/templates/ DESTINATION /usr/share/pve-manager/templates/default)
install(FILES packaging/proxmox/inquest.html DESTINATION /usr/share/pve-manager/js)
install(FILES packaging/systemd/inquestd.service packaging/systemd/inquest-fenced.service
              packaging/systemd/inquest-guardd.service packaging/systemd/inquest-webd.service
              packaging/systemd/inquest-netconsole.service packaging/systemd/inquest-notifyd.service
              packaging/systemd/inquest-evacuate.service
              packaging/systemd/inquest-migration.service
        DESTINATION lib/systemd/system)
install(FILES packaging/systemd/system.conf.d/inquest.conf DESTINATION lib/systemd/system.conf.d)
install(FILES packaging/needrestart/inquest.conf DESTINATION /etc/needrestart/conf.d)
install(DIRECTORY dashboards/web DESTINATION ${CMAKE_INSTALL_DATADIR}/inquest
        PATTERN README.md EXCLUDE)
install(FILES packaging/nftables/spare-guests.nft DESTINATION ${CMAKE_INSTALL_DATADIR}/inquest)
install(FILES packaging/etc/node.toml packaging/etc/cluster.toml
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

if(INQUEST_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()
if(INQUEST_QUICK)
    include(packaging/dev/quick.cmake)
endif()
