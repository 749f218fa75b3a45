// One transfer of libcurl.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"

#include <array>
#include <curl/curl.h>
#include <optional>
#include <string>
#include <vector>

namespace inquest::notify {

/// By default a transfer checks certificates, and follows no redirect.
class Transfer {
 public:
    Transfer(const std::string& url, const char* protocols, Duration timeout);
    ~Transfer();
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;

    template <typename Value>
    void set(CURLoption option, Value value) {
        if (result_ == CURLE_OK) result_ = curl_easy_setopt(handle_, option, value);
    }

    /// A transfer takes one list only.
    void set_list(CURLoption option, const std::vector<std::string>& items);

    /// Fails unless the server's last status is from 200 to 299.
    std::optional<Error> perform();

    CURLcode result() const { return result_; }

    /// Returns the start of the answer's body, which may repeat a secret.
    const std::string& body() const { return body_; }

 private:
    CURL* handle_ = curl_easy_init();
    curl_slist* list_ = nullptr;
    CURLcode result_ = CURLE_OK;
    std::array<char, CURL_ERROR_SIZE> error_{};
    std::string body_;
};

}  // namespace inquest::notify
