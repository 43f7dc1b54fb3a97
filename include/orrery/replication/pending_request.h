#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>

#include "orrery/causality/dot.h"
#include "orrery/replication/request.h"

namespace orrery::replication {

class PendingRequest;
using PendingPtr = std::unique_ptr<PendingRequest>;

/// Takes answered requests back to the loop that has submitted them.
class ResponseCarrier {
 public:
  virtual ~ResponseCarrier() = default;
  virtual void CarryBack(PendingPtr pending) = 0;
};

/// A request from its submission to its response, with the caller's callback. It is allocated once. Routers,
/// loops and coordinators then pass only the pointer, and note their progress in the object.
class PendingRequest {
 public:
  /// make: returns the request, which then is not even moved.
  template <std::invocable Make>
  explicit PendingRequest(const Make& make) : request(make()) {}
  PendingRequest(const PendingRequest&) = delete;
  PendingRequest& operator=(const PendingRequest&) = delete;
  virtual ~PendingRequest() = default;

  /// Gives `response` to the callback, on the caller's loop.
  friend void Deliver(PendingPtr pending) {
    if (pending->carrier != nullptr) {
      ResponseCarrier* const way_back = std::exchange(pending->carrier, nullptr);
      return way_back->CarryBack(std::move(pending));
    }
    if (pending->may_be_applied && MayDenyAnEarlierTry(pending->response))
      pending->response = {Outcome::kUnknown, ""};
    pending->CallBack();
  }
  bool wrote() const { return event.counter != 0; }

  Request request;
  Response response;

  // The way to the coordinator.
  ResponseCarrier* carrier = nullptr;  ///< set while the request is on another loop
  uint8_t hops = 0;                    ///< between nodes
  bool may_be_applied = false;         ///< by a coordinator that was lost, so no error may deny that
  bool may_hand_over = true;           ///< false: it runs at this coordinator or not at all
  bool is_coming_back = false;         ///< from the home to which it was handed over, until it is queued
  bool has_come_back = false;

  // At the coordinator, until it runs.
  uint8_t answers_needed = 0;  ///< R - 1 if it reads
  bool was_blocked = false;    ///< a reader whose entries have come
  uint32_t frees_bytes = 0;    ///< set if it must keep up with the slot's writers
  uint64_t begun_us = 0;       ///< when the entry node sent it, or when it arrived
  uint64_t deadline_us = 0;
  uint64_t probe_id = 0;     ///< the probe, or a home read's ask, that it waits for; 0: none
  uint64_t row_hint = 0;     ///< for RowStore::PrefetchRow
  uint64_t load_ticket = 0;  ///< for RowLoader::IsDone

  // From then on, the reply waits until its data is on enough nodes.
  uint64_t sequence = 0;     ///< SlotQuorum must settle this far
  causality::Dot event;      ///< counter 0: the command made no event
  uint8_t write_quorum = 0;  ///< the request's own W; 0: the slot's
  bool needs_proof = false;  ///< it fails rather than rely on presumed events

 private:
  friend class PendingQueue;

  virtual void CallBack() = 0;

  PendingRequest* next_ = nullptr;
};

/// make: returns the Request. done: is called with the Response.
template <std::invocable Make, typename Done>
PendingPtr MakePending(const Make& make, Done&& done) {
  class WithCallback final : public PendingRequest {
   public:
    WithCallback(const Make& make_request, Done&& callback)
        : PendingRequest(make_request), done_(std::forward<Done>(callback)) {}

   private:
    void CallBack() override { done_(std::move(response)); }
    std::decay_t<Done> done_;
  };
  return std::make_unique<WithCallback>(make, std::forward<Done>(done));
}

template <typename Done>
PendingPtr MakePending(Request&& request, Done&& done) {
  return MakePending([&request] { return std::move(request); }, std::forward<Done>(done));
}

inline void Deliver(PendingPtr pending, Response&& response) {
  pending->response = std::move(response);
  Deliver(std::move(pending));
}

/// Sends single-slot requests to their coordinators. One per loop; used by `commands` and `server`.
class RequestRouter {
 public:
  virtual ~RequestRouter() = default;
  /// Calls done exactly once, on this loop, after Submit has returned. Requests from one caller for one slot
  /// run in order.
  template <typename Done>
  void Submit(Request&& request, Done&& done) {
    Route(MakePending(std::move(request), std::forward<Done>(done)));
  }
  virtual void Route(PendingPtr pending) = 0;
};

}  // namespace orrery::replication
