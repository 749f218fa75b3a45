// /sys/class/infiniband as Linux 6.1 and 6.12 fill it for Mellanox cards. The named functions are
// below drivers/infiniband: in core/sysfs.c unless another file is given. Tables are cut to four
// entries.
#pragma once

#include "netmon/hca.hpp"
#include "tests/unit/reboot_reason/files.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <initializer_list>
#include <string>
#include <vector>

namespace inquest::netmon {

class RdmaSysfs {
 public:
    using Path = std::filesystem::path;

    /// A ConnectX-3 is one device with two ports. hw/mlx4/main.c: ib_link_query_port.
    void add_mlx4_infiniband(int number, Guid guid) const {
        const Path port = fmt::format("mlx4_0/ports/{}", number);
        add_infiniband(port, guid, "56 Gb/sec (4X FDR)");
        add_mlx4_counters(port);
    }

    /// hw/mlx4/main.c: eth_link_query_port calls 40 GbE "4X QDR". A ConnectX-3 has only RoCE v1.
    void add_mlx4_roce(int number, const std::string& interface) const {
        const Path port = fmt::format("mlx4_0/ports/{}", number);
        add_roce(port, interface, "40 Gb/sec (4X QDR)", {"IB/RoCE v1"});
        add_mlx4_counters(port);
    }

    /// Each port of a later card is a device. hw/mlx5/main.c: mlx5_query_hca_port.
    void add_mlx5_infiniband(Guid guid) const {
        add_infiniband("mlx5_0/ports/1", guid, "100 Gb/sec (4X EDR)");
        add_mlx5_counters("mlx5_0/ports/1");
    }

    /// hw/mlx5/main.c: mlx5_query_port_roce calls 25 GbE "1X EDR".
    void add_mlx5_roce(const std::string& interface) const {
        add_roce("mlx5_0/ports/1", interface, "25 Gb/sec (1X EDR)", {"IB/RoCE v1", "RoCE v2"});
        add_mlx5_counters("mlx5_0/ports/1");
    }

    void write(const Path& file, const std::string& line) const {
        folder_.write(file, line + "\n");
    }

    /// Such a file opens, and reading it fails with EINVAL. A folder does the same, with EISDIR.
    void make_unreadable(const Path& file) const {
        std::filesystem::remove(folder_.path() / file);
        std::filesystem::create_directories(folder_.path() / file);
    }

    std::vector<HcaPort> ports() const { return hca_ports(folder_.path()); }

 private:
    static constexpr int table_length = 4;

    void add_port(const Path& port, const char* layer, const char* rate, const char* lid) const {
        write(port / "link_layer", layer);        // link_layer_show
        write(port / "state", "4: ACTIVE");       // state_show
        write(port / "phys_state", "5: LinkUp");  // phys_state_show
        write(port / "rate", rate);               // rate_show
        write(port / "lid", lid);                 // lid_show
        write(port / "pkeys/0", "0xffff");        // show_port_pkey
        // show_pma_counter
        add_zeros(
            port / "counters",
            {"symbol_error", "link_error_recovery", "link_downed", "port_rcv_errors",
             "port_rcv_remote_physical_errors", "port_rcv_switch_relay_errors",
             "port_xmit_discards", "port_xmit_constraint_errors", "port_rcv_constraint_errors",
             "local_link_integrity_errors", "excessive_buffer_overrun_errors", "VL15_dropped"});
        write(port / "counters/port_rcv_packets", "81234");
    }

    /// show_port_gid, show_port_gid_attr_gid_type and print_ndev. An empty argument is unreadable.
    void add_gid(const Path& port, int index, const std::string& gid, const std::string& type,
                 const std::string& interface) const {
        const std::string entry = std::to_string(index);
        const auto add = [&](const Path& file, const std::string& line) {
            if (line.empty()) return make_unreadable(file);
            write(file, line);
        };
        add(port / "gids" / entry, gid);
        add(port / "gid_attrs/types" / entry, type);
        add(port / "gid_attrs/ndevs" / entry, interface);
    }

    /// core/cache.c: config_non_roce_gid_cache gives no entry an interface. __mlx4_ib_query_gid
    /// puts the subnet prefix before each GUID, also before the zeros of an unused entry. On mlx5
    /// the firmware supplies the whole entry.
    void add_infiniband(const Path& port, Guid guid, const char* rate) const {
        add_port(port, "InfiniBand", rate, "0x2a");
        for (int i = 0; i < table_length; ++i) {
            const std::string hex = fmt::format("{:016x}", i == 0 ? guid.value : 0);
            add_gid(port, i,
                    fmt::format("fe80:0000:0000:0000:{}:{}:{}:{}", hex.substr(0, 4),
                                hex.substr(4, 4), hex.substr(8, 4), hex.substr(12)),
                    "IB/RoCE v1", "");
            if (i > 0) write(port / "pkeys" / std::to_string(i), "0x0000");
        }
    }

    /// core/cache.c: ib_cache_gid_set_default_gid makes one GID of each type from the MAC address,
    /// here 02:00:00:00:00:01. An unused entry reads as zeros, and its attributes fail
    /// (_show_port_gid_attr).
    void add_roce(const Path& port, const std::string& interface, const char* rate,
                  std::initializer_list<const char*> types) const {
        add_port(port, "Ethernet", rate, "0x0");
        int index = 0;
        for (const char* type : types)
            add_gid(port, index++, "fe80:0000:0000:0000:0000:00ff:fe00:0001", type, interface);
        while (index < table_length)
            add_gid(port, index++, "0000:0000:0000:0000:0000:0000:0000:0000", "", "");
    }

    /// hw/mlx4/main.c: some of diag_basic and diag_ext. A port has them only if the firmware
    /// counts by port (mlx4_ib_alloc_diag_counters).
    void add_mlx4_counters(const Path& port) const {
        add_zeros(port / "hw_counters", {"sq_num_wrfe", "sq_num_tree", "sq_num_rnr", "rq_num_oos",
                                         "sq_num_oos", "rq_num_dup", "sq_num_to"});
    }

    /// hw/mlx5/counters.c: out_of_seq_q_cnts and retrans_q_cnts.
    void add_mlx5_counters(const Path& port) const {
        add_zeros(port / "hw_counters",
                  {"out_of_sequence", "duplicate_request", "rnr_nak_retry_err", "packet_seq_err",
                   "implied_nak_seq_err", "local_ack_timeout_err"});
    }

    void add_zeros(const Path& folder, std::initializer_list<const char*> names) const {
        for (const char* name : names) write(folder / name, "0");
    }

    reboot_reason::Folder folder_;
};

}  // namespace inquest::netmon
