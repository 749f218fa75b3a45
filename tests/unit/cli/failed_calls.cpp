// A call to the host that fails does not read as "none" or "fine".
#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/files/whole_file.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/commands/proxmox_host.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <unistd.h>

namespace inquest::cli::failed_calls_test {
namespace {

namespace fs = std::filesystem;

service::ProgramOutput output_of(const char* script) {
    return service::output_of({"sh", "-c", script}, std::chrono::minutes(1));
}

}  // namespace

TEST_CASE("failed calls: a pvesm that fails is a warning") {
    CHECK(storage_warning(output_of("echo san lvm active 1")) == "");
    CHECK(storage_warning(output_of("echo san lvm active 1; exec >&-; sleep 0.05")) == "");
    CHECK(storage_warning(output_of("echo san lvm inactive 1")) == "inactive here: san");
    CHECK(storage_warning(output_of("exit 2")).starts_with("pvesm has failed"));
    CHECK(storage_warning(service::output_of({"/nonexistent"}, std::chrono::minutes(1)))
              .starts_with("pvesm has failed"));
}

TEST_CASE("failed calls: a lock that cannot be read does not say that no daemon runs") {
    std::string run = fs::temp_directory_path() / "inquest-lock-XXXXXX";
    REQUIRE(::mkdtemp(run.data()) != nullptr);
    const Folders folders{.run = run};
    const fs::path file = folders.run / "inquestd.lock";
    CHECK(daemon_pid(folders) == 0);
    Descriptor held;
    SUBCASE("it cannot be opened") { fs::create_symlink(file, file); }
    SUBCASE("it is held, and empty") {
        held = Descriptor(::open(file.c_str(), O_RDWR | O_CREAT, 0600));
        REQUIRE(::flock(held.get(), LOCK_EX) == 0);
    }
    CHECK(daemon_pid(folders) == unknown_pid);
    Waiting waiting("1s");
    CHECK_FALSE(stop_daemon(folders, waiting).has_value());
    fs::remove_all(run);
}

TEST_CASE("failed calls: a folder that is not synced is an error, unless it needs no sync") {
    CHECK_FALSE(files::sync_folder_of("/nonexistent/file").has_value());
    CHECK(files::sync_folder_of("/proc/file").has_value());
}

}  // namespace inquest::cli::failed_calls_test
