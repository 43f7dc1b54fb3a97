#include "server/commands/saves.h"

#include <utility>

#include "server/config/redis_data.h"
#include "server/export/dump_file.h"
#include "server/export/file_exporter.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

using StepDone = std::function<void(const Status&)>;

void MakeCheckpoint(Worker& worker, StepDone done) {
  const uint64_t started_us = worker.loop().MonotonicUs();
  worker.node().Checkpoint([&worker, started_us, done = std::move(done)](const Status& status) {
    const uint64_t took_ms = (worker.loop().MonotonicUs() - started_us) / 1000;
    const uint64_t threshold_ms = worker.config().latency_monitor_threshold_ms;
    if (threshold_ms != 0 && took_ms >= threshold_ms)
      worker.state().latency.Add("checkpoint", worker.loop().WallMs() / 1000, took_ms);
    status.ok() ? worker.log().Notice("Checkpoint made in {} ms", took_ms)
                : worker.log().Warning("The checkpoint failed: {}", status.message());
    done(status);
  });
}

// On the first loop.
void ExportToDump(Worker& worker, StepDone done) {
  const std::string path = worker.config().dir + "/" + worker.config().dbfilename;
  const auto end = [&worker, path, done = std::move(done)](const Result<FileExporter::Written>& written) {
    written.ok() ? worker.log().Notice("Saved {} keys to {}", written->keys, path)
                 : worker.log().Warning("Cannot save to {}: {}", path, written.status().message());
    done(written.status());
  };
  // The export would try for ten seconds, and hold up a shutdown.
  if (WhyNotReady(*worker.node().Health(), worker.loop().MonotonicUs()) == "no_quorum")
    return end(Status::Unavailable("too few nodes are in reach to read all keys"));
  worker.state().dump_exporter->Export(
      std::make_unique<DumpFile>(path, worker.node().View()->self, worker.node().DiskSpace().reserve_bytes,
                                 &worker.log()),
      worker.config().export_format, end);
}

void WriteDump(Worker& worker, StepDone done) {
  if (worker.state().dump_exporter == nullptr) return done(Status::Unavailable("this node writes no files"));
  worker.state().Post(0, [&worker, done = std::move(done)](Worker& first) {
    ExportToDump(first, [&worker, done](const Status& status) {
      worker.loop().Post([done, status] { done(status); });
    });
  });
}

void EndSave(Worker& worker, const Status& status) {
  SaveState& state = worker.state().save;
  const std::lock_guard lock(state.mutex);
  state.in_progress = false;
  state.last_ok = status.ok();
  state.last_duration_s = static_cast<int64_t>((worker.loop().MonotonicUs() - state.started_us) / 1'000'000);
  if (!status.ok()) return;
  state.last_save_s = worker.loop().WallMs() / 1000;
  ++state.saves;
}

}  // namespace

bool BeginSave(Worker& worker) {
  SaveState& state = worker.state().save;
  const std::lock_guard lock(state.mutex);
  if (state.in_progress) return false;
  state.in_progress = true;
  state.started_us = worker.loop().MonotonicUs();
  return true;
}

void RunSave(Worker& worker, std::function<void(const Saved&)> done) {
  const auto end = [&worker, done = std::move(done)](const Saved& saved) {
    EndSave(worker, saved.status);
    done(saved);
  };
  const SaveFormat format = worker.config().save_format;
  if (format == SaveFormat::kRdb) return WriteDump(worker, [end](const Status& status) { end({status}); });
  MakeCheckpoint(worker, [&worker, format, end](const Status& made) {
    // If the file exists, a script that was written for Redis may copy it.
    if (!made.ok() || format == SaveFormat::kCheckpoint || !FindRedisSnapshot(worker.config()))
      return end({made, made.ok()});
    WriteDump(worker, [end](const Status& written) { end({written, true}); });
  });
}

}  // namespace orrery::server
