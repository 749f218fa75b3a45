# Each .cpp here is one libFuzzer target, fuzz_NAME. Its first inputs are the files of corpus/NAME;
# a program of seeds/ writes those that nobody would type.
function(fuzz_program name source)
    add_executable(${name} ${source})
    inquest_view(${name} tests/fuzz PRIVATE)
    target_link_libraries(${name} PRIVATE inquest_wire inquest_config inquest_netconsole
                          PkgConfig::SODIUM fmt::fmt)
endfunction()

file(GLOB sources CONFIGURE_DEPENDS *.cpp)
foreach(source ${sources})
    cmake_path(GET source STEM stem)
    fuzz_program(fuzz_${stem} ${source})
    target_link_options(fuzz_${stem} PRIVATE -fsanitize=fuzzer)
    list(APPEND targets fuzz_${stem})
endforeach()
target_link_libraries(fuzz_cluster PRIVATE inquest_agreement)
target_link_libraries(fuzz_ha_files PRIVATE inquest_cli_import_plan)
target_link_libraries(fuzz_pacemaker PRIVATE inquest_cli_import_pacemaker)

# fuzz_sources(NAME FOLDER STEM...): compiles these sources into fuzz_NAME, all as one file. To link
# their modules would build most of the tree under the sanitizers.
function(fuzz_sources name folder)
    list(TRANSFORM ARGN REPLACE ".+" "${PROJECT_SOURCE_DIR}/${folder}/\\0.cpp")
    target_sources(fuzz_${name} PRIVATE ${ARGN})
    target_include_directories(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR})
    set_target_properties(fuzz_${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
endfunction()

# Two targets share it, and JSON is slow to compile.
add_library(reply_reader STATIC ${PROJECT_SOURCE_DIR}/heartbeat/cli/text/reply.cpp)
target_include_directories(reply_reader PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(reply_reader PRIVATE inquest_base)

fuzz_sources(config heartbeat cli/arguments/placed_address cli/text/moment base/wall/wall)

fuzz_sources(events heartbeat notify/target base/wall/wall)
fuzz_sources(events heartbeat/incidents history_exchange old_sentences vm_history)
fuzz_sources(events heartbeat/incidents downtime event faults headline incident past silence
             timeline vm_availability)

fuzz_sources(fence_agent fence agent_call agent_metadata ipmi_call output_keep secrets_file)
fuzz_sources(fence_agent heartbeat cli/text/redaction)
target_link_libraries(fuzz_fence_agent PRIVATE pugixml)

fuzz_sources(host heartbeat/cli/text lldp subnet_managers)
fuzz_sources(host heartbeat reboot_reason/power_records)
fuzz_sources(host netmon link_message)
fuzz_sources(host vmguard/storage block_device identify nfs_locks pool_volume shared_file)
fuzz_sources(host vmguard/writes image_locks lent_locks open_disks smb_handles unsent_data)
target_link_libraries(fuzz_host PRIVATE reply_reader inquest_domain PkgConfig::NETLINK)

fuzz_sources(http dashboards/webd address host_check login_headers route)
target_link_libraries(fuzz_http PRIVATE Boost::headers)

fuzz_sources(libvirt vmguard hook_request rules/vm_record)
fuzz_sources(libvirt vmguard/libvirt/xml comparing consoles guest_links host_paths marking media
             migration needs qemu_conf start_failure)
target_link_libraries(fuzz_libvirt PRIVATE inquest_domain)

fuzz_sources(packets heartbeat bus/message paths/frames)
fuzz_sources(packets rdma black_box hello parts)
fuzz_sources(packets vmguard life_packets)

fuzz_sources(proxmox vmguard/proxmox qmp_message)
target_link_libraries(fuzz_proxmox PRIVATE inquest_proxmox_config)

fuzz_sources(readers heartbeat/cli commands/bmc_port commands/host_checks commands/proxmox_host
             commands/watchdog_checks setup/steps/hardware)
fuzz_sources(readers heartbeat/reboot_reason boot_id evidence power_records run_record)
fuzz_sources(readers heartbeat base/wall/wall health/code)
fuzz_sources(readers vmguard/ceph/rules own_client)
fuzz_sources(readers netmon hca port_readings)
fuzz_sources(readers vmguard migration/tls_files storage/block_device storage/host_memory
             volume_groups writes/image_locks writes/open_disks)
fuzz_sources(readers vmguard/proxmox container container_exits container_mounts)
target_link_libraries(fuzz_readers PRIVATE reply_reader inquest_proxmox_config)
# These sources also run tools and talk to daemons. The linker drops those functions, so their
# dependencies need not be built.
target_compile_options(fuzz_readers PRIVATE -ffunction-sections -fdata-sections)
target_link_options(fuzz_readers PRIVATE LINKER:--gc-sections,-z,start-stop-gc)

fuzz_sources(replies dashboards/webd login_answer)
fuzz_sources(replies heartbeat notify/daemon/server_words)
fuzz_sources(replies heartbeat/api fields findings json_reader json_writer paths status vms)

fuzz_sources(state_files heartbeat daemon/host/boot_file daemon/membership/start_files machine/marks
             reboot_reason/run_record store/rows store/write_ahead watchdog/drivers
             watchdog/measurement)
fuzz_sources(state_files vmguard/ceph client_record)
fuzz_sources(state_files vmguard/rules definition_text vm_record)
target_link_libraries(fuzz_state_files PRIVATE inquest_domain)

fuzz_sources(timeline tests/sim/story event_reader fence_levels header_lines margin name_reader
             names quantity question_reader role_reader scenario_reader timeline_line timeline_text
             topology_reader verbs)
fuzz_sources(timeline tests/sim/world vms_startup)
fuzz_sources(timeline vmguard/proxmox/config startup)

fuzz_sources(user_files heartbeat/cli setup/steps/answers vm_file/format
             vm_file/keys)
target_link_libraries(fuzz_user_files PRIVATE reply_reader inquest_vm_options)

file(GLOB sources CONFIGURE_DEPENDS seeds/*.cpp)
foreach(source ${sources})
    cmake_path(GET source STEM stem)
    fuzz_program(${stem} ${source})
    list(APPEND writers ${stem})
endforeach()
target_link_libraries(cluster_seeds PRIVATE inquest_agreement)
add_custom_target(fuzzers DEPENDS ${targets})
add_custom_target(seed_writers DEPENDS ${writers})
