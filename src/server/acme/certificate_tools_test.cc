#include "server/acme/certificate_tools.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/machine/crypto/authority.h"

namespace synod::cli {
namespace {

TEST(ParseCertificate, takes_files_as_people_join_and_save_them) {
  const machine::Identity ca = machine::make_authority({.name = "ca"}).value();
  const machine::Identity own =
      machine::make_certificate(ca, {.name = "web", .hosts = {"Web.Test"}}).value();
  const std::string clean = own.certificate + ca.certificate + own.key;
  std::string crlf;
  std::string utf16 = "\xff\xfe";
  for (const char c : clean) {
    crlf += c == '\n' ? "\r\n" : std::string(1, c);
    utf16 += std::string{c, '\0'};
  }
  for (const std::string& saved :
       {clean, crlf, utf16, own.key + ca.certificate + "Bag Attributes\n" + own.certificate,
        own.certificate.substr(0, own.certificate.size() - 1) + ca.certificate + "\xef\xbb\xbf" +
            own.key}) {
    const auto parsed = parse_certificate(saved);
    ASSERT_TRUE(parsed) << parsed.error().message;
    EXPECT_EQ(parsed->pem, clean);
    EXPECT_THAT(parsed->certificate.hosts, testing::ElementsAre("web.test"));
  }
  EXPECT_THAT(parse_certificate(own.certificate).error().message, testing::HasSubstr("key"));
  EXPECT_THAT(parse_certificate(own.certificate + ca.key).error().message,
              testing::HasSubstr("matches"));
}

}  // namespace
}  // namespace synod::cli
