#include "vmguard/libvirt/hypervisor.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/core/settings/parallel_starts.hpp"
#include "heartbeat/wire/local/fence_line.hpp"
#include "vmguard/domain/guarded_lists.hpp"
#include "vmguard/lanes/guest_step.hpp"
#include "vmguard/libvirt/autostart.hpp"
#include "vmguard/libvirt/console_store.hpp"
#include "vmguard/libvirt/examination.hpp"
#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/libvirt/found_disks.hpp"
#include "vmguard/libvirt/guest.hpp"
#include "vmguard/libvirt/guests_service.hpp"
#include "vmguard/libvirt/move.hpp"
#include "vmguard/libvirt/note_files.hpp"
#include "vmguard/libvirt/peer.hpp"
#include "vmguard/libvirt/rbd_images.hpp"
#include "vmguard/libvirt/start.hpp"
#include "vmguard/libvirt/undefining.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <atomic>
#include <chrono>
#include <libvirt/virterror.h>
#include <mutex>
#include <utility>

namespace inquest::vmguard {
namespace {

constexpr unsigned ended_at_once = 8;
/// A pause may hold one of libvirtd's 20 threads until the storage answers.
constexpr unsigned paused_at_once = 12;
constexpr unsigned inspected_at_once = 4;
/// A start that has been queued for longer is dropped: its preconditions may have changed.
constexpr Duration start_worth = std::chrono::seconds(30);

std::optional<Error> error_unless(bool done) {
    if (done) return std::nullopt;
    return Error{libvirt_error()};
}

// ---- Actions ------------------------------------------------------------------------------------

/// Succeeds if the domain is off or does not exist.
std::optional<Error> destroy(const Domain& domain) {
    if (!domain) return error_unless(is_no_such_domain());
    if (virDomainDestroy(domain.get()) == 0) return std::nullopt;
    std::string error = libvirt_error();
    if (virDomainIsActive(domain.get()) == 0) return std::nullopt;
    return Error{std::move(error)};
}

std::optional<Error> set_mark(const Domain& domain, const char* element) {
    const bool active = virDomainIsActive(domain.get()) == 1;
    const bool persistent = virDomainIsPersistent(domain.get()) == 1;
    const unsigned where = (active ? VIR_DOMAIN_AFFECT_LIVE : VIR_DOMAIN_AFFECT_CURRENT) |
                           (persistent ? VIR_DOMAIN_AFFECT_CONFIG : VIR_DOMAIN_AFFECT_CURRENT);
    return error_unless(virDomainSetMetadata(domain.get(), VIR_DOMAIN_METADATA_ELEMENT, element,
                                             element == nullptr ? nullptr : mark_key, mark_uri,
                                             where) == 0);
}

/// A managed save image of an active domain is older than its disks, unless libvirt is just
/// restoring it. The state is read last, so that a save that has just ended keeps its image.
std::optional<Error> discard_stale_memory(const Domain& domain) {
    int state = 0, reason = 0;
    if (virDomainHasManagedSaveImage(domain.get(), 0) != 1 ||
        virDomainGetState(domain.get(), &state, &reason, 0) != 0)
        return std::nullopt;
    const bool is_in_use = state == VIR_DOMAIN_PAUSED && (reason == VIR_DOMAIN_PAUSED_STARTING_UP ||
                                                          reason == VIR_DOMAIN_PAUSED_SAVE);
    if (state == VIR_DOMAIN_SHUTOFF || is_in_use) return std::nullopt;
    return discard_saved_memory(domain.get());
}

/// An image that cannot be removed must not keep the guest paused.
std::optional<Error> resume(const Domain& domain) {
    discard_stale_memory(domain);
    int state = 0;
    if (virDomainGetState(domain.get(), &state, nullptr, 0) != 0) return Error{libvirt_error()};
    if (state == VIR_DOMAIN_PMSUSPENDED)
        return error_unless(virDomainPMWakeup(domain.get(), 0) == 0);
    return error_unless(virDomainResume(domain.get()) == 0);
}

std::optional<Error> secure(const Domain& domain) {
    auto error = set_mark(domain, mark_element);
    const bool is_transient = virDomainIsPersistent(domain.get()) == 0;
    if (error || is_transient) return error;
    constexpr int no = 0;
    if (virDomainSetAutostart(domain.get(), no) != 0) return Error{libvirt_error()};
    return discard_stale_memory(domain);
}

std::optional<Error> carried_out(const Connection& connection, const ActionRequest& request,
                                 const std::filesystem::path& state) {
    if (request.action == VmAction::finish_unguard && !request.definition.empty()) {
        if (auto error = libvirt_define(connection, request, state)) return error;
    }
    const Domain domain = domain_of(connection, request.uuid);
    if (request.action == VmAction::destroy) return destroy(domain);
    const bool is_unguarded =
        request.action == VmAction::finish_unguard || request.action == VmAction::undefine;
    if (!domain && is_unguarded && is_no_such_domain()) return std::nullopt;
    if (!domain) return Error{libvirt_error()};
    switch (request.action) {
        // Without flags libvirt asks the guest agent, and presses the button if that fails.
        case VmAction::shut_down: return error_unless(virDomainShutdown(domain.get()) == 0);
        case VmAction::pause: return error_unless(virDomainSuspend(domain.get()) == 0);
        case VmAction::resume: return resume(domain);
        case VmAction::mark: return secure(domain);
        case VmAction::unmark:
        case VmAction::finish_unguard: return set_mark(domain, nullptr);
        case VmAction::undefine:
            return undefine(domain, state / "undefined", std::to_string(request.epoch));
        case VmAction::start:
        case VmAction::move:
        case VmAction::abort_move:
        case VmAction::destroy: break;
    }
    return std::nullopt;
}

// ---- Candidates ---------------------------------------------------------------------------------

Candidate candidate(const Connection& connection, const std::string& name) {
    Candidate candidate{.name = name};
    const Domain domain(virDomainLookupByName(connection.get(), name.c_str()), virDomainFree);
    // `vm apply` tells this from a failed call by its first words, which libvirt would translate.
    if (!domain && is_no_such_domain())
        return {.name = name,
                .error = Error{"Domain not found: no domain with matching name '" + name + "'"}};
    virDomainInfo info{};
    if (!domain || virDomainGetInfo(domain.get(), &info) != 0) {
        candidate.error = Error{libvirt_error()};
        return candidate;
    }
    const int runs = virDomainIsActive(domain.get());
    if (runs < 0) return {.name = name, .error = Error{libvirt_error()}};
    candidate.running = runs == 1;
    constexpr unsigned long kib_per_mib = 1024;
    candidate.memory_mib = static_cast<std::uint32_t>(info.maxMem / kib_per_mib);
    candidate.vcpus = info.nrVirtCpu;
    candidate.definition = xml_of(domain.get(), VIR_DOMAIN_XML_INACTIVE);
    if (candidate.definition.empty()) return {.name = name, .error = Error{libvirt_error()}};
    if (candidate.running) candidate.live = xml_of(domain.get(), 0);
    if (candidate.running && candidate.live.empty())
        return {.name = name, .error = Error{libvirt_error()}};
    return candidate;
}

std::string adopt_firmware(const FirmwareState& firmware, Guarded guarded) {
    const std::string note = firmware.note();
    if (note.empty()) return note;
    const bool has_no_copy = guarded == Guarded::not_yet || !firmware.missing().empty();
    const auto error = has_no_copy ? firmware.save() : std::nullopt;
    if (!error) return note;
    return "Its firmware state (NVRAM, TPM) cannot be saved: " + error->message;
}

std::string adopt_passwords(const ConsoleStore& store, const std::string& own, Guarded guarded) {
    const bool has_no_copy = guarded == Guarded::not_yet || !store.has_copy();
    const auto error = has_no_copy && store.has_place() ? store.save(own) : std::nullopt;
    if (!error) return store.note();
    return "Its console stays shut after a failover, as its password cannot be saved: " +
           error->message;
}

VmUuid uuid_defined_in(const std::string& definition) {
    return parse_uuid(uuid_in(definition)).value_or(VmUuid{});
}

}  // namespace

struct LibvirtHypervisor::Dispatcher {
    Dispatcher(boost::asio::io_context& with, Callbacks given, const std::filesystem::path& run)
        : io(with),
          callbacks(std::move(given)),
          autostarts(run, "could not repeat libvirt's autostart", GuestStep::tried_once),
          unguarded_stops(run, "could not stop unguarded guests", GuestStep::tried_once) {}

