// The rules over a coordinator, as two servers of a cluster keep them, and what their guards say.
#include <gmock/gmock.h>

#include "coordination/election/election.h"
#include "orchestration/rights/api.h"
#include "orchestration/rights/doors.h"
#include "orchestration/rights/keeper.h"
#include "orchestration/rights/limits.h"
#include "orchestration/rights/plans.h"
#include "platform/access/digest.h"
#include "platform/access/password.h"
#include "platform/access/token.h"
#include "platform/access/validity.h"
#include "test/simulated/coordination.h"

namespace synod::rights {
namespace {

using access::Right;
using access::State;
using access::Where;
using testing::HasSubstr;

class RightsTest : public testing::Test {
 protected:
  struct Server {
    std::unique_ptr<Keeper> keeper;
    std::unique_ptr<Doors> doors;
    int told = 0;
  };

  RightsTest() {
    for (Server* server : {&first, &second}) {
      zkclient::Client& client = service.client("user:pw");
      service.on_lane([&] {
        access::Rules rules;
        rules.by_certificate = true;
        server->doors = std::make_unique<Doors>(service.lane(), rules, Doors::Words::plain);
        server->keeper =
            std::make_unique<Keeper>(service.lane(), client, "/mesos.rights",
                                     election::private_acl_for(service.connect("user:pw")),
                                     [server](std::shared_ptr<const access::Book> book) {
                                       server->doors->know(std::move(book));
                                       ++server->told;
                                     });
        server->doors->await();
        server->keeper->start();
      });
    }
  }

  // "" if it was done, else why not.
  std::string change(Server& server, Plan plan) {
    std::optional<Status> status;
    service.on_lane(
        [&] { server.keeper->change(std::move(plan), [&](Status done) { status = done; }); });
    EXPECT_TRUE(service.eventually([&] { return status.has_value(); }));
    return status->has_value() ? "" : status->error().message;
  }
  Asker root() { return {access::of_the_cluster(), false, service.lane().wall().millis}; }
  std::string grant(const std::string& who, Right right, const std::string& place) {
    access::Grant made;
    made.who = who;
    made.right = right;
    made.place = place;
    return change(first, to_grant(made, root()));
  }
  std::string token_for(const std::string& name, std::int64_t life_ms = 1'000'000) {
    ports::Entropy& chance = service.lane().entropy();
    const std::string text =
        access::token_of({chance.next(), chance.next(), chance.next(), chance.next()});
    const access::Token token{name, service.lane().wall().millis + life_ms, {}, 0, ""};
    EXPECT_EQ(change(first, to_add_token(access::hash_of_token(text), token, root())), "");
    return text;
  }

  http::Request request(const std::string& authorization = "", const std::string& id = "") {
    http::Request request;
    if (!authorization.empty()) {
      request.headers.set("Authorization", authorization);
    }
    request.params["id"] = id;
    return request;
  }
  // As a master does in its first session.
  void begin(const std::string& local) {
    zkclient::Client& client = service.client("user:pw");
    service.on_lane([&] {
      beginners.push_back(std::make_unique<Keeper>(
          service.lane(), client, "/mesos.rights",
          election::private_acl_for(service.connect("user:pw")), [](const auto&) {},
          Beginning{local, election::acl_for(service.connect("user:pw"))}));
      beginners.back()->start();
    });
  }
  http::Request with_basic(const std::string& name, const std::string& password) {
    std::string pair = access::to_base64url(name + ":" + password);
    std::replace(pair.begin(), pair.end(), '-', '+');
    std::replace(pair.begin(), pair.end(), '_', '/');
    return request("Basic " + pair);
  }
  // "may", or the status and the words.
  static std::string ask(Server& server, const http::Request& request, access::Need need) {
    return ask(*server.doors, request, need);
  }
  static std::string ask(Doors& doors, const http::Request& request, access::Need need) {
    auto pass = doors.guard()(request, need);
    return pass ? "may" : std::to_string(pass.error().status) + " " + pass.error().body;
  }

