// What is said of a host's clock and processors.
#include "heartbeat/cli/commands/host_checks.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::cli::host_checks_test {
namespace {

std::string told(const HostSigns& signs) {
    std::string text;
    for (const api::Check& check : host_checks(signs))
        text += std::string(word(check.state)) + " " + check.name + ": " + check.what + "\n";
    return text;
}

}  // namespace

TEST_CASE("host: its clock and its pressure, as far as the kernel measures it") {
    struct Row {
        HostSigns signs;
        const char* expect;
    };
    const Row rows[] = {
        {{true, "", ""}, "ok clock: synchronized by a time service\n"},
        {{false, "nonsense", "avg60=x"}, "warning clock: not synchronized by a time service\n"},
        {{true, "some avg10=0.00 avg60=12.40 avg300=1.73 total=1\nfull avg10=0.00 avg60=90.00",
          "full avg10=0.00 avg60=0.10 avg300=0.00 total=9"},
         "ok clock: synchronized by a time service\n"
         "ok processors: CPU pressure was 12 % in the last minute\n"},
        {{true, "some avg10=0.00 avg60=77.11 avg300=1.73 total=1",
          "full avg10=0.00 avg60=31.00 avg300=0.00 total=9"},
         "ok clock: synchronized by a time service\n"
         "warning processors: CPU pressure was 77 % in the last minute\n"
         "warning interrupts: IRQ pressure was 31 % in the last minute\n"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.expect);
        CHECK(told(row.signs) == row.expect);
    }
}

}  // namespace inquest::cli::host_checks_test
