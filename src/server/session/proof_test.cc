#include "server/session/proof.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>

#include "server/config/secret_file.h"
#include "server/session/in_task.h"

namespace synod::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

// This user's settings lie in a folder of their own.
class Logins : public testing::Test {
 protected:
  Logins() {
    std::string name = testing::TempDir() + "logins_XXXXXX";
    folder_ = ::mkdtemp(name.data());
    if (const char* value = std::getenv("XDG_CONFIG_HOME")) {
      before_ = value;
    }
    ::setenv("XDG_CONFIG_HOME", folder_.c_str(), 1);
  }
  ~Logins() override {
    before_ ? ::setenv("XDG_CONFIG_HOME", before_->c_str(), 1) : ::unsetenv("XDG_CONFIG_HOME");
    std::filesystem::remove_all(folder_);
  }

  std::string folder_;
  std::optional<std::string> before_;
};

TEST_F(Logins, a_cluster_is_known_again_by_any_of_its_servers) {
  ASSERT_TRUE(keep_proof({"10.0.0.1:2181", "10.0.0.1:5050"}, "synod_a"));
  ASSERT_TRUE(keep_proof({"10.0.0.9:2181"}, "synod_b"));
  EXPECT_EQ(kept_proof({"10.0.0.7:5050", "10.0.0.1:5050"}).token, "synod_a");
  EXPECT_EQ(kept_proof({"10.0.0.9:2181"}).token, "synod_b");
  EXPECT_EQ(kept_proof({"10.0.0.7:5050"}).token, "");
  EXPECT_EQ(kept_proof({}).token, "");
}

TEST_F(Logins, the_newest_login_of_a_cluster_counts_until_it_is_forgotten) {
  ASSERT_TRUE(keep_proof({"a:2181", "b:2181"}, "synod_old"));
  ASSERT_TRUE(keep_proof({"b:2181", "c:2181"}, "synod_new"));
  EXPECT_EQ(kept_proof({"a:2181"}).token, "");
  EXPECT_EQ(kept_proof({"b:2181"}).token, "synod_new");
  EXPECT_TRUE(forget_proof({"c:2181"}).value());
  EXPECT_FALSE(forget_proof({"c:2181"}).value());
  EXPECT_EQ(kept_proof({"b:2181"}).token, "");
}

TEST_F(Logins, nobody_else_can_read_them) {
  ASSERT_TRUE(keep_proof({"a:2181"}, "synod_a"));
  int files = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder_)) {
    struct stat found = {};
    ASSERT_EQ(::stat(entry.path().c_str(), &found), 0);
    if (entry.is_regular_file()) {
      ++files;
      EXPECT_EQ(found.st_mode & 0777, 0600U) << entry.path();
    }
  }
  EXPECT_EQ(files, 1);
}

TEST_F(Logins, in_a_task_its_own_identity_is_shown) {
  const std::string file = folder_ + "/identity";
  ASSERT_TRUE(write_secret(file, "eyJ.a.b"));
  ::unsetenv("SYNOD_TOKEN");
  ::setenv("SYNOD_IDENTITY_FILE", file.c_str(), 1);
  EXPECT_EQ(proof_of_environment().token, "eyJ.a.b");
  ::setenv("SYNOD_TOKEN", "synod_a", 1);
  EXPECT_EQ(proof_of_environment().token, "synod_a");
  ::unsetenv("SYNOD_TOKEN");
  ::setenv("SYNOD_IDENTITY_FILE", "/no/such/file", 1);
  EXPECT_EQ(proof_of_environment().token, "");
  ::unsetenv("SYNOD_IDENTITY_FILE");
}

TEST_F(Logins, in_a_task_the_leading_master_is_known) {
  const std::string file = folder_ + "/identity";
  ::setenv("SYNOD_IDENTITY_FILE", file.c_str(), 1);
  EXPECT_FALSE(around_task()) << "its agent has found no master yet";
  ASSERT_TRUE(write_secret(folder_ + "/master", "https://h1:5050"));
  EXPECT_EQ(around_task()->master, "h1:5050");
  EXPECT_EQ(around_task()->authority, "");
  ASSERT_TRUE(write_secret(folder_ + "/authority.pem", "-----BEGIN CERTIFICATE-----"));
  EXPECT_EQ(around_task()->authority, folder_ + "/authority.pem");
  ::unsetenv("SYNOD_IDENTITY_FILE");
  EXPECT_FALSE(around_task());
}

TEST(Proof, a_token_in_clear_text_stays_on_this_machine) {
  EXPECT_TRUE(stays_here("127.0.0.1"));
  EXPECT_TRUE(stays_here("::1"));
  EXPECT_TRUE(stays_here("localhost"));
  EXPECT_FALSE(stays_here("10.0.0.1"));
  EXPECT_FALSE(stays_here("localhost.example.org"));
  EXPECT_FALSE(stays_here("127.example.org"));
}

TEST(Proof, refusals_are_told_in_the_servers_words) {
  const Proof nothing;
  EXPECT_FALSE(denial_of({200, {}, "all well"}, nothing));
  EXPECT_FALSE(denial_of({404, {}, "no such app"}, nothing));
  const Error forbidden =
      *denial_of({403, {}, R"({"error":"ann may change /shop, not enter it"})"}, nothing);
  EXPECT_EQ(forbidden.code, ErrorCode::permission_denied);
  EXPECT_EQ(forbidden.message, "ann may change /shop, not enter it");
  EXPECT_EQ(denial_of({403, {}, R"({"message":"not /pay"})"}, nothing)->message, "not /pay");
  EXPECT_EQ(denial_of({403, {}, "plain words\n"}, nothing)->message, "plain words");
}

TEST(Proof, who_is_not_known_hears_how_to_log_in) {
  EXPECT_EQ(denial_of({401, {}, R"({"error":"Who are you?"})"}, {})->message,
            "Who are you? Log in: synod login");
  const std::string ended = denial_of({401, {}, R"({"error":"this token ended on 3 March"})"},
                                      {"synod_secret", "SYNOD_TOKEN"})
                                ->message;
  EXPECT_THAT(ended, HasSubstr("this token ended on 3 March"));
  EXPECT_THAT(ended, HasSubstr("SYNOD_TOKEN"));
  EXPECT_THAT(ended, Not(HasSubstr("synod_secret")));
  const std::string advised = "Who are you? `synod login` tells our commands";
  EXPECT_EQ(denial_of({401, {}, advised}, {})->message, advised);
}

}  // namespace
}  // namespace synod::cli
