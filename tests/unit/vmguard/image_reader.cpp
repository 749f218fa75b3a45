// Several checks of RBD watches share the lasting reader.
#include "vmguard/image_reader.hpp"

#include "tests/unit/vmguard/tree.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::image_reader_test {
namespace {

TEST_CASE("image reader: a confirmation that hangs holds up no other") {
    const storage::Tree tree;
    tree.put("reader", R"(#!/bin/sh
exec sed -u '/hung/d; s/^{/{"state":"ready",/')");
    std::filesystem::permissions(tree.root / "reader", std::filesystem::perms::owner_all);
    boost::asio::io_context io;
    const auto reader = std::make_shared<ImageReader>(io, tree.root / "reader");
    std::map<std::string, std::vector<bool>> answers;
    const auto ask = [&](const std::string& name) {
        domain::RbdImage image;
        image.name = name;
        reader->confirm_watches({image}, [&, name](bool yes) { answers[name].push_back(yes); });
    };
    ask("vms/hung");
    // A busy machine may miss the second in which the answer counts.
    for (int tries = 0; tries < 30 && answers["vms/web"] != std::vector{true}; ++tries) {
        answers["vms/web"].clear();
        ask("vms/web");
        while (answers["vms/web"].empty() || answers["vms/hung"].empty()) REQUIRE(io.run_one() > 0);
    }
    CHECK(answers["vms/web"] == std::vector{true});
    CHECK(answers["vms/hung"] == std::vector{false});
}

}  // namespace
}  // namespace inquest::vmguard::image_reader_test
