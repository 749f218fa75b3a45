#include "heartbeat/base/options/options.hpp"
#include "tests/redundancy/table.hpp"

#include <cstdio>

int main(int argc, char** argv) {
    inquest::sim::TableOptions options;
    inquest::options::Parser parser("Simulates each part of the network in each way to fail.");
    parser.add_option("--nodes", options.nodes, "3 or 4");
    parser.add_option("--seed", options.seed, "for all that is chance");
    parser.add_option("--only", options.only, "run the cells whose \"LAYOUT: PART: WAY\" has this");
    parser.add_flag("--libvirt", options.is_libvirt, "migrate as libvirt, not as Proxmox VE");
    parser.add_flag("--without-mending", options.is_without_mending,
                    "switch mend_bonds and detours off");
    parser.add_flag("--log", options.prints_log, "print the log of each run");
    if (const auto code = parser.parse(argc, argv)) return *code;
    if (options.nodes != 3 && options.nodes != 4) {
        std::fputs("inquest-redundancy: --nodes takes 3 or 4\n", stderr);
        return 2;
    }
    return inquest::sim::print_table(options) ? 0 : 1;
}
