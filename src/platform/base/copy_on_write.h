// A value whose copies are one and the same until one of them is changed: for what is copied far
// more often than it is changed.
//
// Threads  Copies may belong to different Lanes, each copy to one.
// Memory   One place on the heap for all copies that are still the same; none for nothing.
#pragma once

#include <memory>
#include <utility>

namespace synod {

template <typename T>
class CopyOnWrite {
 public:
  CopyOnWrite() = default;
  explicit CopyOnWrite(T value) : value_(std::make_shared<T>(std::move(value))) {}

  explicit operator bool() const { return value_ != nullptr; }
  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }
  // Surely equal, without a look at the values.
  bool is_same(const CopyOnWrite& other) const { return value_ == other.value_; }
  // Changing it would mean to copy it first.
  bool has_copies() const { return value_.use_count() > 1; }

  // The value, this copy's own from now on; made if there was none.
  T& edit() {
    if (value_ == nullptr) {
      value_ = std::make_shared<T>();
    } else if (has_copies()) {
      value_ = std::make_shared<T>(*value_);
    } else {
      // The last other copy may have been dropped by another thread a moment ago. use_count() does
      // not wait for what that thread read; taking and dropping one more hold does.
      const std::shared_ptr<T> hold = value_;
    }
    return *value_;
  }
  void reset() { value_.reset(); }

 private:
  std::shared_ptr<T> value_;
};

}  // namespace synod
