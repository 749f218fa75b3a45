// Finds the RBD images of a domain, with the monitors and the secret that its XML names.
#pragma once

#include "vmguard/domain/rbd_image.hpp"

#include <string>

namespace inquest::vmguard {

/// It opens a connection of its own when it first needs one.
domain::ImageFinder libvirt_image_finder(const std::string& uri);

}  // namespace inquest::vmguard
