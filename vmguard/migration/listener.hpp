// The TLS port of this node's libvirt daemon. Failures throw service::Failure.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace inquest::vmguard::migration {

bool has_systemd();
void systemctl(std::vector<const char*> words);

/// Pre, for these three: has_systemd(). The last two restart the daemon, which guests survive.
bool is_port_open();
void open_port();
void close_port();

/// Throws if a restart of the daemon would abort a job, such as a migration or a backup.
void require_no_jobs();

/// Makes the daemon read its TLS files again, and disconnects each client whose certificate has
/// none of these subjects. Other connections stay.
void reload_tls(const std::set<std::string>& subjects);

}  // namespace inquest::vmguard::migration
