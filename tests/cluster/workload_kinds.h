#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/workload.h"

namespace orrery::cluster {

/// SET of increasing values; each key has a single writer. The siblings must include the last acknowledged
/// value or one of unknown outcome: a stopped node may run an old command late, after newer ones. The nodes'
/// clocks decide which sibling GET shows, and they may be wrong.
class Registers final : public Workload {
 public:
  Registers(const std::string& prefix, size_t clients) : Workload(prefix), values_(clients) {}
  const char* name() const override { return "register"; }

 private:
  static constexpr int kKeysOfClient = 6;
  struct Written {
    int64_t acknowledged = -1;
    std::set<int64_t> unknown;
  };
  void DoStep(size_t client, Client* connection, std::mt19937_64* random) override;
  void DoVerify(const Processes& nodes) override;
  std::vector<std::string> KeyList() const override;
  std::string KeyOf(size_t client, int64_t value) const;

  std::vector<int64_t> values_;  // each entry is used by its client only
  std::map<std::string, Written> keys_;
};

/// DGET, then DPUT or DDEL with its context, on shared keys; every value is written once. At the end a value
/// must exist unless a client that had read it replaced it, and replaced values must not return.
class Versions final : public Workload {
 public:
  explicit Versions(const std::string& prefix) : Workload(prefix) {}
  const char* name() const override { return "versions"; }

 private:
  static constexpr int kKeys = 4;
  struct Known {
    std::set<std::string> acknowledged, maybe_written, gone, maybe_gone;
  };
  void DoStep(size_t client, Client* connection, std::mt19937_64* random) override;
  void DoVerify(const Processes& nodes) override;
  std::vector<std::string> KeyList() const override;
  void Note(Known* known, const std::string& reply, const std::vector<std::string>& seen,
            const std::string& value);

  int64_t next_ = 0;
  std::map<std::string, Known> keys_;
};

/// The shopping carts of the Dynamo paper: a client reads all siblings, merges them, and writes them back
/// with one more element. No acknowledged element may be missing.
class Carts final : public Workload {
 public:
  explicit Carts(const std::string& prefix) : Workload(prefix) {}
  const char* name() const override { return "cart"; }

 private:
  static constexpr int kKeys = 3;
  static constexpr size_t kElementsMax = 80;  // then the clients start new carts
  void DoStep(size_t client, Client* connection, std::mt19937_64* random) override;
  void DoVerify(const Processes& nodes) override;
  std::vector<std::string> KeyList() const override;

  int64_t next_ = 0;
  int64_t cart_ = 0;
  std::map<std::string, std::set<std::string>> acknowledged_;
};

/// INCR, HINCRBY and ZINCRBY on shared keys. The result must be between the acknowledged sum and the sum of
/// all tries.
class Counters final : public Workload {
 public:
  explicit Counters(const std::string& prefix) : Workload(prefix) {}
  const char* name() const override { return "counter"; }

 private:
  struct Count {
    int64_t acknowledged = 0, unknown = 0;
  };
  void DoStep(size_t client, Client* connection, std::mt19937_64* random) override;
  void DoVerify(const Processes& nodes) override;
  std::vector<std::string> KeyList() const override;

  std::map<std::string, Count> keys_;
};

/// Elements of a collection, each added once and removed at most once. Acknowledged elements must exist,
/// removed ones must not.
class Members final : public Workload {
 public:
  struct Kind {
    const char* name;
    std::vector<std::string> add;  // KEY and MEMBER are placeholders
    std::string remove;
    std::vector<std::string> show;
  };
  static const Kind kSet, kHash, kSortedSet;
  Members(const std::string& prefix, const Kind& kind) : Workload(prefix), kind_(kind) {}
  const char* name() const override { return kind_.name; }

 private:
  static constexpr int kKeys = 3;
  struct Known {
    std::set<std::string> present, maybe_present, gone, maybe_gone;
  };
  void DoStep(size_t client, Client* connection, std::mt19937_64* random) override;
  void DoVerify(const Processes& nodes) override;
  std::vector<std::string> KeyList() const override;
  void Add(const std::string& key, Client* connection);
  void Remove(const std::string& key, const std::string& member, Client* connection);

  const Kind& kind_;
  int64_t next_ = 0;
  std::map<std::string, Known> keys_;
};

/// Pushes and pops; every element is pushed once. Each must exist exactly once unless it was popped. During a
/// partition, both sides may pop the same element.
class Lists final : public Workload {
 public:
  explicit Lists(const std::string& prefix) : Workload(prefix) {}
  const char* name() const override { return "list"; }

 private:
  static constexpr int kKeys = 3;
  struct Known {
    std::set<std::string> pushed, maybe_pushed, popped;
    size_t unknown_pops = 0;
  };
  void DoStep(size_t client, Client* connection, std::mt19937_64* random) override;
  void DoVerify(const Processes& nodes) override;
  std::vector<std::string> KeyList() const override;

  int64_t next_ = 0;
  std::map<std::string, Known> keys_;
};

}  // namespace orrery::cluster
