#include "coordination/coordinator/zookeeper/audit.h"

#include <gtest/gtest.h>

#include "coordination/znode/command.h"

namespace synod::coordinator {
namespace {

using zkwire::OpCode;

znode::Outcome outcome(zkwire::Code code, zkwire::Reply reply = zkwire::EmptyReply{}) {
  znode::Outcome result;
  result.code = code;
  result.reply = std::move(reply);
  return result;
}

std::vector<std::string> lines(OpCode op, zkwire::Request request, const znode::Outcome& outcome) {
  znode::Command command{SessionId(0x1234), Generation(1), Sequence(1), {}, {}};
  command.identities = {{"ip", "10.0.0.1"}, {"super", ""}, {"digest", "ann:abc="}};
  command.request = znode::ClientWrite{op, std::move(request)};
  return audit_lines(op, znode::encode_command(command), outcome);
}

const std::string line_begin = "session=0x1234\tuser=10.0.0.1,ann\tip=10.0.0.1\toperation=";

TEST(Audit, one_line_for_a_change) {
  EXPECT_EQ(lines(OpCode::create, zkwire::CreateRequest{"/a-", "", zkwire::open_acl(), 3, -1},
                  outcome(zkwire::Code::ok, zkwire::PathReply{"/a-0000000001"})),
            std::vector<std::string>{
                line_begin +
                "create\tznode=/a-0000000001\tznode_type=ephemeral_sequential\tresult=success"});
  EXPECT_EQ(lines(OpCode::remove, zkwire::PathVersionRequest{"/a\nb", -1},
                  outcome(zkwire::Code::no_auth)),
            std::vector<std::string>{line_begin + "delete\tznode=/a?b\tresult=failure"});
  EXPECT_EQ(
      lines(
          OpCode::set_acl,
          zkwire::SetAclRequest{"/a", {{31, {"digest", "ann:abc="}}, {1, {"world", "anyone"}}}, -1},
          outcome(zkwire::Code::ok, zkwire::StatReply{})),
      std::vector<std::string>{
          line_begin + "setAcl\tznode=/a\tacl=digest:ann:cdrwa,world:anyone:r\tresult=success"});
}

TEST(Audit, a_line_for_each_part_of_a_multi_that_took_effect) {
  const zkwire::MultiRequest multi{
      {{OpCode::check, zkwire::PathVersionRequest{"/c", 1}},
       {OpCode::create, zkwire::CreateRequest{"/a", "", zkwire::open_acl(), 0, -1}},
       {OpCode::set_data, zkwire::SetDataRequest{"/b", "x", -1}}}};
  zkwire::MultiReply done;
  done.results.resize(3);
  done.results[0].type = OpCode::check;
  done.results[1].type = OpCode::create;
  done.results[1].path = "/a";
  done.results[2].type = OpCode::set_data;
  EXPECT_EQ(lines(OpCode::multi, multi, outcome(zkwire::Code::ok, done)),
            (std::vector<std::string>{
                line_begin + "create\tznode=/a\tznode_type=persistent\tresult=success",
                line_begin + "setData\tznode=/b\tresult=success"}));
  zkwire::MultiReply failed;
  failed.results.resize(3);
  EXPECT_EQ(lines(OpCode::multi, multi, outcome(zkwire::Code::ok, failed)),
            std::vector<std::string>{line_begin + "multiOperation\tresult=failure"});
}

TEST(Audit, nothing_for_what_changes_nothing) {
  znode::Command command{SessionId(1), Generation(1), Sequence(1), {}, znode::CloseSession{}};
  EXPECT_TRUE(
      audit_lines(OpCode::close_session, znode::encode_command(command), outcome(zkwire::Code::ok))
          .empty());
}

}  // namespace
}  // namespace synod::coordinator
