// The record of this run in the state folder, for `inquest why-rebooted`: begun at the start,
// touched every ten seconds, closed at the end. heartbeat/reboot_reason says what is in it.
//
// Every write is one of a few bytes within one sector that is already there, so a full disk takes
// none of it away. All but the catching of signals is the event log thread's work: it waits for the
// disk.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/result.hpp"
#include "heartbeat/reboot_reason/run_record.hpp"

#include <filesystem>
#include <optional>

namespace inquest::daemon {

/// A machine that loses its power is known to have lived until at most this long before.
inline constexpr Duration alive_interval = std::chrono::seconds(10);

/// The handler of a fatal signal tells the supervisor at the other end of this line first; -1:
/// nobody. The line is kept open until the end. Once, before catch_fatal_signals().
void report_fatal_signals_to(int line);

/// Copies the records to the folder `run`, where every user can read them. A failure leaves none.
void publish_run_records(const std::filesystem::path& state, const std::filesystem::path& run);

/// The record of the run before this one, until RunFile::begin() has put it aside.
std::optional<reboot_reason::RunRecord> newest_run(const std::filesystem::path& state);

class RunFile {
 public:
    /// Puts the records of earlier runs in their places and begins this one's.
    static Result<RunFile> begin(const std::filesystem::path& state,
                                 const reboot_reason::RunRecord& record);

    Result<void> alive(Wall now);
    Result<void> ending(const reboot_reason::Ending& ending);
    /// From now on a fatal signal is noted before it ends the process. Once in a process's life.
    void catch_fatal_signals() const;

 private:
    Result<void> write(const reboot_reason::Piece& piece);

    Descriptor fd_;
};

}  // namespace inquest::daemon
