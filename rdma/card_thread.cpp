#include "rdma/card_thread.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/threads/apart.hpp"
#include "rdma/card.hpp"

#include <utility>

namespace inquest::rdma {

Result<void> start_card_thread(std::shared_ptr<CardLine> line) {
    return threads::start_apart("inquest-rdma", [kept = std::move(line)] {
        Card card(*kept);
        while (!kept->ending) {
            card.step(boot_now());
            card.wait();
        }
    });
}

}  // namespace inquest::rdma
