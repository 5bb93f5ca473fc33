// A callable that is moved, never copied: what a Lane runs.
// std::move_only_function would allocate for one of more than 24 bytes, which many tasks are.
//
// Memory: owns the callable, which may itself own move-only things such as a Stream. Small ones lie
// within it: most tasks hold a pointer or two, and would else cost an allocation each.
#pragma once

#include <cstddef>
#include <cstring>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

#include "platform/base/check.h"

namespace synod {

template <typename Signature>
class UniqueFunction;

template <typename R, typename... Args>
class UniqueFunction<R(Args...)> {
 public:
  UniqueFunction() = default;

  template <typename F>
  requires(!std::is_same_v<std::decay_t<F>, UniqueFunction> &&
           std::is_invocable_r_v<R, std::decay_t<F>&, Args...>)
      UniqueFunction(F&& f) {  // NOLINT: implicit on purpose, as std::function
    using Target = std::decay_t<F>;
    if constexpr (fits<Target>) {
      ::new (static_cast<void*>(space_)) Target(std::forward<F>(f));
      kind_ = &kind<Target>;
    } else {
      using Owner = Boxed<Target>;
      ::new (static_cast<void*>(space_)) Owner{std::make_unique<Target>(std::forward<F>(f))};
      kind_ = &kind<Owner>;
    }
  }

  UniqueFunction(UniqueFunction&& other) noexcept { take(other); }
  UniqueFunction& operator=(UniqueFunction&& other) noexcept {
    if (this != &other) {
      // Destroyed last: that may call back to whoever owns this.
      const UniqueFunction old(std::move(*this));
      take(other);
    }
    return *this;
  }
  ~UniqueFunction() {
    if (const Kind* k = std::exchange(kind_, nullptr)) {
      k->destroy(space_);
    }
  }

  explicit operator bool() const { return kind_ != nullptr; }

  // Precondition: not empty.
  R operator()(Args... args) {
    SYNOD_CHECK(kind_ != nullptr);
    return kind_->call(space_, std::forward<Args>(args)...);
  }

 private:
  static constexpr std::size_t space_size = 40;

  struct Kind {
    R (*call)(void* target, Args&&... args);
    void (*move)(void* to, void* from);  // and destroys `from`; nullptr: its bytes are all there is
    void (*destroy)(void* target);
  };

  template <typename Target>
  struct Boxed {
    std::unique_ptr<Target> target;
    R operator()(Args... args) { return (*target)(std::forward<Args>(args)...); }
  };

  template <typename Target>
  static constexpr bool fits =
      sizeof(Target) <= space_size &&
      alignof(Target) <= alignof(std::max_align_t) && std::is_nothrow_move_constructible_v<Target>;

  template <typename Target>
  static R call_target(void* target, Args&&... args) {
    return (*static_cast<Target*>(target))(std::forward<Args>(args)...);
  }
  template <typename Target>
  static void move_target(void* to, void* from) {
    Target* source = static_cast<Target*>(from);
    ::new (to) Target(std::move(*source));
    source->~Target();
  }
  template <typename Target>
  static void destroy_target(void* target) {
    static_cast<Target*>(target)->~Target();
  }
  template <typename Target>
  static constexpr Kind kind{
      &call_target<Target>,
      std::is_trivially_copyable_v<Target> ? nullptr : &move_target<Target>,
      &destroy_target<Target>,
  };

  // Precondition: this one is empty.
  void take(UniqueFunction& other) noexcept {
    kind_ = std::exchange(other.kind_, nullptr);
    if (kind_ == nullptr) {
      return;
    }
    if (kind_->move == nullptr) {
      std::memcpy(space_, other.space_, space_size);
    } else {
      kind_->move(space_, other.space_);
    }
  }

  alignas(std::max_align_t) std::byte space_[space_size];
  const Kind* kind_ = nullptr;
};

}  // namespace synod
