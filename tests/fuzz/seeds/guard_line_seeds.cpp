// Writes the first inputs of fuzz_guard_line: `guard_line_seeds FOLDER`. Run it again when the
// format changes.
#include "heartbeat/wire/local/guard_line.hpp"

#include <chrono>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <fstream>

namespace {

using namespace inquest;
using namespace inquest::wire;
using namespace std::chrono_literals;

bool write(const std::filesystem::path& file, const Bytes& bytes) {
    std::ofstream out(file, std::ios::binary);
    out.write(reinterpret_cast<const char*>(bytes.data()),
              static_cast<std::streamsize>(bytes.size()));
    return out.good();
}

bool write_all(const std::filesystem::path& folder) {
    const VmUuid web{std::byte{1}};
    const VmUuid mail{std::byte{2}};
    DesiredState duty{.member = MemberId(1), .node = "n1", .incarnation = Incarnation(7)};
    duty.lease = {{at(100s), 99s}, 5s};
    duty.vms = {{.uuid = web, .name = "web", .owner = "n1", .epoch = 4, .goal = VmGoal::run},
                {.uuid = mail, .name = "mail", .owner = "n2", .epoch = 2}};
    GuardStatus presence{.guests = RunningVms::some, .memory = {64'000}, .vcpus = 16};
    presence.vms = {{web, 4, VmState::paused, "no lease", "paused at an I/O error"}};
    presence.failures = {{1, web, 4, VmFailure::What::crashed, 1'790'000'000, "it ended"}};
    const VmLookupResult found{
        .name = "web", .problems = {"disk vda"}, .uuid = web, .definition_bytes = 0};
    return write(folder / "duty", encode(GuardOrder(duty))) &&
           write(folder / "piece",
                 encode(GuardOrder(DefinitionPiece{web, 9, {"192.0.2.7"}, 9, 0, "<domain/>"}))) &&
           write(folder / "wanted", encode(GuardOrder(VmLookupRequest{"web", 0}))) &&
           write(folder / "status", encode(GuardReport(presence))) &&
           write(folder / "piece_wanted", encode(GuardReport(DefinitionChunkRequest{web, 9, 0}))) &&
           write(folder / "found", encode(GuardReport(found)));
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 2) {
        std::fprintf(stderr, "usage: guard_line_seeds FOLDER\n");
        return 2;
    }
    if (!write_all(argv[1])) {
        std::fprintf(stderr,
                     "guard_line_seeds: %s: cannot write there: give a folder that exists\n",
                     argv[1]);
        return 1;
    }
    return 0;
}