  test::Coordination service;
  Server first;
  Server second;
  std::vector<std::unique_ptr<Keeper>> beginners;
};

const access::Need see_app(Right::see, Where::app);
const access::Need change_app(Right::change, Where::app);

TEST_F(RightsTest, while_they_are_open_nothing_is_asked_but_what_was) {
  EXPECT_THAT(ask(first, request(), see_app), HasSubstr("503"));
  ASSERT_TRUE(service.eventually([&] { return first.told > 0; }));
  EXPECT_THAT(ask(first, request(), see_app),
              HasSubstr("403 On this server a client certificate is required"));
  http::Request known = request();
  known.peer.certificate_subject = "CN=anybody";
  EXPECT_EQ(ask(first, known, {Right::own, Where::root}), "may");
  EXPECT_EQ(first.doors->voucher()(access::of_the_cluster()), "");
}

TEST_F(RightsTest, what_one_server_changes_counts_on_the_other) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  ASSERT_EQ(grant("@shop", Right::change, "/shop"), "");
  ASSERT_EQ(change(second, to_name("ann", {{"shop"}}, root())), "");
  const std::string token = token_for("ann");
  ASSERT_EQ(change(second, to_state(State::on, "", "", 0, root())), "");
  ASSERT_TRUE(service.eventually(
      [&] { return first.doors->book() && first.doors->book()->state == State::on; }));
  for (Server* server : {&first, &second}) {
    EXPECT_EQ(ask(*server, request("Bearer " + token, "shop/web"), change_app), "may");
    EXPECT_EQ(ask(*server, request("token=" + token, "shop/web"), change_app), "may");
    EXPECT_EQ(ask(*server, request("Bearer " + token, "shop/../pay/db"), see_app),
              "404 Not found: /pay/db\n");
    EXPECT_EQ(ask(*server, request("Bearer " + token), {Right::see, Where::behind}), "may");
    EXPECT_THAT(ask(*server, request("Bearer " + token), {Right::see, Where::root}),
                HasSubstr("403 ann may not see /"));
    EXPECT_THAT(ask(*server, request("", "shop/web"), see_app),
                HasSubstr("401 Authentication required"));
    EXPECT_EQ(ask(*server, request(), {Right::see, Where::open}), "may");
  }
  ASSERT_EQ(change(first, to_revoke("@shop", "/shop", root())), "");
  ASSERT_TRUE(service.eventually([&] { return second.doors->book()->places.size() == 1; }));
  EXPECT_THAT(ask(second, request("Bearer " + token, "shop/web"), see_app), HasSubstr("404"));
}

TEST_F(RightsTest, a_wrong_proof_never_falls_back_to_a_weaker_one) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  const std::string token = token_for("olga");
  const std::string short_lived = token_for("olga", 5'000);
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  http::Request request = this->request();
  request.peer.certificate_subject = "O=ops,CN=olga";
  const access::Need own{Right::own, Where::root};
  EXPECT_EQ(ask(first, request, own), "may");
  const auto showing = [&](const std::string& text) {
    request.headers.set("Authorization", text);
    return ask(first, request, own);
  };
  EXPECT_EQ(showing("Bearer " + token), "may");
  EXPECT_EQ(showing("Bearer " + short_lived), "may");
  EXPECT_THAT(showing("Bearer " + token.substr(0, 40)), HasSubstr("401 This token is incomplete"));
  EXPECT_THAT(showing("Bearer secret"), HasSubstr("401 This token is unknown"));
  EXPECT_THAT(showing("Digest x"), HasSubstr("401"));
  const auto basic = [&](std::string pair) {
    pair = access::to_base64url(pair);
    std::replace(pair.begin(), pair.end(), '-', '+');
    std::replace(pair.begin(), pair.end(), '_', '/');
    return showing("Basic " + pair + std::string((4 - pair.size() % 4) % 4, '='));
  };
  EXPECT_EQ(basic("olga:" + token), "may");
  EXPECT_THAT(basic("ann:" + token), HasSubstr("401 Wrong name or password"));
  service.world().run_for(Duration::seconds(6));
  EXPECT_THAT(showing("Bearer " + short_lived), HasSubstr("401 This token expired on "));
}

TEST_F(RightsTest, who_signs_in_on_one_page_is_known_on_all) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  const std::string token = token_for("olga");
  EXPECT_FALSE(first.doors->log_in("olga", token)) << "rights are open";
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  ASSERT_TRUE(service.eventually(
      [&] { return second.doors->book() && second.doors->book()->state == State::on; }));
  EXPECT_FALSE(first.doors->log_in("olga", token.substr(0, 50)));
  EXPECT_FALSE(first.doors->log_in("ann", token));
  const auto cookie = first.doors->log_in("olga", token);
  ASSERT_TRUE(cookie);
  http::Request page = request();
  page.headers.set("Cookie", "theme=dark; synod_login=" + *cookie + "; x=y");
  const access::Need own{Right::own, Where::root};
  EXPECT_EQ(ask(second, page, own), "may");
  EXPECT_EQ(ask(second, request("Bearer " + *cookie), own), "may") << "as terminals show it";
  page.headers.set("Cookie", "synod_login=" + cookie->substr(1));
  EXPECT_THAT(ask(second, page, own), HasSubstr("401 You were signed out"));
  page.headers.set("Cookie", "synod_login=" + *cookie);
  const std::string id = access::hash_of_token(token).substr(0, 8);
  ASSERT_EQ(change(first, to_end_token(id, root())), "");
  ASSERT_TRUE(service.eventually([&] { return second.doors->book()->tokens.empty(); }));
  EXPECT_THAT(ask(second, page, own), HasSubstr("401 You were signed out"));
}

