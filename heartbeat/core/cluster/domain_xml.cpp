#include "heartbeat/core/cluster/domain_xml.hpp"

#include "heartbeat/core/settings/digest.hpp"

#include <utility>

namespace inquest {

/// A text that is too long is none: no state has room for it.
DomainXml::DomainXml(std::string text) {
    if (text.empty() || text.size() > domain_xml_bytes_max) return;
    Digest digest;
    digest.add(text);
    digest_ = digest.value();
    bytes_ = static_cast<std::uint16_t>(text.size());
    text_ = std::make_shared<const std::string>(std::move(text));
}

DomainXml DomainXml::named(std::uint64_t digest, std::uint16_t bytes) {
    DomainXml xml;
    xml.digest_ = digest;
    xml.bytes_ = bytes;
    return xml;
}

}  // namespace inquest
