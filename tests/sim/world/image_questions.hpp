// A guard's questions to Ceph: the veto before a start, the check of a paused guest, and the
// examination of all images. This is vmguard/guard_probes.cpp in the world.
#pragma once

#include "tests/sim/world/hypervisor.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <cstdint>
#include <vector>

namespace inquest::sim {

class ImageQuestions {
 public:
    void begin(const vmguard::Tasks& tasks, Moment now);
    /// Begins the examination of all images if it is due.
    void examine(const vmguard::Reconciler& reconciler, Moment now);
    /// Hands the answers that have come to the reconciler. Returns whether there was one.
    bool work(const Hypervisor& hypervisor, vmguard::Reconciler& reconciler, Moment now,
              const Clocks& here);
    Moment due() const;
    const std::vector<wire::VmFault>& faults() const { return faults_; }

 private:
    enum class Kind : std::uint8_t { veto, shut_out, examination };
    struct Question {
        Kind kind = Kind::veto;
        Moment asked{};
        Moment due{};
        VmUuid vm{};  ///< unused in an examination
        Images images{};
        std::vector<VmUuid> owners{};  ///< of each image

        void add_images(const VmUuid& owner, std::string_view definition);
    };

    Question& ask(Kind kind, const VmUuid& vm, Moment now);
    void answer(const Question& question, const Hypervisor& hypervisor,
                vmguard::Reconciler& reconciler, Moment now, const Clocks& here);

    std::vector<Question> questions_;
    std::vector<wire::VmFault> faults_;
    Moment examines_at_{};
};

}  // namespace inquest::sim
