#pragma once

#include <bitset>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "orrery/replication/survey_result.h"
#include "orrery/storage/row_observer.h"
#include "replication/catch_up/catch_up.h"
#include "replication/context/shard_context.h"
#include "replication/hints/hint_service.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

class LoopMessenger;

/// Combines the answers of the nodes to one survey, slot by slot. Pure.
///
/// The number of keys in a slot is certain if at least max(R, W) of its homes have answered, all that
/// answered have the same clock and the same number, and no node keeps a hint for the slot. The slot's
/// coordinator would have returned the same number: a quorum read makes sure of R equal clocks, and replies
/// wait until W nodes have what these clocks cover.
class SurveyTally {
 public:
  void Add(NodeId from, SurveyReplyMessage reply);
  /// Takes the homes and the quorums of each slot from the context.
  KeySurvey Result(const ShardContext& context, const SurveyQuery& query) const;

 private:
  class Reader;
  static void Judge(SlotId slot, const ShardContext& context, const SurveyQuery& query,
                    std::span<Reader> readers, KeySurvey* survey);

  std::map<NodeId, std::vector<SurveyReplyMessage>> replies_;
  std::bitset<kSlotCount> hinted_;
  causality::HybridTime oldest_flush_ = 0;
};

/// Asks every node in reach how many keys its slots have: one question for each node instead of one for each
/// slot. Also answers the surveys of other nodes, with what this node has committed. Owned by the Shard; used
/// on its loop.
class KeySurveyor {
 public:
  using Done = std::function<void(const KeySurvey&)>;

  /// observer: counts the keys. If it is nullptr or cannot count, all slots with rows remain in doubt.
  KeySurveyor(ShardContext* context, const CatchUp* catch_up, const HintService* hints,
              storage::RowObserver* observer);

  /// Calls done once, on this loop and after Ask has returned: when all nodes have answered, or after
  /// kPatienceUs. If the same survey is under way, its answers may be too old. All who ask meanwhile share
  /// the next one.
  void Ask(const SurveyQuery& query, Done done);

  /// All surveys of the database report the flush until the caller drops the result.
  std::shared_ptr<const RunningFlush> BeginFlush(std::optional<uint8_t> db);

  void OnSurvey(NodeId from, const SurveyMessage& message);
  void OnReply(NodeId from, const SurveyReplyMessage& message);
  void OnPeerDown(NodeId peer);
  /// Call this after each commit. Answers the surveys that arrived in the turn, and ends this loop's own
  /// surveys that are complete.
  void AfterCommit();
  void OnTick(uint64_t now_us);
  /// Whether questions wait for a commit.
  bool has_work() const { return !questions_.empty(); }
  /// No commit will follow. Ends all surveys with all slots in doubt.
  void GiveUp();

  static size_t LoopOfSurvey(uint64_t survey_id) { return survey_id >> 48; }
  size_t pending() const { return surveys_.size(); }

 private:
  /// If a node does not answer within this time, its slots remain in doubt. They are then asked one by one,
  /// with requests that wait longer.
  static constexpr uint64_t kPatienceUs = 500'000;

  struct Survey {
    SurveyQuery query;
    std::vector<Done> askers;
    std::vector<Done> later_askers;
    uint64_t deadline_us = 0;
    std::shared_ptr<const ring::Ring> founders;
    uint64_t placement_changes = 0;               ///< at the start of the survey
    std::map<NodeId, std::set<size_t>> answered;  ///< the loops of each node that have answered
    std::set<NodeId> awaited;
    SurveyTally tally;
  };
  struct Question {
    NodeId from;
    SurveyMessage message;
  };

  void Begin(const SurveyQuery& query, std::vector<Done> askers);
  SurveyReplyMessage Describe(const SurveyMessage& question) const;
  void AddSlot(SlotId slot, uint8_t db, SurveyReplyMessage* reply) const;
  causality::HybridTime OldestFlush(uint8_t db) const;
  void AnswerQuestions();
  void Reply(NodeId to, SurveyReplyMessage reply);
  KeySurvey Conclude(const Survey& survey) const;

  ShardContext& context_;
  const CatchUp& catch_up_;
  const HintService& hints_;
  storage::RowObserver* observer_;
  uint64_t next_id_ = 1;
  std::map<uint64_t, Survey> surveys_;
  std::vector<Question> questions_;                         ///< that arrived in this turn
  std::vector<std::weak_ptr<const RunningFlush>> flushes_;  ///< the oldest first
};

}  // namespace orrery::replication
