#pragma once

#include <span>
#include <string_view>

namespace orrery::server {

struct PageFile {
  std::string_view name;
  std::string_view content;
};

/// The files of the folder `page`. The build embeds them (cmake/EmbedPage.cmake).
std::span<const PageFile> PageFiles();

}  // namespace orrery::server
