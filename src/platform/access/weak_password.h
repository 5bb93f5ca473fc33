// Passwords that are among an attacker's first guesses.
//
// Source   NIST SP 800-63B, section 5.1.1.2: reject common words, repeated or sequential characters
//          and words of the context; demand no mixture of character classes.
// Purity   A function of its arguments.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace synod::access {

// nullopt: it is acceptable for the user `name`. The reason never repeats the password.
std::optional<std::string> why_weak(std::string_view password, std::string_view name);

}  // namespace synod::access