TEST_F(RightsTest, servers_vouch_for_who_asked_them) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  ASSERT_EQ(grant("ann", Right::see, "/shop"), "");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  ASSERT_TRUE(service.eventually(
      [&] { return second.doors->book() && second.doors->book()->state == State::on; }));
  access::Who ann;
  ann.name = "ann";
  http::Request passed = request("", "shop/web");
  passed.headers.set(access::sealed_header, first.doors->voucher()(ann));
  EXPECT_EQ(ask(second, passed, see_app), "may");
  EXPECT_THAT(ask(second, passed, change_app),
              HasSubstr("403 ann may see /shop/web, not change it; olga can grant that"));
  passed.headers.set(access::sealed_header, first.doors->voucher()(access::of_the_cluster()));
  EXPECT_EQ(ask(second, passed, {Right::own, Where::root}), "may");
  passed.headers.set(access::sealed_header, "made up");
  EXPECT_THAT(ask(second, passed, see_app), HasSubstr("401"));
}

TEST_F(RightsTest, a_rehearsal_refuses_nobody_and_tells_whom_it_would) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  ASSERT_EQ(change(first, to_state(State::rehearse, "", "", 0, root())), "");
  http::Request known = request("", "pay/db");
  known.peer.certificate_subject = "CN=pia";
  EXPECT_EQ(ask(first, known, change_app), "may");
  EXPECT_EQ(ask(first, known, change_app), "may");
  ASSERT_EQ(first.doors->rehearsed().size(), 1U);
  const auto& [key, seen] = *first.doors->rehearsed().begin();
  EXPECT_EQ(key, RehearsedKey("pia", Right::change, "/pay/db"));
  EXPECT_EQ(seen.times, 2U);
  // What only a handler can judge is known, too.
  auto pass = first.doors->guard()(known, {Right::see, Where::open});
  ASSERT_TRUE(pass);
  EXPECT_FALSE(pass->judge(Right::see, "/shop/web")) << "nobody is refused";
  EXPECT_EQ(first.doors->rehearsed().count(RehearsedKey("pia", Right::see, "/shop/web")), 1U);
}

