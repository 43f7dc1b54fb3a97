#pragma once

#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

namespace orrery::storage {

/// An order between threads that RocksDB guarantees, but that ThreadSanitizer cannot see, because the
/// distribution builds RocksDB without it. Whatever a thread does before Release happens before whatever
/// another thread does after a later Acquire. In other builds, both do nothing.
///
/// State only what RocksDB really guarantees: a false order hides races.
class UnseenOrder {
 public:
#ifdef __SANITIZE_THREAD__
  void Release() const {
    __tsan_release(const_cast<UnseenOrder*>(this));
  }
  void Acquire() const {
    __tsan_acquire(const_cast<UnseenOrder*>(this));
  }
#else
  void Release() const {}
  void Acquire() const {}
#endif
};

/// For an object of ours that RocksDB owns and passes among its threads. Every use comes after its creation
/// and before its destruction. This states no order between two uses.
class UnseenLifetime {
 public:
  /// A use that lasts until the end of a scope.
  class Use {
   public:
    explicit Use(const UnseenLifetime& lifetime) : lifetime_(lifetime) { lifetime_.BeforeUse(); }
    ~Use() { lifetime_.AfterUse(); }
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;

   private:
    const UnseenLifetime& lifetime_;
  };

  /// Call these last in the constructor and first in the destructor.
  void Begin() const { begun_.Release(); }
  void End() const {
    begun_.Acquire();
    used_.Acquire();
  }

  void BeforeUse() const { begun_.Acquire(); }
  void AfterUse() const { used_.Release(); }

 private:
  UnseenOrder begun_;
  UnseenOrder used_;
};

/// RocksDB writes one group of batches at a time. The thread of one caller writes the whole group, while the
/// other callers wait.
inline constinit UnseenOrder write_queue_order;

}  // namespace orrery::storage
