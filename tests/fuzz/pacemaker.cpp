// The CIB and corosync.conf. They give one error with a remedy, or settings that Inquest reads.
#include "heartbeat/cli/import/pacemaker/conversion.hpp"
#include "heartbeat/config/reader.hpp"
#include "tests/fuzz/formats.hpp"

namespace inquest::fuzz {
namespace {

void import_files(Input cib, Input corosync) {
    const auto result = cli::importing::pacemaker::convert(
        {.cib = {"cib.xml", std::string(cib)},
         .corosync = {"corosync.conf", std::string(corosync)},
         .domain_xml =
             [](const std::string& file) {
                 return "<domain><name>" + file.substr(file.rfind('/') + 1) + "</name></domain>";
             },
         .address_of =
             [](const std::string& name) { return name.starts_with("n2") ? "192.0.2.2" : ""; }});
    if (!result)
        return check_complaint(result.error(), result.error().file == "cib.xml" ? cib : corosync);
    const auto read = config::read_cluster_alone(result->cluster_toml);
    INQUEST_ASSERT(read && read->cluster.members.size() == result->cluster.members.size());
}

void check_corosync(Input input) {
    import_files("<configuration><nodes><node id='2' uname='n2'/></nodes></configuration>", input);
}

/// The CIB, a form feed, corosync.conf.
void check_cib(Input input) {
    const auto [cib, corosync] = split(input, '\f');
    import_files(cib, corosync);
}

constexpr Format formats[]{
    {"corosync", check_corosync},
    {"cib", check_cib},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