    template <typename Value>
    void dispatch(std::function<void(const Value&)> Callbacks::*callback, const Value& value) {
        post([to = callbacks.*callback, value] { to(value); });
    }

    void post(std::function<void()> work) {
        const std::lock_guard lock(mutex);
        if (is_open) boost::asio::post(io, std::move(work));
    }

    void look_soon() { post(look); }

    /// A domain needs no autostart once it runs or is guarded.
    void expire_failures(const Listing& listing) {
        for (const ListedVm& vm : listing.vms) {
            if ((vm.run_state == ListedVm::RunState::running && !vm.is_halted) || vm.marked)
                autostarts.record("domain " + vm.name, std::nullopt);
        }
        autostarts.expire(listing.asked);
        unguarded_stops.expire(listing.asked);
    }

    std::mutex mutex;
    bool is_open = true;
    boost::asio::io_context& io;
    Callbacks callbacks;
    GuestStep autostarts;
    GuestStep unguarded_stops;
    std::atomic<bool> will_look = false;
    std::atomic<bool> is_connected = false;  ///< at the last listing
    std::atomic<bool> will_autostart = false;
    std::function<void()> look;
};

LibvirtHypervisor::LibvirtHypervisor(boost::asio::io_context& io, const Settings& settings,
                                     Callbacks callbacks)
    : settings_(settings),
      dispatcher_(std::make_shared<Dispatcher>(io, std::move(callbacks), settings.run)),
      lister_(std::make_shared<DomainLister>(settings.uri, migrations_)),
      seeing_(settings.uri, 1,
              [dispatcher = dispatcher_, lister = lister_](const Connection& connection) {
                  return follow_events(connection, dispatcher, lister);
              }),
      ending_(settings.uri, ended_at_once),
      ticking_(settings.uri, ended_at_once),
      pausing_(settings.uri, paused_at_once),
      starting_(settings.uri, default_starts_at_once),
      moving_(settings.uri, migrations_max),
      aborting_(settings.uri, 2 * migrations_max),
      examining_(settings.uri, examinations_max),
      inspecting_(settings.uri, inspected_at_once),
      draining_(settings.uri, 2),
      screenshots_(settings.uri, 1) {
    dispatcher_->look = [this] { look(); };
}

LibvirtHypervisor::~LibvirtHypervisor() {
    const std::lock_guard lock(dispatcher_->mutex);
    dispatcher_->is_open = false;
}

/// Each event triggers a listing. No state is concluded from the event itself, since events are
/// lost with their connection.
std::vector<int> LibvirtHypervisor::follow_events(const Connection& connection,
                                                  const std::shared_ptr<Dispatcher>& dispatcher,
                                                  const std::shared_ptr<DomainLister>& lister) {
    struct EventContext {
        std::shared_ptr<Dispatcher> dispatcher;
        std::shared_ptr<DomainLister> lister;
    };
    const auto happened = [](virConnectPtr, virDomainPtr domain, int event, int detail,
                             void* opaque) {
        const auto& context = *static_cast<EventContext*>(opaque);
        context.lister->lifecycles().receive(uuid_of(domain), event, detail, read_clocks().now);
        context.lister->look_again_at(uuid_of(domain));
        context.dispatcher->look_soon();
        return 0;
    };
    const auto rebooted = [](virConnectPtr, virDomainPtr domain, void* opaque) {
        const auto& context = *static_cast<EventContext*>(opaque);
        context.lister->lifecycles().receive_reboot(uuid_of(domain), read_clocks().now);
        context.dispatcher->look_soon();
    };
    const auto expired = [](virConnectPtr, virDomainPtr domain, int action, void* opaque) {
        const auto& context = *static_cast<EventContext*>(opaque);
        context.lister->lifecycles().receive_watchdog(uuid_of(domain), action, read_clocks().now);
        context.dispatcher->look_soon();
    };
    std::vector<int> ids;
    const auto update_from = [&](int kind, virConnectDomainEventGenericCallback callback) {
        const auto forget = [](void* opaque) { delete static_cast<EventContext*>(opaque); };
        auto context = std::make_unique<EventContext>(EventContext{dispatcher, lister});
        const int id = virConnectDomainEventRegisterAny(connection.get(), nullptr, kind, callback,
                                                        context.get(), +forget);
        if (id < 0) return;
        context.release();
        ids.push_back(id);
    };
    update_from(VIR_DOMAIN_EVENT_ID_LIFECYCLE, VIR_DOMAIN_EVENT_CALLBACK(+happened));
    update_from(VIR_DOMAIN_EVENT_ID_REBOOT, +rebooted);
    update_from(VIR_DOMAIN_EVENT_ID_WATCHDOG, VIR_DOMAIN_EVENT_CALLBACK(+expired));
    return ids;
}

std::optional<Error> LibvirtHypervisor::answer(const HookRequest& question, const Rules& rules) {
    HookRequest asked = question;
    asked.precedes_own_start = !pending_starts_->has(question.uuid);
    return rules(asked);
}

/// The files stay until libvirt answers.
void LibvirtHypervisor::repeat_autostarts() {
    const std::filesystem::path file = settings_.run / wire::unfenced_file;
    const std::filesystem::path held = settings_.run / domain::held_folder;
    std::error_code error;
    if (settings_.run.empty() ||
        !(std::filesystem::exists(file, error) || std::filesystem::exists(held, error)) ||
        !domain::has_boot_hold_ended(settings_.run) || dispatcher_->will_autostart.exchange(true))
        return;
    examining_.take([dispatcher = dispatcher_, file, held, log = settings_.log](
                        const Connection& connection, const std::string&) {
        const auto report = [&](const std::vector<Autostart>& starts) {
            for (const auto& [kind, name, why] : starts) {
                dispatcher->autostarts.record(fmt::format("{} {}", kind, name), why);
                const std::string line =
                    fmt::format("{}={} autostart={}", kind, name,
                                why ? "failed why=\"" + why->message + "\"" : "repeated");
                dispatcher->post([log, line] { log(line); });
            }
        };
        std::error_code ignored;
        if (connection && std::filesystem::remove(file, ignored))
            report(retry_autostart(connection));
        if (connection) report(start_held(connection, held));
        dispatcher->will_autostart = false;
    });
}

void LibvirtHypervisor::stop_unguarded(const std::vector<VmUuid>& /*guests*/,
                                       const std::function<void()>& done) {
    has_stopped_unguarded_ = true;
    // A machine that shuts down starts no guest, so this worker is free.
    starting_.take([dispatcher = dispatcher_, done, log = settings_.log](const Connection&,
                                                                         const std::string&) {
        const std::optional<Error> error = stop_libvirt_guests();
        dispatcher->unguarded_stops.record("libvirt", error);
        if (error && log) log("unguarded=all failed=\"" + error->message + "\"");
        dispatcher->post(done);
    });
}

void LibvirtHypervisor::cancel_shutdown() {
    if (std::exchange(has_stopped_unguarded_, false)) restart_libvirt_guests();
}

void LibvirtHypervisor::look() {
    if (dispatcher_->will_look.exchange(true)) return;
    repeat_autostarts();
    // The lease may end while no descriptor is free for a new connection.
    if (dispatcher_->is_connected) {
        ending_.keep_connected();
        pausing_.keep_connected();
    }
    seeing_.take([dispatcher = dispatcher_, lister = lister_, proof = proof_](
                     const Connection& connection, const std::string& error) {
        dispatcher->will_look = false;
        dispatcher->is_connected = connection != nullptr;
        Listing listing =
            connection ? lister->take(connection) : Listing{read_clocks().now, Error{error}, {}};
        if (!listing.error)
            listing.hook =
                proof->update_from(connection, [dispatcher] { dispatcher->look_soon(); });
        dispatcher->expire_failures(listing);
        listing.stop_awaits_guard = true;
        dispatcher->dispatch(&Callbacks::listed, listing);
    });
}

void LibvirtHypervisor::carry_out(const ActionRequest& request) {
    const Instant requested = read_clocks().now;
    const auto job = [dispatcher = dispatcher_, lister = lister_, request, requested,
                      settings = settings_, pending_starts = pending_starts_,
                      migrations = migrations_](const Connection& connection,
                                                const std::string& error) {
        ActionResult result;
        const bool is_late =
            request.action == VmAction::start && read_clocks().now >= after(requested, start_worth);
        if (is_late)
            result = result_of(request, Error{"libvirt timed out"});
        else if (!connection)
            result = result_of(request, Error{error});
        else if (const auto shortage = service::current_shortage();
                 shortage && request.action == VmAction::start)
            result = result_of(request, shortage);
        else if (request.action == VmAction::start)
            result = libvirt_start(connection, request, settings.state, *pending_starts);
        else if (request.action == VmAction::move)
            result = libvirt_move(connection, request, settings.route(), *migrations);
        else if (request.action == VmAction::abort_move)
            result = libvirt_abort_move(connection, request, *migrations);
        else
            result = result_of(request, carried_out(connection, request, settings.state));
        if (request.action == VmAction::move) migrations->end(request.uuid);
        if (request.action == VmAction::move || request.action == VmAction::abort_move)
            lister->forget_migration(request.uuid);
        const bool has_answered =
            !is_late && connection && virConnectIsAlive(connection.get()) == 1;
        if (result.error && !has_answered) result.error->kind = ActionError::Kind::unanswered;
        lister->look_again_at(request.uuid);
        dispatcher->dispatch(&Callbacks::done, result);
    };
    switch (request.action) {
        case VmAction::start:
        case VmAction::finish_unguard: return starting_.take(job);
        case VmAction::move: migrations_->add(request.uuid); return moving_.take(job);
        case VmAction::abort_move: migrations_->abort(request.uuid); return aborting_.take(job);
        case VmAction::destroy: return ending_.take(job);
        // QEMU stops the guest's processors at once, and then waits for its open requests.
        case VmAction::pause:
            return pausing_.take(
                [job, uri = settings_.uri](const Connection& connection, const std::string& error) {
                    const Connection own = connection_for_long_call(uri);
                    job(own ? own : connection, error);
                });
        case VmAction::shut_down:
        case VmAction::resume:
        case VmAction::mark:
        case VmAction::undefine:
        case VmAction::unmark: return ticking_.take(job);
    }
}

void LibvirtHypervisor::find(const std::string& name) {
    ending_.take(
        [dispatcher = dispatcher_, name](const Connection& connection, const std::string& error) {
            dispatcher->dispatch(&Callbacks::found,
                                 connection ? candidate(connection, name)
                                            : Candidate{.name = name, .error = Error{error}});
        });
}

void LibvirtHypervisor::examine(const std::vector<Examined>& vms,
                                std::function<void(const PreflightResult&)> done) {
    examining_.take([dispatcher = dispatcher_, lister = lister_, vms, done = std::move(done),
                     state = settings_.state](const Connection& connection, const std::string&) {
        PreflightResult faults =
            connection ? libvirt_examination(connection, vms, state, *lister) : std::nullopt;
        dispatcher->post([done, faults = std::move(faults)] { done(faults); });
    });
}

void LibvirtHypervisor::inspect_guest(const VmUuid& uuid,
                                      std::function<void(const GuestState&)> done) {
    inspecting_.take([dispatcher = dispatcher_, uuid, done](const Connection& connection,
                                                            const std::string& error) {
        const GuestState state =
            connection ? libvirt_guest_state(connection, uuid) : GuestState{Error{error}};
        dispatcher->post([done, state] { done(state); });
    });
}

void LibvirtHypervisor::drain_disks(const VmUuid& uuid, std::function<void(bool)> done) {
    draining_.take([dispatcher = dispatcher_, uuid, done, asked = boot_now()](
                       const Connection& connection, const std::string&) {
        // A guest may have recovered while its drain waited behind others.
        const bool has_ended = connection && boot_now() - asked < disk_wait_min &&
                               libvirt_drain_disks(connection, uuid);
        dispatcher->post([done, has_ended] { done(has_ended); });
    });
}

void LibvirtHypervisor::count_writes(const VmUuid& uuid,
                                     std::function<void(const domain::WriteCounts&)> done) {
    inspecting_.take(
        [dispatcher = dispatcher_, uuid, done](const Connection& connection, const std::string&) {
            const auto counts =
                connection ? libvirt_write_counts(connection, uuid) : domain::WriteCounts();
            dispatcher->post([done, counts] { done(counts); });
        });
}

void LibvirtHypervisor::check_queues(const VmUuid& uuid,
                                     std::function<void(const domain::BusyQueues&)> done) {
    inspecting_.take(
        [dispatcher = dispatcher_, uuid, done](const Connection& connection, const std::string&) {
            const auto queues =
                connection ? libvirt_busy_queues(connection, uuid) : domain::BusyQueues();
            dispatcher->post([done, queues] { done(queues); });
        });
}

void LibvirtHypervisor::take_screenshot(const VmUuid& uuid, const std::string& stem,
                                        std::function<void(const Screenshot&)> done) {
    screenshots_.take([dispatcher = dispatcher_, uuid, stem, done](const Connection& connection,
                                                                   const std::string& error) {
        const Screenshot file =
            connection ? libvirt_screenshot(connection, uuid, stem) : tl::unexpected(error);
        dispatcher->post([done, file] { done(file); });
    });
}

Hypervisor::StorageJob LibvirtHypervisor::connection_test(const wire::MigrationPeer& peer) const {
    return [route = settings_.route, paths = wire::allowed_paths(peer.paths)] {
        const MigrationRoute way = route();
        const auto connection = connect_by_route(way, paths_for_memory(way, paths));
        return connection ? std::nullopt : std::optional(Error{connection.error()});
    };
}

Hypervisor::StorageJob LibvirtHypervisor::firmware_saver(const std::string& definition) const {
    return [definition, state = settings_.state,
            passwords = lister_->passwords(uuid_defined_in(definition))] {
        const auto firmware = FirmwareState(state, definition).save();
        const auto console = ConsoleStore(state, definition).save(passwords);
        return firmware ? firmware : console;
    };
}

std::function<NoteResult()> LibvirtHypervisor::note_updater(const NoteUpdate& update) const {
    return [update, state = settings_.state] { return update_note(state, update); };
}

Hypervisor::Adoption LibvirtHypervisor::firmware_adopter(const std::string& definition,
                                                         Guarded guarded) const {
    return [definition, guarded, state = settings_.state,
            passwords = lister_->passwords(uuid_defined_in(definition))] {
        return std::vector{adopt_firmware(FirmwareState(state, definition), guarded),
                           adopt_passwords(ConsoleStore(state, definition), passwords, guarded)};
    };
}

Hypervisor::DiskSearch LibvirtHypervisor::disk_search(const std::string& definition) const {
    return [definition, state = settings_.state] {
        return found_disks({definition, state, {}, {.is_home = true}}, evidence::start_patience);
    };
}

domain::ImageFinder LibvirtHypervisor::image_finder() const {
    return libvirt_image_finder(settings_.uri);
}

}  // namespace inquest::vmguard
