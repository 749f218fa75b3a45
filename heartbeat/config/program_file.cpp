#include "heartbeat/config/program_file.hpp"

#include <cerrno>
#include <cstring>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::config {

std::optional<ProgramFault> program_fault(const std::string& file) {
    struct stat status {};
    if (::stat(file.c_str(), &status) != 0)
        return ProgramFault{std::strerror(errno), "", errno == ENOENT};
    if (!S_ISREG(status.st_mode))
        return ProgramFault{"it is not a program", "give the name of one"};
    if (status.st_uid != 0 && status.st_uid != ::geteuid())
        return ProgramFault{"it belongs to user " + std::to_string(status.st_uid), "chown root it"};
    if ((status.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return ProgramFault{"others may change it", "chmod go-w it"};
    if ((status.st_mode & S_IXUSR) == 0)
        return ProgramFault{"it cannot be executed", "chmod +x it"};
    return std::nullopt;
}

}  // namespace inquest::config
