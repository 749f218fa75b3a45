// What makes a program fit to be run as root.
#include "heartbeat/config/program_file.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fcntl.h>
#include <string>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::config::program_file_test {

TEST_CASE("program file: only what is there, runs, and is nobody else's to change") {
    char folder[] = "/tmp/inquest-unit-XXXXXX";
    REQUIRE(::mkdtemp(folder) != nullptr);
    const std::string file = std::string(folder) + "/page";
    CHECK(program_fault(file)->missing);
    CHECK(program_fault(folder)->what == "it is not a program");
    ::close(::open(file.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0700));
    struct Row {
        mode_t mode;
        std::string fault;
    };
    const Row rows[] = {
        {0755, ""},
        {0700, ""},
        {0775, "others may change it"},
        {0757, "others may change it"},
        {0644, "it cannot be executed"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.mode);
        REQUIRE(::chmod(file.c_str(), row.mode) == 0);
        const auto fault = program_fault(file);
        CHECK((fault ? fault->what : "") == row.fault);
        CHECK((!fault || !fault->remedy.empty()));
    }
    ::unlink(file.c_str());
    ::rmdir(folder);
}

}  // namespace inquest::config::program_file_test
