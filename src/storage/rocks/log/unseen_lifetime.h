#pragma once

#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

namespace orrery::storage {

/// For an object of ours that RocksDB owns and passes among its threads. RocksDB guarantees that every use
/// comes after the object's creation and before its destruction. ThreadSanitizer cannot see that, because the
/// distribution builds RocksDB without it, so this class tells it. It states no order between two uses. In
/// other builds, it does nothing.
class UnseenLifetime {
 public:
  /// A use that lasts until the end of a scope.
  class Use {
   public:
    explicit Use(UnseenLifetime& lifetime) : lifetime_(lifetime) { Acquire(&lifetime_.begun_); }
    ~Use() { Release(&lifetime_.used_); }
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;

   private:
    UnseenLifetime& lifetime_;
  };

  /// Call these last in the constructor and first in the destructor.
  void Begin() { Release(&begun_); }
  void End() {
    Acquire(&begun_);
    Acquire(&used_);
  }

 private:
#ifdef __SANITIZE_THREAD__
  static void Release(char* order) { __tsan_release(order); }
  static void Acquire(char* order) { __tsan_acquire(order); }
#else
  static void Release(char* /*order*/) {}
  static void Acquire(char* /*order*/) {}
#endif

  // Only their addresses matter.
  char begun_ = 0;
  char used_ = 0;
};

}  // namespace orrery::storage
