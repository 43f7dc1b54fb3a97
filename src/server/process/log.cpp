#include "server/process/log.h"

#include <spdlog/formatter.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>

#include "server/process/log_line.h"

namespace orrery::server {
namespace {

class LineFormatter final : public spdlog::formatter {
 public:
  LineFormatter(LogFormat format, LogTimeFormat time_format) : format_(format), time_format_(time_format) {}

  void format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& out) override {
    const auto unix_ms =
        static_cast<uint64_t>(message.time.time_since_epoch() / std::chrono::milliseconds(1));
    const std::string line = FormatLogLine(
        {getpid(), unix_ms, LevelOf(message.level), {message.payload.data(), message.payload.size()}},
        format_, time_format_);
    out.append(line.data(), line.data() + line.size());
  }
  std::unique_ptr<formatter> clone() const override {
    return std::make_unique<LineFormatter>(format_, time_format_);
  }

 private:
  static LogLevel LevelOf(spdlog::level::level_enum level) {
    if (level <= spdlog::level::debug) return LogLevel::kDebug;
    if (level == spdlog::level::info) return LogLevel::kVerbose;
    return level == spdlog::level::warn ? LogLevel::kNotice : LogLevel::kWarning;
  }

  const LogFormat format_;
  const LogTimeFormat time_format_;
};

class FunctionSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit FunctionSink(std::function<void(std::string_view)> receive) : receive_(std::move(receive)) {}

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    receive_({message.payload.data(), message.payload.size()});
  }
  void flush_() override {}

  std::function<void(std::string_view)> receive_;
};

/// Appends to a file, and opens the path again when logrotate has moved the file away.
class FileSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit FileSink(std::string path)
      : path_(std::move(path)), file_(std::make_unique<File>(path_)), inode_(InodeAtPath()) {}

 private:
  using File = spdlog::sinks::basic_file_sink_st;

  ino_t InodeAtPath() const {
    struct stat facts{};
    return stat(path_.c_str(), &facts) == 0 ? facts.st_ino : 0;
  }
  // After a failure, the old file serves until the path changes again.
  void Reopen() {
    try {
      file_ = std::make_unique<File>(path_);
    } catch (const spdlog::spdlog_ex& error) {
      file_->log({{}, spdlog::level::err, error.what()});
    }
    file_->set_formatter(formatter_->clone());
    inode_ = InodeAtPath();
  }
  void sink_it_(const spdlog::details::log_msg& message) override {
    if (InodeAtPath() != inode_) Reopen();
    file_->log(message);
  }
  void flush_() override { file_->flush(); }
  void set_formatter_(std::unique_ptr<spdlog::formatter> formatter) override {
    file_->set_formatter(formatter->clone());
    formatter_ = std::move(formatter);
  }

  const std::string path_;
  std::unique_ptr<File> file_;
  ino_t inode_;
};

spdlog::level::level_enum ToSpdlog(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kVerbose:
      return spdlog::level::info;
    case LogLevel::kNotice:
      return spdlog::level::warn;
    case LogLevel::kWarning:
    case LogLevel::kNothing:  // no message has this level
      break;
  }
  return spdlog::level::err;
}

}  // namespace

struct Log::Impl {
  explicit Impl(spdlog::sink_ptr sink) : logger("orrery", std::move(sink)) {
    logger.set_formatter(std::make_unique<LineFormatter>(LogFormat::kLegacy, LogTimeFormat::kLegacy));
    logger.set_level(spdlog::level::trace);
    logger.flush_on(spdlog::level::debug);
    logger.set_error_handler([](const std::string&) {});
  }
  spdlog::logger logger;
};

Result<std::unique_ptr<Log>> Log::Open(const std::string& file, LogLevel level) {
  try {
    spdlog::sink_ptr sink;
    if (file.empty()) {
      sink = std::make_shared<spdlog::sinks::stdout_sink_mt>();
    } else {
      sink = std::make_shared<FileSink>(file);
    }
    return std::unique_ptr<Log>(new Log(std::make_unique<Impl>(std::move(sink)), level));
  } catch (const spdlog::spdlog_ex& error) {
    return Status::IoError(std::string("Can't open the log file: ") + error.what());
  }
}

std::unique_ptr<Log> Log::To(std::function<void(std::string_view)> receive, LogLevel level) {
  auto sink = std::make_shared<FunctionSink>(std::move(receive));
  return std::unique_ptr<Log>(new Log(std::make_unique<Impl>(std::move(sink)), level));
}

Log::Log(std::unique_ptr<Impl> impl, LogLevel level) : impl_(std::move(impl)), level_(level) {}
Log::~Log() = default;

void Log::Configure(const Config& config) {
  SetLevel(config.loglevel);
  impl_->logger.set_formatter(std::make_unique<LineFormatter>(config.log_format, config.log_time_format));
}

void Log::Write(LogLevel level, std::string_view text) {
  if (Wants(level)) impl_->logger.log(ToSpdlog(level), text);
}

void Log::Flush() {
  impl_->logger.flush();
}

}  // namespace orrery::server
