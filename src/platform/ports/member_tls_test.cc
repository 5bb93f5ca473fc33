#include "platform/ports/member_tls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::ports {
namespace {

using testing::HasSubstr;
using Variables = std::map<std::string, std::string>;

Variables libprocess(const Variables& more = {}) {
  Variables all = {{"LIBPROCESS_SSL_ENABLED", "1"},
                   {"LIBPROCESS_SSL_CERT_FILE", "/c"},
                   {"LIBPROCESS_SSL_KEY_FILE", "/k"},
                   {"LIBPROCESS_SSL_CA_FILE", "/a"}};
  for (const auto& [name, value] : more) {
    all["LIBPROCESS_SSL_" + name] = value;
  }
  return all;
}

std::string refusal(const Variables& environment, const std::string& file = "") {
  const auto tls = member_tls(file, environment);
  return tls ? "" : tls.error().message;
}

TEST(MemberTls, one_file_has_it_all) {
  EXPECT_FALSE(member_tls("", {})->enabled());
  EXPECT_FALSE(member_tls("", {{"SYNOD_TLS", ""}})->enabled());
  const Tls tls = member_tls("/h1.pem", {{"SYNOD_TLS", "/other.pem"}}).value();
  EXPECT_EQ(tls.certificate_path, "/h1.pem");
  EXPECT_EQ(tls.authority_path, "/h1.pem");
  EXPECT_EQ(member_tls("", {{"SYNOD_TLS", "/h1.pem"}})->certificate_path, "/h1.pem");
}

TEST(MemberTls, variables_of_libprocess_count_once_they_are_turned_on) {
  const Tls tls = member_tls("", libprocess({{"REQUIRE_CERT", "true"},
                                             {"SUPPORT_DOWNGRADE", "false"},
                                             {"ENABLE_TLS_V1_2", "0"},
                                             {"CIPHERS", ""}}))
                      .value();
  EXPECT_EQ(tls.certificate_path, "/c");
  EXPECT_EQ(tls.key_path, "/k");
  EXPECT_EQ(tls.authority_path, "/a");
  EXPECT_FALSE(tls.version_1_2);
  EXPECT_TRUE(tls.version_1_3);
  Variables off = libprocess({{"SUPPORT_DOWNGRADE", "true"}});
  off["LIBPROCESS_SSL_ENABLED"] = "false";
  EXPECT_FALSE(member_tls("", off)->enabled());
}

TEST(MemberTls, what_is_not_there_is_refused_by_name) {
  for (const auto& [name, value] : Variables{{"SUPPORT_DOWNGRADE", "true"},
                                             {"REQUIRE_CERT", "false"},
                                             {"VERIFY_CERT", "0"},
                                             {"ENABLE_TLS_V1_0", "1"},
                                             {"CIPHERS", "AES128-SHA"},
                                             {"CA_DIR", "/x"}}) {
    EXPECT_THAT(refusal(libprocess({{name, value}})),
                HasSubstr("LIBPROCESS_SSL_" + name + "=" + value));
  }
  EXPECT_THAT(refusal(libprocess({{"CA_FILE", ""}})), HasSubstr("LIBPROCESS_SSL_CA_FILE"));
  EXPECT_THAT(refusal(libprocess(), "/h1.pem"), HasSubstr("--tls=/h1.pem"));
}

}  // namespace
}  // namespace synod::ports
