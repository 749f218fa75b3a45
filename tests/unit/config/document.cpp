// TOML texts that are too deep, or were saved in another form.
#include "heartbeat/config/document.hpp"

#include "heartbeat/config/key_depth.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::config::document_test {
namespace {

std::string dotted(int parts, const std::string& part = "a") {
    std::string key = part;
    while (--parts > 0) key += "." + part;
    return key;
}

TEST_CASE("a deep key is refused with its line, wherever it stands") {
    for (const char* part : {"a", " 'a=' ", R"("#\",")"}) {
        CHECK(parse_document(dotted(key_parts_max, part) + " = 1.5").has_value());
        CHECK_FALSE(parse_document(dotted(key_parts_max + 1, part) + " = 1").has_value());
        const std::string key = dotted(30'000, part);
        for (const std::string& line :
             {key + " = 1", "[" + key + "]", "[[" + key + "]]",
              R"(t = {b = """x"""", c = '\', d = "", )" + key + " = 1}"}) {
            const auto document = parse_document("# it's\n" + line);
            REQUIRE_FALSE(document.has_value());
            CHECK(document.error().line == 2);
            CHECK(document.error().what == "a key may have at most 16 dotted parts");
        }
    }
}

TEST_CASE("dots in strings and comments do not count") {
    for (const char* quote : {"'", "\"", "'''", R"(""")"})
        CHECK(parse_document(std::string("a = ") + quote + dotted(99) + quote + " # " + dotted(99))
                  .has_value());
}

TEST_CASE("an invisible cause is named") {
    CHECK(parse_document("a\xC2\xA0= 1").error().what.starts_with("the line has a no-break"));
    CHECK(parse_document("a = 1\rb = 2").error().what.starts_with("the line ends with CR"));
    CHECK(parse_document("\xFF\xFE#").error().what.starts_with("the file is UTF-16"));
}

TEST_CASE("values nest up to their limit") {
    const std::string deepest =
        std::string(nested_values_max, '[') + std::string(nested_values_max, ']');
    CHECK(parse_document("a = " + deepest).has_value());
    CHECK_FALSE(parse_document("a = [" + deepest + "]").has_value());
}

}  // namespace
}  // namespace inquest::config::document_test
