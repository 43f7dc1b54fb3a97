#pragma once

#include <concepts>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/process/escapes.h"

namespace orrery::server {

/// The text of one JSON value. It is well-formed whatever bytes its strings had.
class Json {
 public:
  Json() = default;
  Json(std::string_view bytes) : text_(JsonString(bytes)) {}
  Json(const std::string& bytes) : text_(JsonString(bytes)) {}
  template <std::integral Number>
  Json(Number number) {
    if constexpr (std::same_as<Number, bool>) {
      text_ = number ? "true" : "false";
    } else {
      text_ = std::to_string(number);
    }
  }
  template <typename T>
  Json(const std::optional<T>& value) : Json(value ? Json(*value) : Json()) {}

  static Json Object(std::initializer_list<std::pair<std::string_view, Json>> fields) {
    return Joined('{', fields, '}',
                  [](const auto& field) { return JsonString(field.first) + ':' + field.second.text_; });
  }
  /// Has convert(element) for each element of the range.
  template <typename Range, typename Convert>
  static Json Array(const Range& range, const Convert& convert) {
    return Joined('[', range, ']', [&](const auto& element) { return Json(convert(element)).text_; });
  }

  const std::string& text() const { return text_; }

 private:
  template <typename Range, typename Write>
  static Json Joined(char open, const Range& range, char close, const Write& write) {
    Json json;
    json.text_ = open;
    for (const auto& element : range) {
      if (json.text_.size() > 1) json.text_ += ',';
      json.text_ += write(element);
    }
    json.text_ += close;
    return json;
  }

  std::string text_ = "null";
};

}  // namespace orrery::server
