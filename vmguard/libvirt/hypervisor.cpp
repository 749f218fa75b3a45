#include "vmguard/libvirt/hypervisor.hpp"

#include "heartbeat/service/clocks.hpp"
#include "vmguard/libvirt/console_store.hpp"
#include "vmguard/libvirt/examination.hpp"
#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/libvirt/move.hpp"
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
constexpr unsigned started_at_once = 4;
/// A start that has waited longer is not begun: what it rests on may have changed.
constexpr Duration start_worth = std::chrono::seconds(30);

std::string trouble_unless(bool done) { return done ? "" : libvirt_trouble(); }

// ---- Actions ------------------------------------------------------------------------------------

/// Who is off, or not there, is as it shall be.
std::string destroy(const Domain& domain) {
    if (!domain) return is_no_such_domain() ? "" : libvirt_trouble();
    if (virDomainDestroy(domain.get()) == 0) return "";
    const std::string trouble = libvirt_trouble();
    return virDomainIsActive(domain.get()) == 0 ? "" : trouble;
}

std::string set_mark(const Domain& domain, const char* element) {
    const bool active = virDomainIsActive(domain.get()) == 1;
    const bool persistent = virDomainIsPersistent(domain.get()) == 1;
    const unsigned where = (active ? VIR_DOMAIN_AFFECT_LIVE : VIR_DOMAIN_AFFECT_CURRENT) |
                           (persistent ? VIR_DOMAIN_AFFECT_CONFIG : VIR_DOMAIN_AFFECT_CURRENT);
    return trouble_unless(virDomainSetMetadata(domain.get(), VIR_DOMAIN_METADATA_ELEMENT, element,
                                               element == nullptr ? nullptr : mark_key, mark_uri,
                                               where) == 0);
}

/// The disks of an active domain have gone on since its image was saved, unless libvirt is just
/// restoring it. The state is read last, so that a save that has just ended keeps its image.
std::string discard_stale_memory(const Domain& domain) {
    int state = 0, reason = 0;
    if (virDomainHasManagedSaveImage(domain.get(), 0) != 1 ||
        virDomainGetState(domain.get(), &state, &reason, 0) != 0)
        return "";
    const bool is_in_use = state == VIR_DOMAIN_PAUSED && (reason == VIR_DOMAIN_PAUSED_STARTING_UP ||
                                                          reason == VIR_DOMAIN_PAUSED_SAVE);
    return state == VIR_DOMAIN_SHUTOFF || is_in_use ? "" : discard_saved_memory(domain.get());
}

/// An image that cannot be removed must not keep the guest paused.
std::string resume(const Domain& domain) {
    discard_stale_memory(domain);
    int state = 0;
    if (virDomainGetState(domain.get(), &state, nullptr, 0) != 0) return libvirt_trouble();
    if (state == VIR_DOMAIN_PMSUSPENDED)
        return trouble_unless(virDomainPMWakeup(domain.get(), 0) == 0);
    return trouble_unless(virDomainResume(domain.get()) == 0);
}

std::string secure(const Domain& domain) {
    const std::string trouble = set_mark(domain, mark_element);
    const bool is_transient = virDomainIsPersistent(domain.get()) == 0;
    if (!trouble.empty() || is_transient) return trouble;
    constexpr int no = 0;
    if (virDomainSetAutostart(domain.get(), no) != 0) return libvirt_trouble();
    return discard_stale_memory(domain);
}

std::string carried_out(const Connection& connection, const Order& order,
                        const std::filesystem::path& state) {
    if (order.action == VmAction::hand_back && !order.definition.empty()) {
        if (std::string trouble = libvirt_define(connection, order, state); !trouble.empty())
            return trouble;
    }
    const Domain domain = domain_of(connection, order.uuid);
    if (order.action == VmAction::destroy) return destroy(domain);
    const bool is_unguarded =
        order.action == VmAction::hand_back || order.action == VmAction::undefine;
    if (!domain && is_unguarded && is_no_such_domain()) return "";
    if (!domain) return libvirt_trouble();
    switch (order.action) {
        case VmAction::shut_down: return trouble_unless(virDomainShutdown(domain.get()) == 0);
        case VmAction::pause: return trouble_unless(virDomainSuspend(domain.get()) == 0);
        case VmAction::resume: return resume(domain);
        case VmAction::secure: return secure(domain);
        case VmAction::unmark:
        case VmAction::hand_back: return set_mark(domain, nullptr);
        case VmAction::undefine:
            return undefine(domain, state / "undefined", std::to_string(order.epoch));
        case VmAction::start:
        case VmAction::move:
        case VmAction::abort_move:
        case VmAction::destroy: break;
    }
    return "";
}

// ---- Who is to be guarded -----------------------------------------------------------------------

