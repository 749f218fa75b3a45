#include "dashboards/webd/node_certificate.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/config/proxmox_page.hpp"

#include <boost/asio/ssl/context.hpp>

#include <utility>

namespace inquest::web {
namespace {

/// nullptr also in the middle of a renewal, when the key is not the certificate's.
std::shared_ptr<TlsContext> context_with(const std::string& pem) {
    auto context = std::make_shared<TlsContext>(TlsContext::tls_server);
    context->set_options(TlsContext::no_tlsv1 | TlsContext::no_tlsv1_1);
    SSL_CTX* const native = context->native_handle();
    // OpenSSL would ask the terminal for the password of an encrypted key.
    ::SSL_CTX_set_default_passwd_cb(native, [](char*, int, int, void*) { return -1; });
    boost::system::error_code error;
    context->use_certificate_chain(boost::asio::buffer(pem), error);
    if (!error) context->use_private_key(boost::asio::buffer(pem), TlsContext::pem, error);
    const bool is_usable = !error && ::SSL_CTX_check_private_key(native) == 1 &&
                           ::SSL_CTX_set_cipher_list(native, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1;
    return is_usable ? context : nullptr;
}

}  // namespace

TlsContext* NodeCertificate::context() {
    constexpr const char* program = "inquest-webd";
    const std::string pem =
        files::read_whole(file_, config::page_certificate_bytes_max).value_or("");
    if (std::exchange(last_pem_, pem) == pem) return context_.get();
    if (pem.empty()) {
        loading_.succeed();  // inquest-guardd reports a copy that fails
        service::log_warning(program,
                             "waiting for the node's certificate: inquest-guardd and pve-cluster "
                             "must run");
    } else if (const auto fresh = context_with(pem)) {
        context_ = fresh;
        loading_.succeed();
        service::log_line(program, "the node's certificate is in use");
    } else {
        const std::string why =
            "the certificate from /etc/pve/local is ignored: it is invalid, or "
            "does not match its key";
        loading_.fail(why);
        service::log_warning(program, why);
    }
    return context_.get();
}

}  // namespace inquest::web
