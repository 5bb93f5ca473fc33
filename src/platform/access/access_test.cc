#include "platform/access/access.h"

#include <gtest/gtest.h>

namespace synod::access {
namespace {

const ports::Peer here{{"127.0.0.1", 40000}, ""};
const ports::Peer here_by_its_address{{"10.0.0.1", 40000}, ""};
const ports::Peer there{{"10.0.0.7", 40000}, ""};
const ports::Peer ann{{"10.0.0.7", 40000}, "CN=ann"};

Caller browser(std::string_view host, const ports::Peer& peer = here) {
  return Caller{.peer = peer, .host = host, .is_browser = true};
}

TEST(Access, on_loopback_browsers_call_us_by_names_of_this_machine) {
  const std::vector<std::string> names{"master.example", ""};
  for (const char* host :
       {"localhost", "LocalHost:5050", "localhost.:80", "a.localhost:1", "127.0.0.1:5050",
        "127.8.8.8", "[::1]:5050", "10.1.2.3:8080", "Master.Example:5050", ""}) {
    EXPECT_FALSE(distrust_page(browser(host), true, names)) << host;
  }
  for (const char* host : {"evil.example", "evil.example:5050", "127.0.0.1.evil.example",
                           "localhost.evil", "notlocalhost", "dead.beef", "[evil]", "x"}) {
    EXPECT_TRUE(distrust_page(browser(host), true, names)) << host;
    EXPECT_FALSE(distrust_page(browser(host), false, names)) << host;
    EXPECT_FALSE(distrust_page(Caller{.peer = here, .host = host}, true, names))
        << host << ": programs come by tunnels, proxies and the hosts file";
  }
}

TEST(Access, where_a_browser_names_an_origin_only_our_own_page_changes_anything) {
  const auto judged = [](std::string_view origin, bool only_reads, bool same_origin) {
    Caller caller = browser("localhost:8080");
    caller.origin = origin;
    caller.only_reads = only_reads;
    caller.same_origin = same_origin;
    return distrust_page(caller, false, {}).has_value();
  };
  EXPECT_FALSE(judged("http://localhost:8080", false, false));
  EXPECT_FALSE(judged("https://localhost:8080", false, false)) << "TLS ends at a proxy";
  EXPECT_FALSE(judged("https://x", false, true)) << "a proxy changes Host";
  EXPECT_FALSE(judged("http://evil.example", true, false));
  for (const char* origin : {"http://evil.example", "http://localhost:8081", "http://localhost",
                             "null", "", "localhost:8080"}) {
    EXPECT_TRUE(judged(origin, false, false)) << origin;
  }
}

TEST(Access, no_other_site_runs_what_a_server_on_loopback_answers) {
  Caller caller = browser("localhost");
  caller.is_foreign_script = true;
  EXPECT_TRUE(distrust_page(caller, true, {}));
  EXPECT_FALSE(distrust_page(caller, false, {})) << "dashboards of the network read Mesos so";
}

// Who gets how far: the greatest right, in the order of Right.
TEST(Access, each_kind_of_caller_gets_as_far_as_the_rules_say) {
  Rules open;
  open.strangers_may = Right::read;
  open.is_own_address = [](const ports::Address& at) {
    return at.host == here.address.host || at.host == here_by_its_address.address.host;
  };
  Rules secured = open;
  secured.by_certificate = true;
  struct Row {
    const Rules& rules;
    const ports::Peer& peer;
    std::vector<Right> may;
  };
  const std::vector<Right> all{Right::execute, Right::take_part, Right::see, Right::read,
                               Right::change,  Right::enter,     Right::own};
  const Row rows[] = {
      {open, here, all},
      {open, here_by_its_address, all},
      {open, there, {Right::execute, Right::take_part, Right::see, Right::read}},
      {secured, ann, all},
      {secured, there, {}},
      {secured, here, {Right::execute}},
  };
  for (const Row& row : rows) {
    std::vector<Right> may;
    for (const Right right : all) {
      const auto why = judge(row.rules, Caller{.peer = row.peer, .host = "h"}, right);
      if (!why) {
        may.push_back(right);
      } else {
        EXPECT_NE(why->find(row.rules.by_certificate ? "certificate" : "own machine"),
                  std::string::npos)
            << *why;
      }
    }
    EXPECT_EQ(may, row.may) << (row.rules.by_certificate ? "secured " : "open ") << row.peer.address
                            << " " << row.peer.certificate_subject;
  }
}

// A page whose name was made to mean this machine, to a server that listens on all addresses; and
// one that makes the browser of somebody with a certificate ask.
TEST(Access, no_page_enters_or_owns_through_a_browser) {
  Rules rules;
  Caller caller = browser("evil.example:5051");
  caller.origin = "http://evil.example:5051";
  caller.only_reads = false;
  EXPECT_TRUE(judge(rules, caller, Right::enter));
  rules.names = {"evil.example"};
  EXPECT_FALSE(judge(rules, caller, Right::enter)) << "a name that we were given";
  rules.by_certificate = true;
  Caller hers = browser("10.0.0.1:5051", ann);
  hers.only_reads = false;
  EXPECT_FALSE(judge(rules, hers, Right::own));
  hers.origin = "https://evil.example";
  EXPECT_TRUE(judge(rules, hers, Right::own));
}

}  // namespace
}  // namespace synod::access
