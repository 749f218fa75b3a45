// The LocalGuest of the rules on a real host: /run, /etc/pve, /proc and QMP.
#pragma once

#include "vmguard/proxmox/context.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/rules/local_guest.hpp"

#include <optional>
#include <string>
#include <utility>

namespace inquest::proxmox {

class HostGuest final : public LocalGuest {
 public:
    /// `qemu` is the process that a move follows to its very end; null: whichever runs.
    HostGuest(const Context& context, std::string id, const std::optional<Qemu>* qemu = nullptr)
        : context_(context), id_(std::move(id)), qemu_(qemu) {}

    GuestFile file_in(const Survey& cluster) const;
    /// False: /etc/pve is not writable.
    bool write_dead_lock(const std::string& note) const;

    Instant now() const override;
    Duty duty() const override;
    std::string text(Flag flag) const override;
    bool write(Flag flag, const std::string& content) override;
    void clear(Flag flag) override;
    GuestFile last_file() const override;
    std::optional<GuestFile> fresh_file() const override;
    bool is_filed_on(const std::string& node) const override;
    std::optional<std::string> mark() const override;
    void write_mark(const std::string& content) override;
    bool remove_mark() override;
    Activity activity() const override;
    void clear_if_qemu_is_idle(Flag flag) override;
    bool has_migration_task() const override;
    bool has_backup_task() const override;
    std::optional<TaskRecord> waiting_task() const override;
    bool has_qemu() const override;
    std::string status() const override;
    bool end_qemu() override;
    bool stop_copying() override;

 private:
    const Context& context_;
    std::string id_;
    const std::optional<Qemu>* qemu_;
};

}  // namespace inquest::proxmox
