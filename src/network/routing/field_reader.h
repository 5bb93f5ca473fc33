// Reads a Kubernetes object, and notes each field that is wrong or not supported.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/instant.h"
#include "platform/json/value.h"

namespace synod::routing {

struct Problem {
  std::string path;  // "/spec/rules(0)/timeouts"
  std::string text;
};
using Problems = std::vector<Problem>;

// Borrows the value. A field that is absent or wrong reads as its default.
class FieldReader {
 public:
  using Names = std::initializer_list<std::string_view>;

  FieldReader(const json::Value& value, Problems* problems, std::string path = "")
      : value_(&value), problems_(problems), path_(std::move(path)) {}

  FieldReader operator[](const std::string& name) const {
    return {(*value_)[name], problems_, path_ + "/" + name};
  }
  bool is_set() const { return !value_->is_null(); }

  void check(bool holds, const std::string& otherwise) const;
  FieldReader required() const;
  // It is an object with no other members.
  void only(Names names) const;
  std::vector<FieldReader> items(std::size_t count_max) const;
  // Without control characters.
  std::string text(std::size_t size_max, const std::string& otherwise = "") const;
  // Of lower case letters, digits, dots and hyphens.
  std::string name(const std::string& otherwise = "") const;
  std::string one_of(Names names, const std::string& otherwise = "") const;
  std::uint32_t number(std::uint32_t min, std::uint32_t max, std::uint32_t otherwise = 0) const;
  // As Go writes it: "1m30s".
  Duration duration(Duration otherwise = {}) const;

 private:
  const json::Value* value_;
  Problems* problems_;
  std::string path_;
};

}  // namespace synod::routing
