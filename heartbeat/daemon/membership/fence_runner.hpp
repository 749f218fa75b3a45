// Runs this node's share of fencing: the ledger's fence requests, the periodic probes of fence
// devices, and the orders for storage devices. It shares probe results with the other members.
//
// The caller must call run_probes() by next_deadline(), follow_devices() and then storage().step()
// at each change of the state, and submit_result() after each wake of the ledger.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/bus/carrier.hpp"
#include "heartbeat/daemon/clients/bmc_identities.hpp"
#include "heartbeat/daemon/clients/fencing.hpp"
#include "heartbeat/daemon/clients/storage_devices.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/ledger_port.hpp"
#include "heartbeat/fencing/fence_view.hpp"
#include "heartbeat/fencing/power_history.hpp"
#include "heartbeat/fencing/probes.hpp"

#include <boost/asio/io_context.hpp>

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::daemon {

class FenceRunner {
 public:
    /// `socket` is that of inquest-fenced.
    FenceRunner(boost::asio::io_context& io, LedgerPort& port, Journal& journal,
                const std::filesystem::path& socket,
                std::function<fencing::Context()> storage_context);

    void run(const agreement::FenceRequest& request);
    void run(const agreement::PowerQuery& query);
    void cancel(const agreement::FenceRequestId& id) { fencing_.drop(id); }
    /// Submits a device's result that the state does not show yet, or else the barrier entry that
    /// a fence request waits for.
    void submit_result();
    void take(const agreement::Answered& answered) {
        if (answered.request == open_request_) open_request_.reset();
    }

    void plan_probes();
    void follow_devices();
    void run_probes();
    Instant next_deadline() const { return probes_.next_deadline(); }
    /// Has every member probe its failing devices again.
    void retry_probes();
    /// Takes a peer's probe result or request, if the message holds one.
    void take_report(const bus::Message& message);
    /// Has inquest-fenced run the alert program.
    void notify(const std::string& program, std::vector<FenceOption> environment) {
        fencing_.notify(program, std::move(environment));
    }

    StorageDevices& storage() { return storage_; }
    const StorageDevices& storage() const { return storage_; }
    const fencing::Probes& probes() const { return probes_; }
    const fencing::FenceView& view() const { return view_; }
    const fencing::PowerHistory& power_history() const { return power_history_; }

 private:
    void take_result(const agreement::FenceResult& result);
    void request_results(MemberId peer);
    void repeat_requests(Instant now);
    bool lacks_results_of(MemberId peer) const;
    void resend_results(MemberId peer);
    void start_probe(const agreement::PowerQuery& query, int repeats_left);
    void take_probe(const agreement::PowerQuery& query, bool answers,
                    const wire::DeviceReply& output, Duration took, BmcIdentity identity);
    void identify_if_due(const agreement::PowerQuery& query);
    bool is_current(const FenceDevice& device) const;
    void retry_own_probes(Instant now);
    bool awaits_watchdog(MemberId member, Instant now) const;
    void publish(const fencing::Fenceability& seen);
    void report_readiness(MemberId member);
    void report_cut(const fencing::CutAlert& alert);

    LedgerPort& port_;
    Journal& journal_;
    Fencing fencing_;
    /// A connection of its own: an older inquest-fenced closes it, which must fail no fencing.
    Fencing ceph_actions_;
    BmcIdentities identities_;
    fencing::Probes probes_;
    fencing::FenceView view_;
    fencing::PowerHistory power_history_;
    std::map<MemberId, Instant> results_requested_;
    std::map<MemberId, Instant> watchdog_missing_since_;
    Instant retry_requested_{};
    std::optional<RequestId> open_request_;
    StorageDevices storage_;
};

}  // namespace inquest::daemon
