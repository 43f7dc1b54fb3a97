#include "server/export/file_exporter.h"

#include <utility>

#include "server/export/cluster_export.h"

namespace orrery::server {
namespace {

constexpr size_t kUnwrittenBytesMax = size_t{4} << 20;

}  // namespace

/// Only the thread for files uses the RdbFile.
class FileExporter::Job final : public ClusterExport {
 public:
  Job(FileExporter* owner, std::unique_ptr<RdbFile> file, rdb::ExportFormat wanted, Done done)
      : ClusterExport(&owner->worker_, {.format = wanted}),
        owner_(*owner),
        file_(std::move(file)),
        done_(std::move(done)) {}

  using ClusterExport::Begin;
  using ClusterExport::End;

 private:
  /// Runs the step on the thread for files, and then `next` on the loop, unless a step has failed.
  void WithFile(std::function<Status()> step, std::function<void()> next) {
    owner_.files_.Post([self = shared_from_this(), this, work = std::move(step), then = std::move(next)] {
      if (file_ == nullptr) return;
      const Status status = work();
      if (!status.ok()) file_.reset();
      worker().loop().Post([self, this, status, then] { status.ok() ? then() : Fail(status.message()); });
    });
  }

  void Continue() override {
    if (!is_written_ && unwritten_bytes_ < kUnwrittenBytesMax) Produce();
  }

  Status Write(std::string bytes) override {
    const size_t size = bytes.size();
    unwritten_bytes_ += size;
    WithFile([this, piece = std::move(bytes)] { return file_->Append(piece); },
             [this, size] {
               unwritten_bytes_ -= size;
               ContinueSoon();
             });
    return Status::Ok();
  }

  void OnFileEnd() override {
    is_written_ = true;
    written_.keys = walk().keys();
    WithFile([this] { return Complete(); },
             [this] {
               End();
               done_(written_);
             });
  }

  /// On the thread for files.
  Status Complete() {
    if (Status s = file_->Complete(written_.keys, owner_.is_stopping_); !s.ok()) return s;
    written_.path = file_->path();
    written_.bytes = file_->bytes();
    file_.reset();
    return Status::Ok();
  }

  void OnFailure(const std::string& why) override {
    owner_.files_.Post([self = shared_from_this(), this] { file_.reset(); });
    done_(Status::IoError(why));
  }

  FileExporter& owner_;
  std::unique_ptr<RdbFile> file_;  ///< null once it is complete, or has failed
  Done done_;
  Written written_;
  size_t unwritten_bytes_ = 0;
  bool is_written_ = false;
};

FileExporter::~FileExporter() {
  if (const auto job = job_.lock()) job->End();
  is_stopping_ = true;
  files_.Stop();
}

void FileExporter::Export(std::unique_ptr<RdbFile> file, rdb::ExportFormat format, Done done) {
  const auto job = std::make_shared<Job>(this, std::move(file), format, std::move(done));
  job_ = job;
  job->Begin();
}

}  // namespace orrery::server
