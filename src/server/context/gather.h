#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "orrery/runtime/event_loop.h"

namespace orrery::server {

/// Calls ask(part) for each of the parts, on that part's loop(). Then hands the answers, in the order of the
/// parts, to done() on the asking loop.
template <typename T, typename Parts, typename Ask>
void GatherFrom(const Parts& parts, runtime::EventLoop& asking, Ask ask,
                std::function<void(std::vector<T>)> done) {
  struct Answers {
    std::vector<T> values;
    size_t missing;
    std::function<void(std::vector<T>)> done;
  };
  auto answers = std::make_shared<Answers>(std::vector<T>(parts.size()), parts.size(), std::move(done));
  for (size_t i = 0; i < parts.size(); ++i) {
    parts[i]->loop().Post([answers, ask, i, &part = *parts[i], &asking] {
      asking.Post([answers, i, value = std::make_shared<T>(ask(part))] {
        answers->values[i] = std::move(*value);
        if (--answers->missing == 0) answers->done(std::move(answers->values));
      });
    });
  }
}

}  // namespace orrery::server