TEST_F(RightsTest, who_has_a_password_shows_it_once_in_a_while) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  ASSERT_EQ(change(first,
                   to_name("olga", {{}, access::password_record("correct horse", "salt")}, root())),
            "");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  int served = 0;
  const http::Handler handler =
      first.doors->around([&served](const http::Request&, const http::Responder&) { ++served; });
  const auto ask_as = [&](const std::string& name, const std::string& password) {
    const http::Request shown = with_basic(name, password);
    service.on_lane([&] { handler(shown, http::Responder()); });
    service.world().run_for(Duration::millis(10));
    return ask(first, shown, {Right::own, Where::root});
  };
  EXPECT_EQ(ask_as("olga", "correct horse"), "may");
  EXPECT_EQ(served, 1);
  EXPECT_THAT(ask_as("olga", "wrong horse"), HasSubstr("401 Wrong name or password"));
  EXPECT_THAT(ask_as("nobody", "wrong horse"), HasSubstr("401 Wrong name or password"));
  EXPECT_EQ(served, 1) << "a wrong password never reaches the server";
  for (std::uint64_t i = 1; i < tries_of_name_max; ++i) {
    ask_as("olga", "wrong " + std::to_string(i));
  }
  std::optional<int> status;
  service.on_lane([&] {
    first.doors->try_password({"olga", "another"}, request(), [&](const auto& refused) {
      status = refused ? refused->status : 200;
    });
  });
  EXPECT_EQ(status, 429) << "at once";
  EXPECT_EQ(ask_as("olga", "correct horse"), "may") << "it is remembered";
  ASSERT_EQ(
      change(first, to_password("olga", access::password_record("another one", "pepper"), root())),
      "");
  EXPECT_THAT(ask(first, with_basic("olga", "correct horse"), {Right::own, Where::root}),
              HasSubstr("401"))
      << "the old one ends with the new one";
}

TEST_F(RightsTest, an_old_hash_is_upgraded_at_login_and_sessions_stay) {
  // RFC 7914, section 12.
  const std::string old =
      "scrypt:14:8:1:U29kaXVtQ2hsb3JpZGU:cCO9yzr9c0hGHAbNgf046_2o-7qQT44-qbVD9lRdofI";
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  ASSERT_EQ(change(first, to_name("olga", {{}, old}, root())), "");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  const Api api(service.lane(), *first.doors, [this](Plan plan, auto done, const Origin& origin) {
    first.keeper->change(std::move(plan), done, origin);
  });
  const std::string session = first.doors->log_in("olga").value();
  const auto record_after = [&](const std::string& password) {
    service.on_lane([&] { first.doors->try_password({"olga", password}, request(), [](auto) {}); });
    service.world().run_for(Duration::seconds(1));
    return second.doors->book()->names.at("olga").password;
  };
  EXPECT_EQ(record_after("wrong"), old);
  const std::string current = record_after("pleaseletmein");
  EXPECT_THAT(current, testing::StartsWith("scrypt:17:8:1:"));
  EXPECT_TRUE(access::is_password("pleaseletmein", current));
  EXPECT_EQ(ask(second, request("Bearer " + session), {Right::own, Where::root}), "may");
}

TEST_F(RightsTest, too_many_logouts_end_all_sessions_of_the_name_and_revive_none) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  const std::string token = token_for("olga");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  std::vector<http::Request> sessions;
  for (int i = 0; i < 150; ++i) {
    sessions.push_back(request("Bearer " + first.doors->log_in("olga", token).value()));
    ASSERT_EQ(ask(first, sessions.back(), {Right::own, Where::root}), "may");
    ASSERT_EQ(
        change(first, to_log_out(*first.doors->session_shown(sessions.back()), root().now_ms)), "");
  }
  EXPECT_LT(first.doors->book()->names.at("olga").logouts.size(), 100U);
  for (const http::Request& shown : sessions) {
    EXPECT_THAT(ask(first, shown, {Right::own, Where::root}), HasSubstr("401"));
  }
}

TEST_F(RightsTest, a_change_is_judged_by_the_rules_that_it_changes) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  const std::string token = token_for("olga");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  const access::Pass admitted =
      *first.doors->guard()(request("Bearer " + token), {Right::own, Where::root});
  const Asker olga{admitted.who(), false, root().now_ms};
  ASSERT_EQ(change(first, to_end_token(access::hash_of_token(token), root())), "");
  EXPECT_THAT(change(second, to_name("ann", {}, olga)), HasSubstr("was revoked"));
  EXPECT_FALSE(first.doors->renewed(admitted).may(Right::see, "/"));
  http::Request relayed = request();
  relayed.headers.set(access::sealed_header, first.doors->voucher()(admitted.who()));
  EXPECT_THAT(ask(second, relayed, {Right::see, Where::root}), HasSubstr("401"));
}

