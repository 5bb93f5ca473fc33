#include "platform/access/weak_password.h"

#include <gtest/gtest.h>

#include "platform/access/digest.h"
#include "platform/base/prng.h"

namespace synod::access {
namespace {

TEST(WeakPassword, first_guesses_are_rejected) {
  for (const char* weak :
       {"12345678",   "87654321",    "123456789012345", "19870412",    "password", "P@ssw0rd",
        "Password1!", "password123", "qwertyuiop",      "1qaz2wsx",    "1q2w3e4r", "aaaaaaaa",
        "abcabcabc",  "abcd1234",    "iloveyou",        "Summer2024!", "admin123", "adminadmin",
        "synod123",   "Evelyn99",    "evelyn2024"}) {
    EXPECT_TRUE(why_weak(weak, "evelyn")) << weak;
  }
}

TEST(WeakPassword, words_and_random_text_are_accepted) {
  for (const char* good : {"correct horse", "battery staple", "my password is a long sentence",
                           "k7#Vq9!x", "größere Äpfel", "804417236951"}) {
    EXPECT_EQ(why_weak(good, "evelyn"), std::nullopt) << good;
  }
  Prng prng(1);
  for (int i = 0; i < 2000; ++i) {
    const std::string random = to_base64url(sha256(std::to_string(prng.next()))).substr(0, 16);
    EXPECT_EQ(why_weak(random, ""), std::nullopt) << random;
  }
}

}  // namespace
}  // namespace synod::access
