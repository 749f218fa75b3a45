// Lets one node of the cluster do a short job, and another if that node dies meanwhile.
//
// pmxcfs lets only one node create a file. An empty file claims the job, and one with content says
// that it is done. A node that dies between the job and that content has the job done twice.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>

namespace inquest::proxmox {

inline constexpr std::chrono::minutes once_claim_lasts{5};

enum class Once : std::uint8_t { done, claimed, failed };

/// `job` returns whether it has succeeded. `done` and `claimed` may be another node's work.
Once do_once(const std::filesystem::path& mark, const std::function<bool()>& job);

}  // namespace inquest::proxmox
