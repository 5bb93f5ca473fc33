// The text of limits, as Java reads it.
#include "coordination/znode/quotas.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <string>

#include "coordination/znode/command.h"

namespace synod::znode {
namespace {

constexpr char limits_path[] = "/zookeeper/quota/a/zookeeper_limits";

TEST(Quotas, ReadsWhatZooKeepersToolsWrite) {
  struct Row {
    const char* text;
    QuotaLimits limits;
    bool valid;
  };
  const Row rows[] = {
      {"count=4,bytes=5", {4, 5, -1, -1}, true},
      {"count=4,bytes=5=;byteHardLimit=7;countHardLimit=6", {4, 5, 6, 7}, true},
      {"", {-1, -1, -1, -1}, true},
      {",;,", {-1, -1, -1, -1}, true},
      {"count=4,;,bytes=+5,", {4, 5, -1, -1}, true},
      {"count==9", {-1, -1, -1, -1}, true},
      {"count=4;other=5", {4, -1, -1, -1}, true},
      {"count=", {-1, -1, -1, -1}, false},
      {",count=4", {4, -1, -1, -1}, false},
      {"=4,bytes=5", {-1, 5, -1, -1}, false},
      {"count=4 ,bytes=5", {-1, 5, -1, -1}, false},
      {"count=9223372036854775808,bytes=5", {-1, 5, -1, -1}, false},
      {"count=+-4", {-1, -1, -1, -1}, false},
      {"many", {-1, -1, -1, -1}, false},
  };
  for (const Row& row : rows) {
    EXPECT_EQ(parse_limits(row.text), row.limits) << row.text;
    EXPECT_EQ(may_be_quota_text(limits_path, Bytes(row.text)), row.valid) << row.text;
  }
  EXPECT_FALSE(may_be_quota_text(limits_path, std::nullopt));
}

TEST(Quotas, WhatIsWrittenIsReadAgain) {
  EXPECT_TRUE(rc::check("limits -> text -> limits", [] {
    const auto [nodes, bytes, nodes_hard, bytes_hard] =
        *rc::gen::arbitrary<std::tuple<std::int64_t, std::int64_t, std::int64_t, std::int64_t>>();
    const QuotaLimits limits{nodes, bytes, nodes_hard, bytes_hard};
    RC_ASSERT(parse_limits(to_string(limits)) == limits);
    RC_ASSERT(may_be_quota_text(limits_path, to_string(limits)));
  }));
}

TEST(Quotas, AnyTextIsReadInPieces) {
  EXPECT_TRUE(rc::check("what is valid says the same behind a separator more", [] {
    const auto text =
        *rc::gen::container<std::string>(rc::gen::elementOf(std::string("c=,;+-19 ")));
    const bool valid = may_be_quota_text(limits_path, text);
    RC_ASSERT(may_be_quota_text(limits_path, text + ";") == valid);
    RC_ASSERT(parse_limits(text + ",") == parse_limits(text));
  }));
}

Bytes encoded(zkwire::OpCode op, zkwire::Request request) {
  Command command;
  command.session = SessionId(1);
  command.identities = {{"ip", "127.0.0.1"}};
  command.request = ClientWrite{op, std::move(request)};
  return encode_command(command);
}

// Only such batches need rules that an older release does not know.
TEST(Quotas, AreSeenInWhatIsEncoded) {
  const auto create = [](const char* path, const char* data) {
    return zkwire::CreateRequest{path, Bytes(data), zkwire::open_acl(), 0, -1};
  };
  using zkwire::OpCode;
  EXPECT_TRUE(concerns_quotas(encoded(OpCode::create, create(limits_path, ""))));
  EXPECT_FALSE(concerns_quotas(encoded(OpCode::create, create("/zookeeper/quota", ""))));
  EXPECT_FALSE(concerns_quotas(encoded(OpCode::create, create("/a", limits_path))));
  zkwire::MultiRequest multi;
  multi.parts.push_back({OpCode::create, create("/a", "")});
  EXPECT_FALSE(concerns_quotas(encoded(OpCode::multi, multi)));
  multi.parts.push_back({OpCode::set_data, zkwire::SetDataRequest{limits_path, Bytes(), -1}});
  EXPECT_TRUE(concerns_quotas(encoded(OpCode::multi, multi)));
  EXPECT_FALSE(concerns_quotas(encode_command(Command{})));
  EXPECT_FALSE(concerns_quotas("short"));
}

}  // namespace
}  // namespace synod::znode