TEST_F(RightsTest, a_permanent_error_of_the_store_is_reported_as_what_it_is) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  zkclient::Client& client = service.client("user:pw");
  zkwire::AclList read_only = zkwire::open_acl();
  read_only.front().perms = zkwire::perm::read;
  ASSERT_TRUE(service.ask<zkwire::Stat>(
      [&](auto done) { client.set_acl("/mesos.rights/places", read_only, -1, done); }));
  int tries = 0;
  const Plan plan = to_grant({"ann", Right::see, "/shop", 0, "", ""}, root());
  EXPECT_THAT(change(first,
                     [&](const access::Book& book) {
                       ++tries;
                       return plan(book);
                     }),
              HasSubstr("NOAUTH"));
  EXPECT_EQ(tries, 1);
  EXPECT_EQ(grant("ann", Right::see, "/"), "") << "the next change is made";
}

TEST_F(RightsTest, a_secret_that_others_could_read_counts_for_nothing) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  const std::string token = token_for("olga");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  http::Request far = request("Bearer " + token);
  far.peer.address = {"10.0.0.9", 40000};
  const access::Need own{Right::own, Where::root};
  EXPECT_THAT(ask(first, far, own), HasSubstr("403 Use HTTPS"));
  far.by_tls = true;
  EXPECT_EQ(ask(first, far, own), "may");
}

TEST_F(RightsTest, a_server_that_has_met_no_cluster_obeys_its_owner_alone) {
  Doors doors(service.lane(), {.strangers_may = Right::own}, Doors::Words::plain);
  http::Request asked = request("", "shop/web");
  EXPECT_EQ(ask(doors, asked, see_app), "may") << "from another machine: as ever";
  asked.user = ports::UnixUser{0, "root", {}, true};
  EXPECT_EQ(ask(doors, asked, see_app), "may");
  asked.user = ports::UnixUser{1001, "bob", {}, false};
  EXPECT_THAT(ask(doors, asked, see_app), HasSubstr("503"));
  EXPECT_EQ(ask(doors, asked, {Right::see, Where::open}), "may");
}

TEST_F(RightsTest, a_server_that_cannot_know_the_rules_lets_only_root_in) {
  Doors doors(service.lane(), {.by_certificate = true}, Doors::Words::plain);
  doors.belong_to_cluster();
  http::Request asked = request("", "shop/web");
  EXPECT_EQ(ask(doors, asked, {Right::see, Where::open}), "may") << "whether it is healthy";
  asked.peer.certificate_subject = "CN=olga";
  EXPECT_THAT(ask(doors, asked, see_app),
              HasSubstr("503 This server has not connected to its cluster yet"));
  asked.peer.certificate_subject = "";
  asked.peer.address.host = "/m1/master.sock";
  EXPECT_EQ(ask(doors, asked, {Right::own, Where::root}), "may");
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  doors.know(first.doors->book());
  EXPECT_EQ(ask(doors, asked, {Right::own, Where::root}), "may") << "whatever the rules are";
}

TEST_F(RightsTest, a_framework_needs_no_certificate_beside_its_token) {
  ASSERT_EQ(grant("f", Right::own, "/"), "");
  const std::string token = token_for("f");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  Doors doors(service.lane(), {.by_certificate = true}, Doors::Words::plain);
  doors.know(first.doors->book());
  const access::Need take_part(Right::take_part, Where::behind);
  http::Request asked = request("Bearer " + token);
  asked.by_tls = true;
  EXPECT_EQ(ask(doors, asked, take_part), "may");
  asked.headers.set("Authorization", "Bearer " + token + "x");
  EXPECT_THAT(ask(doors, asked, take_part), HasSubstr("401"));
  asked.headers = {};
  EXPECT_THAT(ask(doors, asked, take_part), HasSubstr("403"));
}

