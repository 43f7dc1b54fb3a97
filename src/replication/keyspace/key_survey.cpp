#include "replication/keyspace/key_survey.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/base/prefetch.h"
#include "replication/coordinator/router.h"

namespace orrery::replication {

// ---- the tally ----

/// Reads the replies of one node, in ascending order of slots.
class SurveyTally::Reader {
 public:
  using Entry = SurveyReplyMessage::Entry;

  /// REQUIRES: there is a reply.
  Reader(NodeId node, std::span<const SurveyReplyMessage> replies)
      : node_(node), loops_(replies.back().loops) {
    for (const SurveyReplyMessage& reply : replies) {
      if (reply.loops == loops_.size()) loops_[reply.loop] = {&reply.in_service, reply.entries};
    }
  }

  NodeId node() const { return node_; }
  /// Returns whether the slot's loop has answered. The functions below need that.
  bool GoTo(SlotId slot) {
    loop_ = slot % static_cast<uint32_t>(loops_.size());
    return loops_[loop_].in_service != nullptr;
  }
  bool InService(SlotId slot) const { return (*loops_[loop_].in_service)[slot]; }
  const Entry& EntryOf(SlotId slot) {
    std::span<const Entry>& rest = loops_[loop_].entries;
    while (!rest.empty() && rest.front().slot < slot) rest = rest.subspan(1);
    return !rest.empty() && rest.front().slot == slot ? rest.front() : never_used_;
  }

 private:
  struct Loop {
    const std::bitset<kSlotCount>* in_service = nullptr;
    std::span<const Entry> entries = {};  ///< from the current slot on
  };

  NodeId node_;
  std::vector<Loop> loops_;
  size_t loop_ = 0;
  Entry never_used_{0, causality::SlotClock().Hash(), 0};
};

void SurveyTally::Add(NodeId from, SurveyReplyMessage reply) {
  for (const SlotId slot : reply.hinted) hinted_.set(slot);
  if (reply.oldest_flush != 0 && (oldest_flush_ == 0 || reply.oldest_flush < oldest_flush_))
    oldest_flush_ = reply.oldest_flush;
  replies_[from].push_back(std::move(reply));
}

KeySurvey SurveyTally::Result(const ShardContext& context, const SurveyQuery& query) const {
  std::vector<Reader> readers;
  readers.reserve(replies_.size());
  for (const auto& [node, replies] : replies_) readers.emplace_back(node, replies);
  KeySurvey survey = KeySurvey::InDoubt(query);
  survey.oldest_flush = oldest_flush_;
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    if (!query.skipped[slot] && !hinted_[slot]) Judge(slot, context, query, readers, &survey);
  }
  return survey;
}

void SurveyTally::Judge(SlotId slot, const ShardContext& context, const SurveyQuery& query,
                        std::span<Reader> readers, KeySurvey* survey) {
  const SurveyReplyMessage::Entry* said = nullptr;
  size_t answers = 0;
  const std::span<const NodeId> homes = context.Homes(slot);
  for (const NodeId home : homes) {
    const auto reader = std::ranges::lower_bound(readers, home, {}, &Reader::node);
    if (reader == readers.end() || reader->node() != home || !reader->GoTo(slot)) continue;
    // The home is merging, was damaged, or knows other homes: it may still learn of keys.
    if (!reader->InService(slot)) return;
    const SurveyReplyMessage::Entry& entry = reader->EntryOf(slot);
    if (said != nullptr && (said->clock_hash != entry.clock_hash || said->keys != entry.keys)) return;
    said = &entry;
    ++answers;
  }
  if (said == nullptr) return;
  if (answers < homes.size() &&
      answers < std::max(context.R(slot, query.read_quorum), context.W(slot, query.write_quorum)))
    return;
  survey->may_have_keys[slot] = said->keys > 0;
  survey->counted[slot] = true;
  survey->keys += said->keys;
}

// ---- asking ----

