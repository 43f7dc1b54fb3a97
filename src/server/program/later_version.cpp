#include "server/program/later_version.h"

#include <cstdlib>

#include "orrery/base/codec.h"

namespace orrery::server {
namespace {

constexpr uint8_t kUnknownType = 250;

class UnknownMessageTransport final : public runtime::Transport {
 public:
  explicit UnknownMessageTransport(runtime::Transport* transport) : transport_(*transport) {}

  void Send(NodeId peer, std::string frame) override {
    Encoder out(&frame);
    out.PutU8(kUnknownType);
    out.PutBytes("of a later version");
    transport_.Send(peer, std::move(frame));
  }
  size_t UnsentBytes(NodeId peer) const override { return transport_.UnsentBytes(peer); }

 private:
  runtime::Transport& transport_;
};

}  // namespace

std::optional<runtime::PeerVersions> PretendedVersions() {
  const char* text = std::getenv("ORRERY_TEST_PEER_VERSIONS");
  if (text == nullptr) return std::nullopt;
  char* dash = nullptr;
  const auto min = static_cast<uint8_t>(std::strtoul(text, &dash, 10));
  if (*dash != '-') return std::nullopt;
  return runtime::PeerVersions{min, static_cast<uint8_t>(std::strtoul(dash + 1, nullptr, 10))};
}

void LaterVersion::AdjustShard(size_t /*loop*/, replication::Shard::Parts* parts) {
  if (std::getenv("ORRERY_TEST_UNKNOWN_MESSAGES") == nullptr) return;
  parts->transport =
      transports_.emplace_back(std::make_unique<UnknownMessageTransport>(parts->transport)).get();
}

}  // namespace orrery::server
