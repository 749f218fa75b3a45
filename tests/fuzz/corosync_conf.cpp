// Any bytes as corosync.conf. They give one error with a remedy, or settings that Inquest reads.
#include "heartbeat/base/assert.hpp"
#include "heartbeat/cli/import/pacemaker/conversion.hpp"
#include "heartbeat/config/reader.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const auto result = inquest::cli::importing::pacemaker::convert(
        {.cib = {"cib.xml",
                 "<configuration><nodes><node id='2' uname='n2'/></nodes></configuration>"},
         .corosync = {"corosync.conf", {reinterpret_cast<const char*>(data), size}},
         .domain_xml = [](const std::string&) { return ""; },
         .address_of =
             [](const std::string& name) { return name.starts_with("n2") ? "192.0.2.2" : ""; }});
    if (!result) {
        INQUEST_ASSERT(result.error().file == "corosync.conf" && !result.error().remedy.empty());
        return 0;
    }
    const auto read = inquest::config::read_cluster_alone(result->cluster_toml);
    INQUEST_ASSERT(read && read->cluster.members.size() == result->cluster.members.size());
    return 0;
}