KeySurveyor::KeySurveyor(ShardContext* context, const CatchUp* catch_up, const HintService* hints,
                         storage::RowObserver* observer)
    : context_(*context), catch_up_(*catch_up), hints_(*hints), observer_(observer) {}

void KeySurveyor::Ask(const SurveyQuery& query, Done done) {
  const auto same =
      std::ranges::find_if(surveys_, [&](const auto& one) { return one.second.query == query; });
  if (same == surveys_.end()) return Begin(query, {std::move(done)});
  same->second.later_askers.push_back(std::move(done));
}

void KeySurveyor::Begin(const SurveyQuery& query, std::vector<Done> askers) {
  const uint64_t id = (uint64_t{context_.options.loop_index} << 48) | next_id_++;
  Survey survey;
  survey.query = query;
  survey.askers = std::move(askers);
  survey.deadline_us = context_.PatientNowUs() + kPatienceUs;
  survey.placement_changes = context_.placements.changes();
  survey.founders = context_.view->founders ? context_.view->founders : context_.view->ring;
  const SurveyMessage message{id, query.db.value_or(SurveyMessage::kAllDatabases),
                              query.skipped.all() && context_.view->Supports(kFlushOrderLevel)};
  for (NodeId peer : context_.linked) {
    if (!context_.InReach(peer)) continue;
    survey.awaited.insert(peer);
    context_.outbox->Send(peer, message);
  }
  survey.awaited.insert(context_.self.node);
  surveys_.emplace(id, std::move(survey));
  questions_.push_back({context_.self.node, message});
  context_.PostToOtherLoops(context_.self.node, message);
}

void KeySurveyor::OnReply(NodeId from, const SurveyReplyMessage& message) {
  const auto it = surveys_.find(message.survey_id);
  if (it == surveys_.end() || !it->second.awaited.contains(from)) return;
  Survey& survey = it->second;
  survey.tally.Add(from, message);
  std::set<size_t>& loops = survey.answered[from];
  loops.insert(message.loop);
  if (loops.size() >= message.loops) survey.awaited.erase(from);
}

void KeySurveyor::OnPeerDown(NodeId peer) {
  for (auto& [id, survey] : surveys_) survey.awaited.erase(peer);
}

void KeySurveyor::OnTick(uint64_t now_us) {
  for (auto& [id, survey] : surveys_) {
    if (survey.deadline_us > now_us || survey.awaited.empty()) continue;
    ORRERY_MARK("survey ended without an answer of every node");
    survey.awaited.clear();
  }
}

void KeySurveyor::GiveUp() {
  questions_.clear();
  for (const auto& [id, survey] : std::exchange(surveys_, {})) {
    const KeySurvey in_doubt = KeySurvey::InDoubt(survey.query);
    for (const Done& done : survey.askers) done(in_doubt);
    for (const Done& done : survey.later_askers) done(in_doubt);
  }
}

KeySurvey KeySurveyor::Conclude(const Survey& survey) const {
  const auto& founders = context_.view->founders ? context_.view->founders : context_.view->ring;
  if (survey.founders != founders) {
    ORRERY_MARK("homes changed during a survey");
    return KeySurvey::InDoubt(survey.query);
  }
  SurveyQuery unchanged = survey.query;
  unchanged.skipped |= context_.placements.ChangedSince(survey.placement_changes);
  KeySurvey result = survey.tally.Result(context_, unchanged);
  result.may_have_keys |= unchanged.skipped & ~survey.query.skipped;
  // The last database has no number of its own in a question, so its keys are not counted either.
  if (survey.query.db.value_or(SurveyMessage::kAllDatabases) == SurveyMessage::kAllDatabases) {
    result.counted.reset();
    result.keys = 0;
  }
  return result;
}

// ---- flushes ----

std::shared_ptr<const RunningFlush> KeySurveyor::BeginFlush(std::optional<uint8_t> db) {
  std::erase_if(flushes_, [](const auto& flush) { return flush.expired(); });
  auto flush = std::make_shared<const RunningFlush>(
      RunningFlush{context_.NextHybridTime(context_.clock->WallMs()), db});
  flushes_.push_back(flush);
  return flush;
}

