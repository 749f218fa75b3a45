// Package files in a temporary folder of another node.
#pragma once

#include "heartbeat/cli/remote/remote.hpp"

namespace inquest::cli::remote {

struct Upload {
    std::string folder{};  ///< empty: there were no files
    Words files{};
};

tl::expected<Upload, wire::ErrorReply> upload_packages(const Host& host,
                                                       const std::vector<std::string>& contents);

/// Warns if the folder stays.
void remove_upload(const Host& host, const Upload& upload);

}  // namespace inquest::cli::remote
