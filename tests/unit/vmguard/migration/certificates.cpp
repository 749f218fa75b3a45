#include "vmguard/migration/certificates.hpp"

#include <doctest/doctest.h>

#include <array>
#include <chrono>
#include <gnutls/x509.h>
#include <memory>
#include <string>

namespace inquest::vmguard::migration::certificates_test {

using namespace std::chrono;

constexpr std::array<std::byte, 32> key{std::byte{1}}, next_key{std::byte{2}};

std::shared_ptr<gnutls_x509_crt_int> parsed(std::string pem) {
    gnutls_x509_crt_t certificate = nullptr;
    REQUIRE(gnutls_x509_crt_init(&certificate) == 0);
    const gnutls_datum_t data{reinterpret_cast<unsigned char*>(pem.data()),
                              static_cast<unsigned>(pem.size())};
    REQUIRE(gnutls_x509_crt_import(certificate, &data, GNUTLS_X509_FMT_PEM) == 0);
    return {certificate, gnutls_x509_crt_deinit};
}

bool trusts(const Credentials& judge, const Credentials& peer) {
    const auto authority = parsed(judge.authority);
    const std::array list{authority.get()};
    unsigned status = 0;
    REQUIRE(gnutls_x509_crt_verify(parsed(peer.certificate).get(), list.data(), 1,
                                   GNUTLS_VERIFY_DISABLE_TIME_CHECKS, &status) == 0);
    return status == 0;
}

TEST_CASE("nodes with the same cluster key trust each other, whenever they have renewed") {
    const Credentials n1 = issue(key, "n1", {"192.0.2.1"}, 2027y);
    const Credentials n2 = issue(key, "n2", {"192.0.2.2"}, 2031y);
    CHECK(trusts(n1, n2));
    CHECK(trusts(n2, n1));
    CHECK(n1.key != n2.key);
    CHECK(!trusts(issue(next_key, "n1", {"192.0.2.1"}, 2027y), n2));
}

TEST_CASE("a certificate names the addresses of its node, and no other") {
    const auto own = parsed(issue(key, "n1", {"192.0.2.1", "2001:db8::1"}, 2027y).certificate);
    CHECK(gnutls_x509_crt_check_hostname(own.get(), "192.0.2.1") != 0);
    CHECK(gnutls_x509_crt_check_hostname(own.get(), "2001:db8::1") != 0);
    CHECK(gnutls_x509_crt_check_hostname(own.get(), "192.0.2.2") == 0);
    CHECK(gnutls_x509_crt_get_ca_status(own.get(), nullptr) == 0);
    CHECK_THROWS(issue(key, "n1", {"slot-1"}, 2027y));
}

TEST_CASE("certificates change once a year, and outlast a wrong clock and years without power") {
    CHECK(issue(key, "n1", {}, 2027y) == issue(key, "n1", {}, 2027y));
    CHECK(issue(key, "n1", {}, 2027y) != issue(key, "n1", {}, 2028y));
    CHECK(issue(key, "n1", {}, 1970y) == issue(key, "n1", {}, 2026y));
    const Credentials late = issue(key, "n1", {}, 2045y);
    for (const std::string& pem : {late.authority, late.certificate}) {
        CHECK(gnutls_x509_crt_get_activation_time(parsed(pem).get()) == 0);
        CHECK(gnutls_x509_crt_get_expiration_time(parsed(pem).get()) ==
              system_clock::to_time_t(sys_days(2055y / 1 / 1)));
    }
}

}  // namespace inquest::vmguard::migration::certificates_test
