#pragma once

#include <memory>
#include <string>

#include "server/export/export_walk.h"
#include "server/worker/worker.h"

namespace orrery::server {

/// Whether the cluster follows a server whose snapshot it has not loaded yet.
bool HasPartialCopy(Worker& worker);
inline constexpr std::string_view kPartialCopy =
    "the cluster has not loaded the snapshot of its own master yet";

/// The first auxiliary field of each export.
inline constexpr std::string_view kVersionProperty = "orrery-ver";

/// Makes one RDB file of the whole cluster, no faster than a subclass takes it. Owned by its callbacks, on
/// the worker's loop.
class ClusterExport : public std::enable_shared_from_this<ClusterExport> {
 public:
  struct Contents {
    rdb::ExportFormat format = rdb::ExportFormat::kAuto;
    bool has_keys = true;
    bool has_functions = true;
    uint8_t read_quorum = 0;  ///< 0: the setting
    uint8_t write_quorum = 0;
  };

  virtual ~ClusterExport() = default;

 protected:
  ClusterExport(Worker* worker, const Contents& contents);

  void Begin();
  /// Call this when the destination can take more bytes.
  void ContinueSoon();
  /// After this or Fail, no virtual function is called.
  void End() { has_ended_ = true; }
  void Fail(const std::string& why);

  Worker& worker() const { return worker_; }
  const ExportWalk& walk() const { return walk_; }
  rdb::ExportFormat format() const { return format_; }
  uint32_t databases() const { return databases_; }

  /// Runs whenever the export may go on. It must call Produce if it wants more of the file.
  virtual void Continue() = 0;
  void Produce();
  virtual Status Write(std::string bytes) = 0;
  /// All bytes have gone to Write.
  virtual void OnFileEnd() = 0;
  virtual void OnFailure(const std::string& why) = 0;
  /// Runs once a second.
  virtual void OnTick() {}

 private:
  void BeginFile(rdb::ExportFormat chosen);
  void Ask(const ExportWalk::Read& read);
  void WriteKeys();
  void ScheduleTick();

  Worker& worker_;
  const Contents contents_;
  const uint32_t databases_;
  rdb::ExportFormat format_;  ///< kAuto during a first walk, which only looks for expiring fields
  rdb::Writer writer_;
  ExportWalk walk_;
  bool is_continuation_posted_ = false;
  bool has_ended_ = false;
};

}  // namespace orrery::server
