// A task is listed once, also if its node dies. An exception stands for that death.
#include "vmguard/proxmox/config/once_mark.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <stdexcept>
#include <string>

namespace inquest::proxmox::once_test {
namespace {

namespace fs = std::filesystem;

void age_marks(const fs::path& folder) {
    for (const auto& file : fs::directory_iterator(folder))
        fs::last_write_time(file, file.last_write_time() - once_claim_lasts);
}

TEST_CASE("proxmox: another node takes over the claim of a dead one") {
    std::string folder = fs::temp_directory_path() / "inquest-once-XXXXXX";
    REQUIRE(::mkdtemp(folder.data()) != nullptr);
    const fs::path mark = fs::path(folder) / "tasks/fence-n1";
    int listed = 0;
    const auto lists = [&] { return ++listed > 0; };
    const auto dies = []() -> bool { throw std::runtime_error("power cut"); };

    for (int deaths = 0; deaths < 2; ++deaths) {
        CHECK_THROWS(do_once(mark, dies));
        CHECK(do_once(mark, lists) == Once::claimed);
        age_marks(mark.parent_path());
    }
    CHECK(do_once(mark, [] { return false; }) == Once::failed);
    CHECK(do_once(mark, lists) == Once::done);
    age_marks(mark.parent_path());
    CHECK(do_once(mark, lists) == Once::done);
    CHECK(listed == 1);
    fs::remove_all(folder);
}

}  // namespace
}  // namespace inquest::proxmox::once_test
