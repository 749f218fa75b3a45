#include "vmguard/migration/tls_files.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/failure.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <string_view>
#include <utility>

namespace inquest::vmguard::migration {
namespace {

namespace fs = std::filesystem;

constexpr const char* first_line = "# Written and renewed by inquest-migration(8).\n";

struct TlsFile {
    const char* name;
    std::string Credentials::*content;
};

/// libvirtd reloads only these default names, whatever its configuration says.
constexpr std::array<TlsFile, 5> tls_files{{
    {"pki/CA/cacert.pem", &Credentials::authority},
    {"pki/libvirt/servercert.pem", &Credentials::certificate},
    {"pki/libvirt/clientcert.pem", &Credentials::certificate},
    {"pki/libvirt/private/serverkey.pem", &Credentials::key},
    {"pki/libvirt/private/clientkey.pem", &Credentials::key},
}};

/// Each with its default, which does no harm.
constexpr std::array<std::string_view, 8> tls_settings{
    R"(ca_file="/etc/pki/CA/cacert.pem")",
    R"(cert_file="/etc/pki/libvirt/servercert.pem")",
    R"(key_file="/etc/pki/libvirt/private/serverkey.pem")",
    R"(auth_tls="none")",
    R"(tls_port="16514")",
    "tls_no_verify_certificate=0",
    "tls_allowed_dn_list=",
    "crl_file="};

std::optional<std::string> changed_setting(const fs::path& file) {
    std::ifstream lines(file);
    for (std::string line; std::getline(lines, line);) {
        line = line.substr(0, line.find('#'));
        std::erase_if(line, [](char one) { return one == ' ' || one == '\t' || one == '\r'; });
        const std::string key = line.substr(0, line.find('='));
        for (const std::string_view setting : tls_settings) {
            if (setting.starts_with(key + "=") && setting != line) return key;
        }
    }
    return std::nullopt;
}

}  // namespace

TlsFiles::TlsFiles(fs::path etc) : etc_(std::move(etc)) {}

std::optional<fs::path> TlsFiles::foreign_file() const {
    for (const TlsFile& file : tls_files) {
        const fs::path path = etc_ / file.name;
        const std::string text = files::read_start(path).value_or("");
        const bool was_added_to = text.find("-----BEGIN") != text.rfind("-----BEGIN");
        if (fs::is_symlink(path) || was_added_to ||
            (!text.empty() && !text.starts_with(first_line)))
            return path;
    }
    const fs::path revoked = etc_ / "pki/CA/cacrl.pem";
    return fs::exists(revoked) ? std::optional(revoked) : std::nullopt;
}

std::optional<std::string> TlsFiles::foreign_setup() const {
    if (const auto file = foreign_file()) return file->string() + " is not from Inquest";
    for (const char* name : {"libvirt/libvirtd.conf", "libvirt/virtproxyd.conf"}) {
        if (const auto key = changed_setting(etc_ / name))
            return (etc_ / name).string() + " sets " + *key;
    }
    return std::nullopt;
}

bool TlsFiles::has_own_authority() const {
    const auto text = files::read_start(etc_ / tls_files.front().name, 1 << 20);
    return text && text->find(first_line) != std::string::npos;
}

bool TlsFiles::hold(const Credentials& credentials) const {
    return std::all_of(tls_files.begin(), tls_files.end(), [&](const TlsFile& file) {
        return files::read_start(etc_ / file.name).value_or("") ==
               first_line + credentials.*file.content;
    });
}

/// libvirtd does not start with a mix of old and new files, so all are staged first.
void TlsFiles::write(const Credentials& credentials) const {
    if (const auto file = foreign_file())
        throw service::Failure(file->string() + " is not from Inquest");
    const auto staged = [&](const TlsFile& file) { return (etc_ / file.name).concat(".next"); };
    for (const TlsFile& file : tls_files) {
        fs::create_directories(staged(file).parent_path());
        const bool is_secret = file.content == &Credentials::key;
        if (const auto error = files::write_own_file(
                staged(file), first_line + credentials.*file.content,
                is_secret ? files::Readers::owner : files::Readers::everybody))
            throw service::Failure(error->message);
    }
    for (const TlsFile& file : tls_files) fs::rename(staged(file), etc_ / file.name);
}

void TlsFiles::remove() const {
    for (const TlsFile& file : tls_files) {
        fs::remove(etc_ / file.name);
        fs::remove((etc_ / file.name).concat(".next"));
    }
    std::error_code not_empty;
    for (const char* folder : {"pki/libvirt/private", "pki/libvirt", "pki/CA"}) {
        if (!fs::is_symlink(etc_ / folder)) fs::remove(etc_ / folder, not_empty);
    }
}

}  // namespace inquest::vmguard::migration
