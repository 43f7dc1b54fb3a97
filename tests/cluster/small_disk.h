#pragma once

#include <sys/mount.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

namespace orrery::cluster {

/// Mounts a small in-memory file system at a node's directory for the life of this object. Requires root.
class SmallDisk {
 public:
  explicit SmallDisk(std::string dir, const std::string& size = "64m") : dir_(std::move(dir)) {
    mounted_ = ::mount("tmpfs", dir_.c_str(), "tmpfs", 0, ("size=" + size).c_str()) == 0;
  }
  // Unmounts lazily, because the node may still run. The file system disappears with its last open file.
  ~SmallDisk() {
    if (mounted_) ::umount2(dir_.c_str(), MNT_DETACH);
  }
  SmallDisk(const SmallDisk&) = delete;
  SmallDisk& operator=(const SmallDisk&) = delete;

  bool mounted() const { return mounted_; }
  void Fill() const {
    std::ofstream ballast(Ballast(), std::ios::binary);
    const std::string block(4096, 'x');
    while (ballast.write(block.data(), static_cast<std::streamsize>(block.size())).flush()) {
    }
  }
  void FillAllBut(size_t bytes) const {
    Fill();
    std::filesystem::resize_file(Ballast(), std::filesystem::file_size(Ballast()) - bytes);
  }
  void Free() const { std::filesystem::remove(Ballast()); }

 private:
  std::string Ballast() const { return dir_ + "/ballast"; }
  std::string dir_;
  bool mounted_ = false;
};

}  // namespace orrery::cluster
