#include "vmguard/hook/cluster_request.hpp"

#include "heartbeat/base/service/child.hpp"
#include "vmguard/hook/asking.hpp"
#include "vmguard/proxmox/config/task_record.hpp"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

namespace inquest::hook {

void ClusterRequest::make_once(const std::string& request) {
    if (child_ != 0) return;
    const bool is_restart = request.starts_with(proxmox::move_lead);
    const std::string node = request.substr(is_restart ? proxmox::move_lead.size() : 0);
    std::vector<const char*> words{"inquest", "vm", "start", id_.c_str(), "--on", node.c_str()};
    if (is_restart) words = {"inquest", "vm", "move", id_.c_str(), node.c_str(), "--restart"};
    if (kind_ == Kind::migration) {
        words = {"inquest", "vm", "move", id_.c_str(), node.c_str(), "--live", "--incoming"};
        errors_ = Descriptor(::memfd_create("errors", MFD_CLOEXEC));
    }
    words.insert(words.end(), {"--timeout", "90s"});
    const Descriptor null(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    child_ = service::start_program(words, {null.get(), -1, errors_.get()}).value_or(ended);
}

bool ClusterRequest::has_ended() {
    if (child_ > 0 && ::waitpid(child_, nullptr, WNOHANG) != 0) child_ = ended;
    return child_ == ended;
}

void ClusterRequest::finish() {
    constexpr std::size_t errors_bytes_max = 64 * 1024;
    if (child_ > 0) {
        ::kill(child_, SIGKILL);
        ::waitpid(child_, nullptr, 0);
    }
    child_ = ended;
    if (!errors_.is_open()) return;
    ::lseek(errors_.get(), 0, SEEK_SET);
    std::string text = all_of(errors_.get(), errors_bytes_max).value_or("");
    errors_.close();
    while (!text.empty()) {
        const std::size_t length = std::min(text.find('\n'), text.size());
        std::fprintf(stderr, "%s%s\n", migration_log_lead, text.substr(0, length).c_str());
        text.erase(0, length + 1);
    }
}

}  // namespace inquest::hook
