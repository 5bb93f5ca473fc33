// Callers whom a server's own file of credentials names, while rights are open and while they are
// on.
#include <gmock/gmock.h>

#include "orchestration/rights/doors.h"
#include "platform/access/credentials.h"
#include "platform/access/seal.h"
#include "test/simulated/coordination.h"

namespace synod::rights {
namespace {

using access::Need;
using access::Right;
using access::State;
using access::Where;
using testing::HasSubstr;

const Need subscribe(Right::take_part, Where::behind);
const Need see_all(Right::see, Where::root);

class GuestsTest : public testing::Test {
 protected:
  GuestsTest() : doors(service.lane(), rules(), Doors::Words::plain) {
    guests.credentials = [this] { return file; };
    guests.readonly = guests.frameworks = true;
    doors.admit(guests);
    know(State::open);
  }
  static access::Rules rules() {
    access::Rules rules;
    rules.strangers_may = Right::own;
    return rules;
  }
  void know(State state) {
    auto book = std::make_shared<access::Book>();
    book->state = state;
    book->key = "key";
    access::Grant grant;
    grant.who = "p";
    grant.right = Right::change;
    book->places["/shop"] = {grant};
    doors.know(book);
  }
  // The caller's name, or the status with what is asked for.
  std::string ask(const std::string& principal, const Need& need, const std::string& vouched = "") {
    http::Request request;
    request.path = need.right == Right::take_part ? "/api/v1/scheduler" : "/state";
    request.params["id"] = "shop/web";
    if (!principal.empty()) {
      request.headers.set("Authorization", access::basic_of({principal, "s"}));
    }
    if (!vouched.empty()) {
      request.headers.set(access::sealed_header, vouched);
    }
    const auto pass = doors.guard()(request, need);
    return pass ? "may: " + pass->who().name
                : std::to_string(pass.error().status) + " " +
                      std::string(pass.error().headers.get("WWW-Authenticate"));
  }

  test::Coordination service;
  std::shared_ptr<const access::Credentials> file = std::make_shared<const access::Credentials>(
      *access::Credentials::from(R"({"credentials":[{"principal":"p","secret":"s"}]})"));
  http::Guests guests;
  Doors doors;
};

TEST_F(GuestsTest, are_asked_for_while_rights_are_open) {
  EXPECT_EQ(ask("p", subscribe), "may: p");
  EXPECT_EQ(ask("q", subscribe), "401 Basic realm=\"mesos-master-scheduler\"");
  EXPECT_EQ(ask("", see_all), "401 Basic realm=\"mesos-master-readonly\"");
  EXPECT_EQ(ask("", {Right::own, Where::root}), "may: ") << "that part asks nobody";
  guests.readonly = false;
  doors.admit(guests);
  EXPECT_EQ(ask("", see_all), "may: ");
  EXPECT_EQ(ask("q", see_all), "may: ") << "Mesos looks at no proof where it asks for none";
  EXPECT_EQ(ask("p", see_all), "may: p");
}

TEST_F(GuestsTest, are_not_asked_for_by_servers_of_the_cluster) {
  const auto voucher = doors.voucher();
  EXPECT_EQ(ask("", subscribe, voucher(access::of_the_cluster())), "may: ");
  // A master passes on what a nameless caller asks.
  EXPECT_THAT(ask("", subscribe, voucher(access::Who())), HasSubstr("401"));
  EXPECT_THAT(ask("", subscribe, "made up"), HasSubstr("401"));
}

TEST_F(GuestsTest, are_programs_of_that_name_once_rights_are_on) {
  know(State::on);
  EXPECT_EQ(ask("p", {Right::change, Where::app}), "may: p");
  EXPECT_THAT(ask("p", see_all), HasSubstr("403"));
  EXPECT_THAT(ask("q", {Right::see, Where::app}), HasSubstr("401"));
  guests.own_everything = true;  // as Marathon's --http_credentials
  doors.admit(guests);
  EXPECT_EQ(ask("p", {Right::own, Where::root}), "may: p");
}

TEST_F(GuestsTest, change_with_the_file) {
  file = std::make_shared<const access::Credentials>(
      *access::Credentials::from(R"({"credentials":[{"principal":"q","secret":"s"}]})"));
  EXPECT_EQ(ask("q", subscribe), "may: q");
  EXPECT_THAT(ask("p", subscribe), HasSubstr("401"));
}

}  // namespace
}  // namespace synod::rights
