// The other files that the header of a qcow2 image names (QEMU's docs/interop/qcow2). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::domain {

/// A name is a path, which may be relative to the image's folder, or a URL. Empty: there is none.
struct Qcow2Header {
    std::string base;
    std::string base_format;
    std::string data_file;
    /// The L1 table, which has only zeros until the image holds data of its own.
    std::uint64_t table_offset = 0;
    std::uint64_t table_bytes = 0;
};

/// `bytes` is the beginning of the image. The parser leaves out a name that lies beyond it.
Qcow2Header parse_qcow2_header(std::string_view bytes);

}  // namespace inquest::domain
