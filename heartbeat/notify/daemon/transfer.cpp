#include "heartbeat/notify/daemon/transfer.hpp"

#include "heartbeat/wire/bytes/sanitize.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace inquest::notify {
namespace {

std::size_t keep_body(char* bytes, std::size_t size, std::size_t count, void* text) {
    constexpr std::size_t bytes_max = 64 << 10;
    auto& body = *static_cast<std::string*>(text);
    if (body.size() < bytes_max) body.append(bytes, size * count);
    return size * count;
}

}  // namespace

Transfer::Transfer(const std::string& url, const char* protocols, Duration timeout) {
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_PROTOCOLS_STR, protocols);
    // libcurl takes 0 for no limit.
    set(CURLOPT_TIMEOUT_MS, std::max<long>(timeout / std::chrono::milliseconds(1), 1));
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_WRITEFUNCTION, keep_body);
    set(CURLOPT_WRITEDATA, &body_);
}

Transfer::~Transfer() {
    curl_easy_cleanup(handle_);
    curl_slist_free_all(list_);
}

void Transfer::set_list(CURLoption option, const std::vector<std::string>& items) {
    for (const std::string& item : items) list_ = curl_slist_append(list_, item.c_str());
    set(option, list_);
}

std::optional<Error> Transfer::perform() {
    if (result_ == CURLE_OK) result_ = curl_easy_perform(handle_);
    if (result_ != CURLE_OK)
        return Error{wire::sanitize(error_[0] != 0 ? error_.data() : curl_easy_strerror(result_),
                                    error_.size())};
    long code = 0;
    curl_easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &code);
    if (code / 100 == 2) return std::nullopt;
    return Error{fmt::format("the server answered with the status {}", code)};
}

}  // namespace inquest::notify
