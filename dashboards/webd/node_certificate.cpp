#include "dashboards/webd/node_certificate.hpp"

#include "heartbeat/files/reading.hpp"
#include "heartbeat/service/log_line.hpp"

#include <boost/asio/ssl/context.hpp>
#include <fmt/format.h>

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

namespace inquest::web {
namespace {

constexpr std::chrono::seconds certificate_interval{3};
constexpr std::size_t pem_bytes_max = 64 * 1024;

struct CertificateFiles {
    std::string stem;
    std::string chain;  ///< empty, like the key, where it cannot be read
    std::string key;

    bool operator==(const CertificateFiles&) const = default;
    bool is_complete() const { return !chain.empty() && !key.empty(); }
};

CertificateFiles read_certificate(const std::string& stem) {
    return {stem, files::read_start(stem + ".pem", pem_bytes_max).value_or(""),
            files::read_start(stem + ".key", pem_bytes_max).value_or("")};
}

/// Chooses as pveproxy does.
CertificateFiles read_node_certificate() {
    const CertificateFiles custom = read_certificate("/etc/pve/local/pveproxy-ssl");
    return custom.is_complete() ? custom : read_certificate("/etc/pve/local/pve-ssl");
}

/// nullptr also in the middle of a renewal, when the key is not the certificate's.
std::shared_ptr<TlsContext> context_with(const CertificateFiles& pem) {
    auto context = std::make_shared<TlsContext>(TlsContext::tls_server);
    context->set_options(TlsContext::no_tlsv1 | TlsContext::no_tlsv1_1);
    SSL_CTX* const native = context->native_handle();
    // OpenSSL would ask the terminal for the password of an encrypted key.
    ::SSL_CTX_set_default_passwd_cb(native, [](char*, int, int, void*) { return -1; });
    boost::system::error_code error;
    context->use_certificate_chain(boost::asio::buffer(pem.chain), error);
    if (!error) context->use_private_key(boost::asio::buffer(pem.key), TlsContext::pem, error);
    const bool is_usable = !error && ::SSL_CTX_check_private_key(native) == 1 &&
                           ::SSL_CTX_set_cipher_list(native, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1;
    return is_usable ? context : nullptr;
}

}  // namespace

struct NodeCertificate::Inbox {
    std::optional<CertificateFiles> exchange(std::optional<CertificateFiles> next) {
        const std::lock_guard lock(mutex);
        pem.swap(next);
        return next;
    }

    std::mutex mutex;
    std::optional<CertificateFiles> pem;
};

NodeCertificate::NodeCertificate() : inbox_(std::make_shared<Inbox>()) {
    std::thread(follow, std::weak_ptr(inbox_)).detach();
}

void NodeCertificate::follow(const std::weak_ptr<Inbox>& inbox) {
    for (CertificateFiles last; !inbox.expired();
         std::this_thread::sleep_for(certificate_interval)) {
        const CertificateFiles pem = read_node_certificate();
        if (std::exchange(last, pem) == pem) continue;
        if (!pem.is_complete())
            service::log_warning("inquest-webd",
                                 "cannot read the certificate in /etc/pve/local: if pve-cluster "
                                 "runs, `inquest setup` grants the access");
        else if (const auto open = inbox.lock())
            open->exchange(pem);
    }
}

TlsContext* NodeCertificate::context() {
    if (const auto pem = inbox_->exchange(std::nullopt)) {
        const auto fresh = context_with(*pem);
        if (fresh) context_ = fresh;
        service::log_line(
            "inquest-webd",
            fmt::format(
                "{}.pem {}", pem->stem,
                fresh ? "is in use" : "is ignored: it is invalid, or does not match its key"));
    }
    return context_.get();
}

}  // namespace inquest::web
