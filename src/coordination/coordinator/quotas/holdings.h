// How much of something each namespace holds at one edge: watches, or bytes on their way to the
// log.
//
// Threads  Confined to one Lane. A Hold may outlive its Holdings.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace synod::coordinator {

class Holdings {
 public:
  // Counted until its last copy is destroyed.
  using Hold = std::shared_ptr<const void>;

  std::uint64_t of(std::string_view name) const {
    const auto found = amounts_->find(name);
    return found == amounts_->end() ? 0 : found->second;
  }

  // Precondition: amount > 0.
  [[nodiscard]] Hold add(std::string_view name, std::uint64_t amount) {
    const auto at = amounts_->try_emplace(std::string(name)).first;
    at->second += amount;
    return {nullptr, [amounts = amounts_, at, amount](const void* /*nothing*/) {
              at->second -= amount;
              if (at->second == 0) {
                amounts->erase(at);
              }
            }};
  }

 private:
  using Amounts = std::map<std::string, std::uint64_t, std::less<>>;
  std::shared_ptr<Amounts> amounts_ = std::make_shared<Amounts>();
};

}  // namespace synod::coordinator
