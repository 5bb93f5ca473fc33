#include "coordination/zkclient/connect_string.h"

#include <gtest/gtest.h>

#include "coordination/zkclient/roster.h"

namespace synod::zkclient {
namespace {

TEST(ConnectString, takes_both_forms) {
  const auto plain = parse_connect_string("a:1,b,[::1]:3/x/y/");
  ASSERT_TRUE(plain);
  EXPECT_EQ(plain->servers, (std::vector<ports::HostPort>{{"a", 1}, {"b", 2181}, {"::1", 3}}));
  EXPECT_EQ(plain->path, "/x/y");
  EXPECT_EQ(servers_text(*plain), "a:1,b:2181,[::1]:3");
  const auto mesos = parse_connect_string("zk://user:p@ss@h:5/mesos");
  ASSERT_TRUE(mesos);
  EXPECT_EQ(mesos->digest, "user:p@ss");
  EXPECT_EQ(mesos->servers, (std::vector<ports::HostPort>{{"h", 5}}));
  EXPECT_EQ(mesos->path, "/mesos");
  EXPECT_EQ(parse_connect_string("zk://h/")->path, "");
}

TEST(ConnectString, a_path_may_hold_an_at_and_a_password_a_slash) {
  struct Row {
    const char* text;
    const char* digest;
    const char* servers;
    const char* path;
  };
  for (const Row& row : {
           Row{"zk://h:2181/mesos@prod", "", "h:2181", "/mesos@prod"},
           Row{"zk://h/team@a/mesos", "", "h:2181", "/team@a/mesos"},
           Row{"zk://u:p@h:5,g:6/mesos@prod", "u:p", "h:5,g:6", "/mesos@prod"},
           Row{"zk://u:p@ss@h/mesos@prod", "u:p@ss", "h:2181", "/mesos@prod"},
           Row{"zk://u:pa/ss@h/mesos", "u:pa/ss", "h:2181", "/mesos"},
           Row{"zk://u:12/34@h:5/mesos", "u:12/34", "h:5", "/mesos"},
           Row{"zk://u:p@x/y@h:5,g:6/mesos", "u:p@x/y", "h:5,g:6", "/mesos"},
       }) {
    const auto read = parse_connect_string(row.text);
    ASSERT_TRUE(read) << row.text;
    EXPECT_EQ(read->digest, row.digest) << row.text;
    EXPECT_EQ(servers_text(*read), row.servers) << row.text;
    EXPECT_EQ(read->path, row.path) << row.text;
  }
}

TEST(ConnectString, options_ask_for_tls) {
  const auto both = parse_connect_string("zk://u:p?w=1@h:5,g/mesos?ca=/etc/ca.pem&tls=/etc/me.p12");
  ASSERT_TRUE(both) << both.error().message;
  EXPECT_EQ(both->digest, "u:p?w=1");
  EXPECT_EQ(both->path, "/mesos");
  EXPECT_EQ(both->tls.authority_path, "/etc/ca.pem");
  EXPECT_EQ(both->tls.certificate_path, "/etc/me.p12");
  EXPECT_EQ(tls_towards(*both, both->servers[1]).peer_host, "g");
  EXPECT_EQ(servers_text(*both), "h:5,g:2181");
  EXPECT_EQ(reach_text(*both), "h:5,g:2181?ca=/etc/ca.pem&tls=/etc/me.p12");

  const auto mine = parse_connect_string("h?tls=/a@b/c.pem&tls_password=/p&any_host=true");
  ASSERT_TRUE(mine) << mine.error().message;
  EXPECT_EQ(mine->tls.authority_path, "/a@b/c.pem");
  EXPECT_EQ(mine->tls.authority_password.path, "/p");
  EXPECT_EQ(tls_towards(*mine, mine->servers[0]).peer_host, "");
  const auto again = parse_connect_string(reach_text(*mine));
  ASSERT_TRUE(again);
  EXPECT_EQ(reach_text(*again), reach_text(*mine));

  EXPECT_FALSE(parse_connect_string("h/x")->tls.enabled());
  EXPECT_EQ(parse_connect_string("h/what?")->path, "/what?");
  EXPECT_EQ(parse_connect_string("h/x?tsl=/a").error().message,
            "\"h/x?tsl=/a\": unknown option \"tsl=/a\"; valid options are ca=FILE, tls=FILE, "
            "tls_password=FILE, any_host=true, login=FILE");
  const std::string with_login = "zk://h:1/x?ca=/a&tls=/b&login=/c";
  EXPECT_EQ(whole_text(parse_connect_string(with_login).value()), with_login);
  EXPECT_EQ(parse_connect_string("zk://h:1/x?login=/c")->login_path, "/c");
  EXPECT_EQ(whole_text(parse_connect_string("zk://u:p@h/x?login=/c").value()),
            "zk://u:p@h:2181/x?login=/c");
  EXPECT_FALSE(parse_connect_string("h/x?any_host=true"));
  EXPECT_FALSE(parse_connect_string("h/x?ca="));
}

TEST(ConnectString, members_are_those_of_now_by_the_names_that_were_given) {
  using Servers = std::vector<ports::HostPort>;
  ConnectString connect;
  connect.servers = {{"10.0.0.1", 2181}, {"10.0.0.2", 2181}};
  EXPECT_EQ(member_servers(connect), connect.servers) << "nothing is known";
  connect.roster = make_roster();
  const Servers now{{"10.0.0.2", 2181}, {"10.0.0.3", 2181}};
  connect.roster->learn(now);
  EXPECT_EQ(member_servers(connect), now) << "one has left, another came";
  connect.servers = {{"h2", 2181}, {"h3", 2181}};
  EXPECT_EQ(member_servers(connect), connect.servers) << "the same ones by other names";
  const Servers adopted{{"10.0.0.2", 31000}, {"10.0.0.3", 31000}};
  connect.roster->learn(adopted);
  EXPECT_EQ(member_servers(connect), adopted) << "the votes have moved to other servers";
}

TEST(ConnectString, says_what_is_wrong_without_telling_passwords) {
  for (const char* text :
       {"", "zk://", "zk:///mesos", "a:x", "http://a/b", "zk://u@h/m", "a//b", "a/../b", "a,:5"}) {
    EXPECT_FALSE(parse_connect_string(text)) << text;
  }
  const auto bad = parse_connect_string("zk://user:secret@h:x/m");
  EXPECT_EQ(bad.error().message.find("secret"), std::string::npos);
  EXPECT_EQ(without_password("zk://user:se:cr@et@h:1/m@x"), "zk://user:...@h:1/m@x");
  EXPECT_EQ(without_password("zk://h:1/m"), "zk://h:1/m");
  EXPECT_EQ(without_password("h:5050"), "h:5050");
}

}  // namespace
}  // namespace synod::zkclient
