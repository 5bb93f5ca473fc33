// A std::variant with many alternatives, compiled once.
//
// Copying, moving and destroying a variant of fifteen structs is hundreds of functions, which each
// file that holds one would compile again: half of its time. Here they are members, defined where
// SYNOD_ONE_OF_MEMBERS stands. In everything else it is the variant: std::visit, std::get_if.
//
//   SYNOD_ONE_OF(Message, Prepare, Promise, Accept);   // in the header
//   SYNOD_ONE_OF_MEMBERS(Message);                     // in one .cc file
//
#pragma once

#include <variant>

// Where an alternative can only be moved.
#define SYNOD_MOVED_ONE_OF(name, ...)          \
  struct name : std::variant<__VA_ARGS__> {    \
    using Variant = std::variant<__VA_ARGS__>; \
    using Variant::Variant;                    \
    using Variant::operator=;                  \
    name();                                    \
    name(name&&) noexcept;                     \
    name& operator=(name&&) noexcept;          \
    ~name();                                   \
  }

#define SYNOD_MOVED_ONE_OF_MEMBERS(name)            \
  name::name() = default;                           \
  name::name(name&&) noexcept = default;            \
  name& name::operator=(name&&) noexcept = default; \
  name::~name() = default

#define SYNOD_ONE_OF(name, ...)                \
  struct name : std::variant<__VA_ARGS__> {    \
    using Variant = std::variant<__VA_ARGS__>; \
    using Variant::Variant;                    \
    using Variant::operator=;                  \
    name();                                    \
    name(const name&);                         \
    name(name&&) noexcept;                     \
    name& operator=(const name&);              \
    name& operator=(name&&) noexcept;          \
    ~name();                                   \
  }

#define SYNOD_ONE_OF_MEMBERS(name)   \
  SYNOD_MOVED_ONE_OF_MEMBERS(name);  \
  name::name(const name&) = default; \
  name& name::operator=(const name&) = default
