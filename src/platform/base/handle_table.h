// Objects that are found by a number without a search.
//
// A number names a place and the owner of it, counted: the place of an object that has gone is used
// again, its number never, so that an old number finds nothing.
//
// Memory  Owns its objects; they stay where they are. A place (16 bytes) is kept for good.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace synod {

// Id: a StrongId of 64 bits. No number is Id().
template <typename Id, typename T>
class HandleTable {
 public:
  // `make` gets the number and gives the std::unique_ptr<T>.
  template <typename F>
  T& add(F make) {
    if (free_.empty()) {
      free_.push_back(static_cast<std::uint32_t>(places_.size()));
      places_.emplace_back();
    }
    const std::uint32_t at = free_.back();
    free_.pop_back();
    ++places_[at].owners;
    std::unique_ptr<T> object = make(number(at));
    ++size_;
    places_[at].object = std::move(object);
    return *places_[at].object;
  }

  // nullptr if it has gone.
  T* find(Id id) const {
    const std::uint64_t at = id.value() & place_mask;
    return at < places_.size() && number(at) == id ? places_[at].object.get() : nullptr;
  }

  // Precondition: find(id) != nullptr.
  std::unique_ptr<T> remove(Id id) {
    const std::uint64_t at = id.value() & place_mask;
    free_.push_back(static_cast<std::uint32_t>(at));
    --size_;
    return std::move(places_[at].object);
  }

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // f(Id, T&), by place. Nothing is added or removed meanwhile.
  template <typename F>
  void each(F f) const {
    for (std::size_t at = 0; at < places_.size(); ++at) {
      if (places_[at].object != nullptr) {
        f(number(at), *places_[at].object);
      }
    }
  }

 private:
  static constexpr int owners_shift = 32;
  static constexpr std::uint64_t place_mask = (std::uint64_t{1} << owners_shift) - 1;

  struct Place {
    std::unique_ptr<T> object;
    std::uint32_t owners = 0;  // so far
  };

  Id number(std::size_t at) const {
    return Id(std::uint64_t{places_[at].owners} << owners_shift | at);
  }

  std::vector<Place> places_;
  std::vector<std::uint32_t> free_;
  std::size_t size_ = 0;
};

}  // namespace synod