causality::HybridTime KeySurveyor::OldestFlush(uint8_t db) const {
  for (const auto& entry : flushes_) {
    const auto flush = entry.lock();
    if (flush != nullptr && (db == SurveyMessage::kAllDatabases || flush->db.value_or(db) == db))
      return flush->begun;
  }
  return 0;
}

// ---- answering ----

void KeySurveyor::OnSurvey(NodeId from, const SurveyMessage& message) {
  questions_.push_back({from, message});
}

void KeySurveyor::AfterCommit() {
  if (!questions_.empty()) AnswerQuestions();
  for (auto it = surveys_.begin(); it != surveys_.end();) {
    if (!it->second.awaited.empty()) {
      ++it;
      continue;
    }
    Survey survey = std::move(it->second);
    it = surveys_.erase(it);
    if (!survey.later_askers.empty()) Begin(survey.query, std::move(survey.later_askers));
    const KeySurvey result = Conclude(survey);
    for (const Done& done : survey.askers) done(result);
  }
}

// A description visits all slots, so the questions about one database share it.
void KeySurveyor::AnswerQuestions() {
  std::map<std::pair<uint8_t, bool>, SurveyReplyMessage> descriptions;
  for (const auto& [from, question] : std::exchange(questions_, {})) {
    const auto [entry, is_new] = descriptions.try_emplace({question.db, question.skips_slots});
    if (is_new) entry->second = Describe(question);
    entry->second.survey_id = question.survey_id;
    Reply(from, entry->second);
  }
}

void KeySurveyor::Reply(NodeId to, SurveyReplyMessage reply) {
  if (to != context_.self.node) return context_.outbox->SendDurable(to, reply);
  const size_t loop = LoopOfSurvey(reply.survey_id);
  if (loop == context_.options.loop_index) return OnReply(to, reply);
  context_.messenger->PostMessage(loop, to, std::move(reply));
}

SurveyReplyMessage KeySurveyor::Describe(const SurveyMessage& question) const {
  constexpr uint32_t kSlotsAhead = 8;
  SurveyReplyMessage reply;
  reply.survey_id = question.survey_id;
  reply.loop = static_cast<uint16_t>(context_.options.loop_index);
  reply.loops = static_cast<uint16_t>(context_.options.loop_count);
  if (context_.view->Supports(kFlushOrderLevel)) reply.oldest_flush = OldestFlush(question.db);
  if (question.skips_slots) return reply;
  for (uint32_t slot = reply.loop; slot < kSlotCount; slot += reply.loops) {
    const auto id = static_cast<SlotId>(slot);
    if (const uint32_t later = slot + kSlotsAhead * reply.loops; later < kSlotCount)
      PrefetchBytes(context_.slots->Find(static_cast<SlotId>(later)), SlotReplica::kHotBytes);
    if (context_.InService(id)) AddSlot(id, question.db, &reply);
  }
  reply.hinted = hints_.HintedSlots();
  return reply;
}

void KeySurveyor::AddSlot(SlotId slot, uint8_t db, SurveyReplyMessage* reply) const {
  const SlotReplica* replica = context_.slots->Find(slot);
  if (replica == nullptr) {
    reply->in_service.set(slot);
    return;
  }
  if (replica->is_aside() || replica->is_unfinished() || catch_up_.Merging(slot)) return;
  std::optional<uint64_t> keys = replica->row_count();
  if (*keys > 0 && db != SurveyMessage::kAllDatabases) {
    keys = observer_ == nullptr ? std::nullopt : observer_->CountKeys(slot, db, *context_.store);
  }
  if (!keys) return;
  reply->in_service.set(slot);
  reply->entries.push_back({slot, replica->clock().Hash(), *keys});
}

}  // namespace orrery::replication
