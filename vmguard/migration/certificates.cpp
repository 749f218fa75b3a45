#include "vmguard/migration/certificates.hpp"

#include "heartbeat/base/service/failure.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <memory>

namespace inquest::vmguard::migration {
namespace {

using PrivateKey = std::unique_ptr<gnutls_x509_privkey_int, decltype(&gnutls_x509_privkey_deinit)>;
using Certificate = std::unique_ptr<gnutls_x509_crt_int, decltype(&gnutls_x509_crt_deinit)>;
using Derived = std::array<unsigned char, 32>;

constexpr std::chrono::years lifetime{10};
/// A clock outside these years is wrong.
constexpr std::chrono::year earliest_year{2026}, latest_year{2200};

void require(int result) {
    if (result < 0)
        throw service::Failure(std::string("GnuTLS cannot issue the certificate: ") +
                               gnutls_strerror(result));
}

/// Nodes of all releases must derive the same authority, so the labels never change.
Derived derive(std::span<const std::byte> cluster_key, const std::string& purpose) {
    const std::string label = "inquest live migration 1 " + purpose;
    Derived bytes{};
    require(gnutls_hmac_fast(GNUTLS_MAC_SHA256, cluster_key.data(), cluster_key.size(),
                             label.data(), label.size(), bytes.data()));
    return bytes;
}

PrivateKey ed25519_key(const Derived& seed) {
    // PKCS #8 (RFC 8410, section 7) is the one form from which GnuTLS computes the public key.
    std::array<unsigned char, 48> der{0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06,
                                      0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20};
    std::copy_backward(seed.begin(), seed.end(), der.end());
    gnutls_x509_privkey_t raw = nullptr;
    require(gnutls_x509_privkey_init(&raw));
    PrivateKey key(raw, gnutls_x509_privkey_deinit);
    const gnutls_datum_t data{der.data(), static_cast<unsigned>(der.size())};
    require(gnutls_x509_privkey_import_pkcs8(raw, &data, GNUTLS_X509_FMT_DER, nullptr,
                                             GNUTLS_PKCS_PLAIN));
    return key;
}

Certificate unsigned_certificate(const PrivateKey& key, const std::string& subject, Derived serial,
                                 std::chrono::year end) {
    constexpr std::size_t serial_bytes = 16;
    gnutls_x509_crt_t raw = nullptr;
    require(gnutls_x509_crt_init(&raw));
    Certificate certificate(raw, gnutls_x509_crt_deinit);
    serial.front() = 1;  // positive, without a leading zero
    require(gnutls_x509_crt_set_version(raw, 3));
    require(gnutls_x509_crt_set_serial(raw, serial.data(), serial_bytes));
    require(gnutls_x509_crt_set_dn(raw, subject.c_str(), nullptr));
    require(gnutls_x509_crt_set_key(raw, key.get()));
    require(gnutls_x509_crt_set_activation_time(raw, 0));
    require(gnutls_x509_crt_set_expiration_time(
        raw, std::chrono::system_clock::to_time_t(std::chrono::sys_days(end / 1 / 1))));
    return certificate;
}

void add_address(const Certificate& certificate, const std::string& address) {
    const bool is_ipv4 = address.find(':') == std::string::npos;
    in6_addr bytes{};
    if (::inet_pton(is_ipv4 ? AF_INET : AF_INET6, address.c_str(), &bytes) != 1)
        throw service::Failure(address + " is no IP address");
    require(gnutls_x509_crt_set_subject_alt_name(certificate.get(), GNUTLS_SAN_IPADDRESS, &bytes,
                                                 is_ipv4 ? sizeof(in_addr) : sizeof(in6_addr),
                                                 GNUTLS_FSAN_APPEND));
}

std::string take_text(const gnutls_datum_t& data) {
    std::string text(data.data, data.data + data.size);
    gnutls_free(data.data);
    return text;
}

std::string signed_pem(const Certificate& certificate, const Certificate& issuer,
                       const PrivateKey& issuer_key) {
    require(gnutls_x509_crt_sign2(certificate.get(), issuer.get(), issuer_key.get(),
                                  GNUTLS_DIG_SHA512, 0));
    gnutls_datum_t pem{};
    require(gnutls_x509_crt_export2(certificate.get(), GNUTLS_X509_FMT_PEM, &pem));
    return take_text(pem);
}

std::string key_pem(const PrivateKey& key) {
    gnutls_datum_t pem{};
    require(gnutls_x509_privkey_export2_pkcs8(key.get(), GNUTLS_X509_FMT_PEM, nullptr,
                                              GNUTLS_PKCS_PLAIN, &pem));
    return take_text(pem);
}

}  // namespace

std::string subject_of(const std::string& node) { return "CN=" + node; }

Credentials issue(std::span<const std::byte> cluster_key, const std::string& node,
                  const std::vector<std::string>& addresses, std::chrono::year now) {
    const std::chrono::year end = std::clamp(now, earliest_year, latest_year) + lifetime;
    std::string serial = "serial " + std::to_string(static_cast<int>(end));

    const PrivateKey authority_key = ed25519_key(derive(cluster_key, "authority"));
    const Certificate authority = unsigned_certificate(authority_key, "CN=Inquest live migration",
                                                       derive(cluster_key, serial), end);
    require(gnutls_x509_crt_set_basic_constraints(authority.get(), 1, 0));
    require(gnutls_x509_crt_set_key_usage(authority.get(), GNUTLS_KEY_KEY_CERT_SIGN));

    serial += " " + node;
    for (const std::string& address : addresses) serial += " " + address;
    const PrivateKey key = ed25519_key(derive(cluster_key, "node " + node));
    const Certificate own =
        unsigned_certificate(key, subject_of(node), derive(cluster_key, serial), end);
    // No key usage: libvirt would then demand key encipherment, which Ed25519 cannot do.
    require(gnutls_x509_crt_set_basic_constraints(own.get(), 0, -1));
    for (const char* purpose : {GNUTLS_KP_TLS_WWW_SERVER, GNUTLS_KP_TLS_WWW_CLIENT})
        require(gnutls_x509_crt_set_key_purpose_oid(own.get(), purpose, 0));
    for (const std::string& address : addresses) add_address(own, address);

    return {signed_pem(authority, authority, authority_key),
            signed_pem(own, authority, authority_key), key_pem(key)};
}

}  // namespace inquest::vmguard::migration
