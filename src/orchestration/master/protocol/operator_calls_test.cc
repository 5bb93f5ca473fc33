#include "orchestration/master/protocol/operator_calls.h"

#include <gtest/gtest.h>

#include <sstream>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"

namespace synod::master {
namespace {

Result<core::EventBody> order_from(const std::string& text) {
  mesos::v1::master::Call call;
  SYNOD_TRY(mesos::from_json(text, call));
  return operator_event_of(call);
}

// What a call does, or why it does not.
std::string done_by(const Result<core::EventBody>& event) {
  if (!event) {
    return to_string(event.error());
  }
  std::ostringstream out;
  out << core::Event{Instant(), WallTime(), *event};
  return out.str().substr(out.str().find(' ') + 1);
}

std::string done_by(const std::string& text) { return done_by(order_from(text)); }

TEST(OperatorCalls, each_does_what_it_says) {
  EXPECT_EQ(done_by(R"({"type": "DRAIN_AGENT", "drain_agent": {"agent_id": {"value": "S1"}}})"),
            "drain S1");
  EXPECT_EQ(
      done_by(R"({"type": "REACTIVATE_AGENT", "reactivate_agent": {"agent_id": {"value": "S1"}}})"),
      "reactivate S1");
  EXPECT_EQ(
      done_by(R"({"type": "MARK_AGENT_GONE", "mark_agent_gone": {"agent_id": {"value": "S1"}}})"),
      "mark gone S1");
  EXPECT_EQ(done_by(R"({"type": "TEARDOWN", "teardown": {"framework_id": {"value": "F1"}}})"),
            "operator teardown F1");
}

TEST(OperatorCalls, a_drain_has_its_terms) {
  const auto event =
      order_from(R"({"type": "DRAIN_AGENT", "drain_agent": {"agent_id": {"value": "S1"},
                      "max_grace_period": {"seconds": 2, "nanos": 5}, "mark_gone": true}})");
  const core::Drain& drain = std::get<core::DrainAgent>(*event).drain;
  EXPECT_TRUE(drain.ends_tasks);
  EXPECT_TRUE(drain.mark_gone);
  EXPECT_EQ(drain.grace_max, Duration::nanos(2'000'000'005));
  const auto keeps = order_from(
      R"({"type": "DEACTIVATE_AGENT", "deactivate_agent": {"agent_id": {"value": "S1"}}})");
  EXPECT_FALSE(std::get<core::DrainAgent>(*keeps).drain.ends_tasks);
}

TEST(OperatorCalls, what_is_wrong_is_named) {
  EXPECT_EQ(done_by("{}"), "invalid_argument: Expecting 'type' to be present");
  EXPECT_EQ(done_by(R"({"type": "DRAIN_AGENT"})"),
            "invalid_argument: Expecting 'agent_id.value' to be present");
  for (const char* grace : {R"({"seconds": -1})", R"({"seconds": 99999999999})"}) {
    EXPECT_EQ(done_by(R"({"type": "DRAIN_AGENT", "drain_agent": {"agent_id": {"value": "S1"},
                          "max_grace_period": )" +
                      std::string(grace) + "}}"),
              "invalid_argument: Expecting 'max_grace_period' as {\"seconds\": N}, of a year at "
              "most")
        << grace;
  }
  EXPECT_EQ(done_by(R"({"type": "SET_LOGGING_LEVEL"})"),
            "unsupported: SET_LOGGING_LEVEL is not served; see /state, /tasks and "
            "/synod/v1/cluster");
}

constexpr char cpu[] = R"([{"name": "cpus", "type": "SCALAR", "scalar": {"value": 1},
  "reservations": [{"type": "DYNAMIC", "role": "db", "principal": "p"}]}])";

TEST(OperatorCalls, reservations_come_as_calls_and_as_forms) {
  const std::string done = "change resources of S1: cpus(db,dynamic,p):1";
  EXPECT_EQ(done_by(R"({"type": "RESERVE_RESOURCES", "reserve_resources": {
                        "agent_id": {"value": "S1"}, "resources": )" +
                    std::string(cpu) + "}}"),
            done);
  EXPECT_EQ(done_by(form_event_of("/reserve", "slaveId=S1&resources=" + std::string(cpu))), done);
  const auto ended = form_event_of("/unreserve", "slaveId=S1&resources=" + std::string(cpu));
  EXPECT_EQ(std::get<core::ChangeResources>(*ended).change, resources::Change::unreserve);
  EXPECT_EQ(done_by(form_event_of("/reserve", "slaveId=S1")),
            "invalid_argument: Missing 'resources' in the form of the body");
  EXPECT_EQ(done_by(form_event_of("/create-volumes", "slaveId=S1&volumes=7")),
            "invalid_argument: Expecting 'volumes' as a JSON array of resources");
}

}  // namespace
}  // namespace synod::master