Candidate candidate(const Connection& connection, const std::string& name) {
    Candidate candidate{.name = name};
    const Domain domain(virDomainLookupByName(connection.get(), name.c_str()), virDomainFree);
    virDomainInfo info{};
    if (!domain || virDomainGetInfo(domain.get(), &info) != 0) {
        candidate.trouble = libvirt_trouble();
        return candidate;
    }
    const int runs = virDomainIsActive(domain.get());
    if (runs < 0) return {.name = name, .trouble = libvirt_trouble()};
    candidate.running = runs == 1;
    constexpr unsigned long kib_per_mib = 1024;
    candidate.memory_mib = static_cast<std::uint32_t>(info.maxMem / kib_per_mib);
    candidate.vcpus = info.nrVirtCpu;
    candidate.definition = xml_of(domain.get(), VIR_DOMAIN_XML_INACTIVE);
    if (candidate.definition.empty()) return {.name = name, .trouble = libvirt_trouble()};
    if (candidate.running) candidate.live = xml_of(domain.get(), 0);
    if (candidate.running && candidate.live.empty())
        return {.name = name, .trouble = libvirt_trouble()};
    return candidate;
}

std::string adopt_firmware(const FirmwareState& firmware, Guarded guarded) {
    const std::string note = firmware.note();
    if (note.empty() || !firmware.has_place()) return note;
    const bool has_no_copy = guarded == Guarded::not_yet || !firmware.missing().empty();
    const std::string trouble = has_no_copy ? firmware.save() : "";
    return trouble.empty() ? note : "Its firmware state (NVRAM, TPM) cannot be saved: " + trouble;
}

std::string adopt_passwords(const ConsoleStore& store, const std::string& own, Guarded guarded) {
    const bool has_no_copy = guarded == Guarded::not_yet || !store.has_copy();
    const std::string trouble = has_no_copy && store.has_place() ? store.save(own) : "";
    return trouble.empty() ? store.note()
                           : "Its console stays shut after a failover, as its password cannot be "
                             "saved: " +
                                 trouble;
}

VmUuid uuid_defined_in(const std::string& definition) {
    return parse_uuid(uuid_in(definition)).value_or(VmUuid{});
}

}  // namespace

struct LibvirtHypervisor::Ear {
    Ear(boost::asio::io_context& with, Hearers told) : io(with), hearers(std::move(told)) {}

    template <typename Said>
    void tell(std::function<void(const Said&)> Hearers::*hearer, const Said& said) {
        post([to = hearers.*hearer, said] { to(said); });
    }

    void post(std::function<void()> work) {
        const std::lock_guard lock(mutex);
        if (is_open) boost::asio::post(io, std::move(work));
    }

    void look_soon() { post(look); }

    std::mutex mutex;
    bool is_open = true;
    boost::asio::io_context& io;
    Hearers hearers;
    std::atomic<bool> will_look = false;
    std::function<void()> look;
};

LibvirtHypervisor::LibvirtHypervisor(boost::asio::io_context& io, const Settings& settings,
                                     Hearers hearers)
    : settings_(settings),
      ear_(std::make_shared<Ear>(io, std::move(hearers))),
      census_(std::make_shared<Census>(settings.uri, migrations_)),
      seeing_(settings.uri, 1,
              [ear = ear_, census = census_](const Connection& connection) {
                  follow_events(connection, ear, census);
              }),
      ending_(settings.uri, ended_at_once),
      tending_(settings.uri, ended_at_once),
      starting_(settings.uri, started_at_once),
      moving_(settings.uri, migrations_max),
      aborting_(settings.uri, 2 * migrations_max),
      examining_(settings.uri, examinations_max) {
    ear_->look = [this] { look(); };
}

LibvirtHypervisor::~LibvirtHypervisor() {
    const std::lock_guard lock(ear_->mutex);
    ear_->is_open = false;
}

/// Whatever happens to a domain, it is looked at. No state is concluded from the event itself,
/// since events are lost with the connection that carries them.
void LibvirtHypervisor::follow_events(const Connection& connection, const std::shared_ptr<Ear>& ear,
                                      const std::shared_ptr<Census>& census) {
    struct Heard {
        std::shared_ptr<Ear> ear;
        std::shared_ptr<Census> census;
    };
    const auto happened = [](virConnectPtr, virDomainPtr domain, int event, int detail,
                             void* opaque) {
        const auto& heard = *static_cast<Heard*>(opaque);
        heard.census->lifecycles().hear(uuid_of(domain), event, detail, read_clocks().now);
        heard.census->look_again_at(uuid_of(domain));
        heard.ear->look_soon();
        return 0;
    };
    const auto rebooted = [](virConnectPtr, virDomainPtr domain, void* opaque) {
        const auto& heard = *static_cast<Heard*>(opaque);
        heard.census->lifecycles().hear_reboot(uuid_of(domain), read_clocks().now);
        heard.ear->look_soon();
    };
    const auto follow = [&](int kind, virConnectDomainEventGenericCallback callback) {
        const auto forget = [](void* opaque) { delete static_cast<Heard*>(opaque); };
        auto heard = std::make_unique<Heard>(Heard{ear, census});
        const int id = virConnectDomainEventRegisterAny(connection.get(), nullptr, kind, callback,
                                                        heard.get(), +forget);
        if (id >= 0) heard.release();
    };
    follow(VIR_DOMAIN_EVENT_ID_LIFECYCLE, VIR_DOMAIN_EVENT_CALLBACK(+happened));
    follow(VIR_DOMAIN_EVENT_ID_REBOOT, +rebooted);
}

