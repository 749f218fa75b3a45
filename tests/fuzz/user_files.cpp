// The files of `setup --answers` and `vm apply`.
#include "heartbeat/cli/setup/steps/answers.hpp"
#include "heartbeat/cli/vm_file/format.hpp"
#include "heartbeat/vm_options/options.hpp"
#include "tests/fuzz/formats.hpp"

namespace inquest::fuzz {
namespace {

void check_answers(Input input) {
    const auto answers = cli::setup::parse_answers("answers.toml", input);
    if (!answers) return check_complaint(answers.error(), input);
    for (const auto& [key, answer] : *answers)
        INQUEST_ASSERT(key == "token" || !has_control(answer.text));
}

void check_vms(Input input) {
    const auto vms = cli::vm_file::parse(input);
    if (!vms) return check_complaints(vms.error(), input);
    const auto again = cli::vm_file::parse(with_crlf(render(*vms)));
    INQUEST_ASSERT(again &&
                   std::ranges::is_permutation(*again, *vms, [](const auto& a, const auto& b) {
                       return a.name == b.name && a.options == b.options;
                   }));
}

/// The value of each flag of `vm guard`.
void check_flag(Input input) {
    for (const vm_options::Option& option : vm_options::all_options()) {
        const auto values = option.parse(std::string(input));
        INQUEST_ASSERT(values || !values.error().what.empty());
    }
}

constexpr Format formats[]{
    {"answers", check_answers},
    {"vms", check_vms},
    {"flag", check_flag},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
