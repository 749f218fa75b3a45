// Finds io_uring requests that have outlived their process, where no lock shows them.
//
// A kernel worker stays in io_ring_exit_work until the last request of a closed ring has ended. It
// does not tell whose ring that was.
#pragma once

#include <filesystem>

namespace inquest::writes {

enum class ClosedRings { drained, busy, invisible };

/// `invisible` in a PID namespace, or without the right to read the workers' stacks.
ClosedRings closed_rings(const std::filesystem::path& proc = "/proc");

}  // namespace inquest::writes