// The seals differ by what they are good for.
TEST_F(RightsTest, a_log_in_is_no_word_of_a_server) {
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  const std::string token = token_for("olga");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  http::Request passed = request();
  passed.headers.set(access::sealed_header, *first.doors->log_in("olga", token));
  EXPECT_THAT(ask(first, passed, {Right::see, Where::root}), HasSubstr("401"));
}

TEST_F(RightsTest, a_name_of_the_provider_s_belongs_to_one_person) {
  const access::Person ann{"https://a 1", "ann", std::vector<std::string>{"shop", "a\nb"}};
  access::Person other = ann;
  other.subject = "https://a 2";
  EXPECT_EQ(change(first, to_person(ann, 5)), "");
  EXPECT_EQ(first.doors->book()->names.at("sso.ann").groups, std::vector<std::string>{"shop"})
      << "no grant can name the other one";
  EXPECT_THAT(change(first, to_person(other, 5)), HasSubstr("belongs to another account"));
  EXPECT_EQ(change(first, to_name("sso.olga", {{}, "scrypt:..."}, root())), "");
  other.name = "olga";
  EXPECT_THAT(change(first, to_person(other, 5)), HasSubstr("with a password"));
}

TEST_F(RightsTest, somebody_always_owns_the_cluster) {
  ASSERT_EQ(change(first, to_name("olga", {}, root())), "");
  EXPECT_THAT(change(first, to_state(State::on, "", "", 0, root())),
              HasSubstr("The cluster would have no owner"));
  ASSERT_EQ(grant("olga", Right::own, "/"), "");
  ASSERT_EQ(change(first, to_state(State::on, "", "", 0, root())), "");
  EXPECT_THAT(change(first, to_revoke("olga", "/", root())), HasSubstr("olga is the last"));
  EXPECT_THAT(grant("olga", Right::see, "/"), HasSubstr("olga is the last"));
  EXPECT_THAT(change(first, to_forget("olga", root())), HasSubstr("olga is the last"));
  ASSERT_EQ(grant("ann", Right::own, "/"), "");
  EXPECT_EQ(change(first, to_forget("olga", root())), "");
}

TEST_F(RightsTest, nobody_grants_more_than_they_have) {
  ASSERT_EQ(grant("ann", Right::own, "/shop"), "");
  Asker ann = root();
  ann.who = {};
  ann.who.name = "ann";
  access::Grant made;
  made.who = "pia";
  made.place = "/shop/web";
  made.right = Right::enter;
  EXPECT_EQ(change(first, to_grant(made, ann)), "");
  made.place = "/pay";
  EXPECT_THAT(change(first, to_grant(made, ann)), HasSubstr("ann may not own /pay"));
  EXPECT_THAT(change(first, to_name("pia", {{"pay"}}, ann)), HasSubstr("ann may not own /"));
}

TEST_F(RightsTest, a_new_cluster_begins_as_its_first_master_says) {
  ASSERT_TRUE(service.eventually([&] { return first.told > 0; }));
  EXPECT_EQ(first.doors->local(), access::for_owner) << "nobody has led here yet";
  begin("shop");
  EXPECT_TRUE(service.eventually([&] { return first.doors->local() == "shop"; }));
  begin(access::for_everyone);
  EXPECT_EQ(change(first, to_name("ann", {}, root())), "");
  EXPECT_EQ(second.doors->local(), "shop") << "it has begun already";
  EXPECT_EQ(change(first, to_state(State::open, "", "", 0, root(), access::for_owner)), "");
  EXPECT_EQ(first.doors->local(), access::for_owner);
}

TEST_F(RightsTest, an_older_cluster_stays_open_to_all_users_of_its_machines) {
  ASSERT_EQ(service.create(service.client(), "/mesos", ""), "OK");
  EXPECT_TRUE(service.eventually([&] { return first.doors->local() == access::for_everyone; }));
  begin(access::for_owner);
  EXPECT_EQ(change(first, to_name("ann", {}, root())), "");
  EXPECT_EQ(first.doors->local(), access::for_everyone);
}

