#include "tests/sim/world/image_questions.hpp"

#include "tests/sim/world/founding.hpp"
#include "vmguard/ceph/rules/image_faults.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {
namespace {

constexpr Duration ceph_answer_time = std::chrono::milliseconds(250);

ceph::ImageState image_state(const Hypervisor& hypervisor, const VmUuid& vm,
                             const std::string& image, Moment now) {
    using Is = ceph::ImageState::Is;
    ceph::ImageState state{.image = {.name = image}, .is = Is::ready};
    if (hypervisor.storage_fails(ceph_storage, now)) state.is = Is::unknown;
    if (!hypervisor.reaches(image)) state.is = Is::blocked;
    if (hypervisor.storage().holds_reads(ceph_storage, now)) state.is = Is::silent;
    if (state.is != Is::ready) return state;
    for (const ImageWatch& watch : hypervisor.ceph().watches) {
        if (watch.vm != vm) continue;
        auto& watchers = watch.place == hypervisor.ceph().self ? state.here : state.elsewhere;
        watchers.push_back(address_of(watch.place, PathId(0)));
    }
    state.is_open_here = !state.here.empty();
    return state;
}

}  // namespace

void ImageQuestions::Question::add_images(const VmUuid& owner, std::string_view definition) {
    std::ranges::copy_if(images_of(definition), std::back_inserter(images), is_on_ceph);
    owners.resize(images.size(), owner);
}

ImageQuestions::Question& ImageQuestions::ask(Kind kind, const VmUuid& vm, Moment now) {
    return questions_.emplace_back(Question{kind, now, now + ceph_answer_time, vm});
}

void ImageQuestions::begin(const vmguard::Tasks& tasks, Moment now) {
    for (const vmguard::Tasks::Probe& probe : tasks.probes)
        ask(Kind::veto, probe.uuid, now).add_images(probe.uuid, probe.definition);
    for (const auto& [vm, definition] : tasks.image_checks)
        ask(Kind::shut_out, vm, now).add_images(vm, definition);
}

void ImageQuestions::examine(const vmguard::Reconciler& reconciler, Moment now) {
    if (now < examines_at_) return;
    const auto vms = reconciler.to_examine();
    if (!vms || (vms->empty() && faults_.empty())) return;
    examines_at_ = end_of_time;
    Question& question = ask(Kind::examination, {}, now);
    for (const vmguard::Examined& vm : *vms) question.add_images(vm.uuid, vm.definition);
}

bool ImageQuestions::work(const Hypervisor& hypervisor, vmguard::Reconciler& reconciler, Moment now,
                          const Clocks& here) {
    for (Question& question : questions_) {
        if (now < question.due) continue;
        const Moment deadline = question.asked + ceph::answer_timeout;
        if (now < std::min(hypervisor.storage().reads_at(question.images), deadline))
            question.due = now + ceph_answer_time;
        else
            answer(question, hypervisor, reconciler, now, here);
    }
    return std::erase_if(questions_, [&](const Question& one) { return one.due <= now; }) > 0;
}

void ImageQuestions::answer(const Question& question, const Hypervisor& hypervisor,
                            vmguard::Reconciler& reconciler, Moment now, const Clocks& here) {
    using vmguard::Blocklisted;
    std::vector<ceph::ImageState> states;
    states.reserve(question.images.size());
    for (std::size_t i = 0; i < question.images.size(); ++i)
        states.push_back(image_state(hypervisor, question.owners[i], question.images[i], now));
    if (question.kind == Kind::veto) {
        const auto veto = ceph::veto_of(states);
        if (ceph::is_veto_local(states) && ceph::add_silence(faults_, question.vm)) {
            reconciler.repeat_preflight();
            if (examines_at_ != end_of_time) examines_at_ = now;
        }
        reconciler.probed(question.vm,
                          veto ? std::optional(vmguard::SignOfLife{
                                     .text = *veto, .is_local = ceph::is_veto_local(states)})
                               : std::nullopt,
                          here);
    } else if (question.kind == Kind::shut_out) {
        const Blocklisted found = ceph::is_shut_out(states) ? Blocklisted::yes : Blocklisted::no;
        reconciler.checked_images(question.vm,
                                  ceph::are_ready(states) ? found : Blocklisted::unknown, here);
    } else {
        const std::vector<wire::VmFault> found = ceph::image_faults(states, question.owners);
        reconciler.examined_images(found);
        examines_at_ = now + ceph::examination_pause(found);
        if (std::exchange(faults_, found) != found) reconciler.repeat_preflight();
    }
}

Moment ImageQuestions::due() const {
    if (questions_.empty()) return end_of_time;
    return std::ranges::min_element(questions_, {}, &Question::due)->due;
}

}  // namespace inquest::sim
