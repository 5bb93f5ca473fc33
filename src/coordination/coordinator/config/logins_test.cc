#include "coordination/coordinator/config/logins.h"

#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::coordinator {
namespace {

const std::string module = "org.apache.zookeeper.server.auth.DigestLoginModule";

const std::string kerberos = "com.sun.security.auth.module.Krb5LoginModule";

std::string wrong(const std::string& text) {
  const auto logins = parse_logins(text, "Server");
  return logins ? "" : logins.error().message;
}

TEST(Logins, of_the_section_that_is_asked_for) {
  const std::string text = "\xef\xbb\xbf/* ours */\r\nClient {\r\n  " + module +
                           " required\r\n  username=\"x\" password=\"y\";\r\n};\r\n"
                           "Server { // theirs\n  " +
                           module +
                           " required\n  user_super=\"a \\\"b\\\\ {}\"\n  user_j\xc3\xb6rg=bare\n"
                           "  # user_gone=\"x\"\n  serviceName=zookeeper;\n};\n";
  const auto logins = parse_logins(text, "Server");
  ASSERT_TRUE(logins) << logins.error().message;
  EXPECT_EQ(logins->users, (Logins{{"super", "a \"b\\ {}"}, {"j\xc3\xb6rg", "bare"}}));
}

TEST(Logins, mistakes_name_their_line) {
  EXPECT_EQ(wrong(""), "section Server is missing");
  EXPECT_EQ(wrong("Server {\n" + module + " required user_a=\"b\n\";};"),
            "line 2: unterminated quotation mark");
  EXPECT_EQ(wrong("Server {\n" + module + " required user_a \"b\";};"),
            "line 2: expected =, found b");
  EXPECT_EQ(wrong("Server {\n" + module + " required user_a=\"b\"\n};"),
            "line 3: expected NAME=\"VALUE\", such as user_ann=\"her password\", or ;");
  EXPECT_EQ(wrong("Server {\n" + module + " required user_a=\"b\";\n}"),
            "line 3: expected ;, found the end of the file");
  EXPECT_EQ(wrong("Server {\n com.sun.security.auth.module.LdapLoginModule required;\n};"),
            "line 2: com.sun.security.auth.module.LdapLoginModule is not supported: " + module +
                " is, with users and passwords, and " + kerberos);
  EXPECT_EQ(wrong("Server {" + module + " required user_a=\"${x}\";};"),
            "line 1: user_a: Java system properties are not supported");
}

TEST(Logins, the_key_of_a_server_in_kerberos) {
  const auto section = parse_logins("Server {\n  " + kerberos +
                                        " required\n  useKeyTab=true\n  keyTab=\"/etc/zk.keytab\"\n"
                                        "  storeKey=true\n  useTicketCache=false\n"
                                        "  principal=\"zookeeper/zk1.example@EXAMPLE\";\n};\n",
                                    "Server");
  ASSERT_TRUE(section) << section.error().message;
  EXPECT_EQ(section->kerberos, (KerberosKey{"/etc/zk.keytab", "zookeeper/zk1.example@EXAMPLE"}));
  EXPECT_TRUE(section->users.empty());
  const std::string begin = "Server {" + kerberos + " required keyTab=\"/k\" principal=\"p\" ";
  EXPECT_EQ(wrong(begin + ";};"),
            "line 1: a server logs in by useKeyTab=true, keyTab=\"FILE\" and "
            "principal=\"zookeeper/HOST\"");
  EXPECT_EQ(wrong(begin + "useKeyTab=true useTicketCache=true;};"),
            "line 1: useTicketCache=true: a server needs its own key, from a keytab");
  EXPECT_EQ(wrong(begin + "useKeyTab=true ticketCache=\"/t\";};"),
            "line 1: ticketCache is not supported here");
}

TEST(Logins, any_text_gives_some_or_an_error) {
  const std::string pieces[] = {"Server", "{",  "}", ";", "=",  "\"", module, "required",
                                "user_a", "\n", " ", "#", "/*", "*/", "//",   "\\"};
  Prng prng(632);
  for (int round = 0; round < 5000; ++round) {
    std::string text;
    for (std::uint64_t n = prng.below(20); n > 0; --n) {
      text += pieces[prng.below(std::size(pieces))] + (prng.below(2) == 0 ? " " : "");
    }
    (void)parse_logins(text, "Server");
  }
}

}  // namespace
}  // namespace synod::coordinator