std::string LibvirtHypervisor::answer(const HookQuestion& question, const Rules& rules) {
    HookQuestion asked = question;
    asked.precedes_own_start = !launches_->has(question.uuid);
    return rules(asked);
}

void LibvirtHypervisor::look() {
    if (ear_->will_look.exchange(true)) return;
    seeing_.take([ear = ear_, census = census_, proof = proof_](const Connection& connection,
                                                                const std::string& trouble) {
        ear->will_look = false;
        Listing listing =
            connection ? census->take(connection) : Listing{read_clocks().now, trouble, {}};
        if (listing.trouble.empty())
            listing.hook = proof->follow(connection, [ear] { ear->look_soon(); });
        ear->tell(&Hearers::listed, listing);
    });
}

void LibvirtHypervisor::carry_out(const Order& order) {
    const Instant ordered = read_clocks().now;
    const auto job = [ear = ear_, census = census_, order, ordered, settings = settings_,
                      launches = launches_, migrations = migrations_](const Connection& connection,
                                                                      const std::string& trouble) {
        Outcome outcome{order.action, order.uuid, trouble};
        const bool is_late =
            order.action == VmAction::start && read_clocks().now >= after(ordered, start_worth);
        if (is_late)
            outcome.trouble = "libvirt timed out";
        else if (connection && order.action == VmAction::start)
            outcome = libvirt_start(connection, order, settings.state, *launches);
        else if (connection && order.action == VmAction::move)
            outcome = libvirt_move(connection, order, settings.move, *migrations);
        else if (connection && order.action == VmAction::abort_move)
            outcome = libvirt_abort_move(connection, order, *migrations);
        else if (connection)
            outcome.trouble = carried_out(connection, order, settings.state);
        if (order.action == VmAction::move) migrations->end(order.uuid);
        if (order.action == VmAction::move || order.action == VmAction::abort_move)
            census->forget_migration(order.uuid);
        const bool has_answered =
            !is_late && connection && virConnectIsAlive(connection.get()) == 1;
        if (!outcome.trouble.empty() && !has_answered) outcome.unanswered = true;
        census->look_again_at(order.uuid);
        ear->tell(&Hearers::done, outcome);
    };
    switch (order.action) {
        case VmAction::start:
        case VmAction::hand_back: return starting_.take(job);
        case VmAction::move: migrations_->order(order.uuid); return moving_.take(job);
        case VmAction::abort_move: migrations_->abort(order.uuid); return aborting_.take(job);
        case VmAction::destroy: return ending_.take(job);
        case VmAction::shut_down:
        case VmAction::pause:
        case VmAction::resume:
        case VmAction::secure:
        case VmAction::undefine:
        case VmAction::unmark: return tending_.take(job);
    }
}

void LibvirtHypervisor::find(const std::string& name) {
    ending_.take([ear = ear_, name](const Connection& connection, const std::string& trouble) {
        ear->tell(&Hearers::found, connection ? candidate(connection, name)
                                              : Candidate{.name = name, .trouble = trouble});
    });
}

void LibvirtHypervisor::examine(const std::vector<Examined>& vms,
                                std::function<void(const ExaminedFaults&)> done) {
    examining_.take([ear = ear_, census = census_, vms, done = std::move(done),
                     state = settings_.state](const Connection& connection, const std::string&) {
        ExaminedFaults faults =
            connection ? libvirt_examination(connection, vms, state, *census) : std::nullopt;
        ear->post([done, faults = std::move(faults)] { done(faults); });
    });
}

Hypervisor::StorageJob LibvirtHypervisor::connection_test(const std::string& address) const {
    return [uri = peer_uri(settings_.move, address)] {
        const auto connection = connect_to_peer(uri);
        return connection ? std::string() : connection.error();
    };
}

Hypervisor::StorageJob LibvirtHypervisor::firmware_saver(const std::string& definition) const {
    return [definition, state = settings_.state,
            passwords = census_->passwords(uuid_defined_in(definition))] {
        const std::string firmware = FirmwareState(state, definition).save();
        const std::string console = ConsoleStore(state, definition).save(passwords);
        return firmware.empty() ? console : firmware;
    };
}

Hypervisor::Adoption LibvirtHypervisor::firmware_adopter(const std::string& definition,
                                                         Guarded guarded) const {
    return [definition, guarded, state = settings_.state,
            passwords = census_->passwords(uuid_defined_in(definition))] {
        return std::vector{adopt_firmware(FirmwareState(state, definition), guarded),
                           adopt_passwords(ConsoleStore(state, definition), passwords, guarded)};
    };
}

domain::ImageFinder LibvirtHypervisor::image_finder() const {
    return libvirt_image_finder(settings_.uri);
}

}  // namespace inquest::vmguard