TEST_F(RightsTest, other_users_of_the_machine_see_what_runs_and_no_more) {
  begin("shop");
  ASSERT_TRUE(service.eventually([&] { return first.doors->local() == "shop"; }));
  Doors doors(service.lane(), {.strangers_may = Right::own}, Doors::Words::plain);
  doors.know(first.doors->book());
  http::Request asked = request("", "shop/web");
  const auto may = [&](access::Need need) {
    const auto pass = doors.guard()(asked, need);
    return pass ? "may" : pass.error().body;
  };
  EXPECT_EQ(may(change_app), "may") << "from another machine: as ever";
  asked.user = ports::UnixUser{1001, "bob", {"bob", "users"}, false};
  EXPECT_EQ(may(see_app), "may");
  EXPECT_THAT(may(change_app), HasSubstr("the Unix user bob has view-only access"));
  EXPECT_THAT(may({Right::take_part, Where::behind}), HasSubstr("--local=everyone"));
  EXPECT_FALSE(doors.is_operator(asked));
  const auto pass = doors.guard()(asked, see_app);
  EXPECT_FALSE(pass->may(Right::read, "/shop/web"));
  // The next server hears for whom it is asked by a server that may do everything.
  http::Request passed = request("", "shop/web");
  passed.user = ports::UnixUser{0, "root", {}, true};
  EXPECT_EQ(ask(doors, passed, change_app), "may");
  passed.headers.set(access::sealed_header, doors.voucher()(pass->who()));
  EXPECT_THAT(ask(doors, passed, change_app), HasSubstr("the Unix user bob"));
  asked.user->groups.emplace_back("shop");
  EXPECT_EQ(may(change_app), "may");
  asked.user = ports::UnixUser();
  EXPECT_THAT(may(change_app), HasSubstr("an unknown user")) << "it has let go of its connection";
}

// Each of them reads what the other has written before it writes.
TEST_F(RightsTest, changes_at_once_on_two_servers_all_count) {
  int done = 0;
  service.on_lane([&] {
    for (int i = 0; i < 20; ++i) {
      access::Grant made;
      made.who = "n" + std::to_string(i);
      made.place = "/shop";
      for (Server* server : {&first, &second}) {
        made.who += server == &first ? "" : "b";
        server->keeper->change(to_grant(made, root()), [&](const Status& status) {
          EXPECT_TRUE(status);
          ++done;
        });
      }
    }
  });
  ASSERT_TRUE(service.eventually([&] { return done == 40; }));
  EXPECT_TRUE(service.eventually([&] {
    return first.doors->book()->places.at("/shop").size() == 40 &&
           second.doors->book()->places.at("/shop").size() == 40;
  }));
}

TEST(RightsShares, a_team_cannot_add_grants_and_limits_without_end) {
  const auto owner_of = [](const std::string& place) {
    return access::Grant{"ann", Right::own, place, 0, "", ""};
  };
  access::Book book;
  for (const char* top : {"/shop", "/shopping"}) {
    book.places[top] = {owner_of(top)};
  }
  for (int i = 0; i < 10'000; ++i) {
    const std::string place = "/shop/" + std::to_string(i);
    book.places[place] = {owner_of(place)};
    book.limits.places["/shop/" + std::to_string(i % 1000)].secrets_mib = 1;
  }
  const Asker ann{{.name = "ann"}};
  const Asker root{access::of_the_cluster()};
  const json::Value no_paths = json::Value::object({{"host_paths", json::Value::array()}});
  for (const auto& [place, asker, fits] : {std::tuple("/shop/new", ann, false),
                                           {"/shop/7", ann, true},
                                           {"/shopping/new", ann, true},
                                           {"/shop/new", root, true}}) {
    EXPECT_EQ(to_grant(owner_of(place), asker)(book).has_value(), fits) << place;
    EXPECT_EQ(to_limits(place, no_paths, {}, asker)(book).has_value(), fits) << place;
  }
}

}  // namespace
}  // namespace synod::rights
