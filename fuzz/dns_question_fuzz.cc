// What anybody may send to the port of names.
#include "fuzz/fuzz.h"
#include "network/names/dns/answers.h"
#include "network/names/dns/told_for_tests.h"

namespace synod::fuzz {
namespace {

using namespace names;

const core::Table& table() {
  static const core::Table made = [] {
    core::Table table;
    table.begin_epoch(1);
    core::App app;
    app.name = "shop/web";
    app.ports = {{"http", 80, "tcp"}};
    core::Instances instances;
    for (int i = 0; i < 50; ++i) {
      core::Instance instance;
      instance.id = "shop_web.1.a-" + std::to_string(i);
      instance.address = i % 2 == 0 ? "10.0.0.1" : "fe80::1";
      instance.ports = {31000};
      instance.state = core::State::healthy;
      instances[instance.id] = instance;
    }
    table.put(app, instances);
    return table;
  }();
  return made;
}

void one(ByteView input) {
  const auto question = dns::read_question(input);
  if (!question) {
    return;
  }
  const dns::Answer answer = dns::answer({table()}, *question);
  for (const std::size_t room : {dns::plain_size_max, dns::stream_size_max}) {
    const Bytes written = dns::write_answer(*question, answer, room);
    SYNOD_CHECK(written.size() <= room);
    const auto told = dns::read_answer(written);
    SYNOD_CHECK(told.has_value());
    SYNOD_CHECK(told->id == question->id);
  }
}

std::vector<Bytes> seeds() {
  return {dns::question_bytes("web.shop.synod", dns::Type::a),
          dns::question_bytes("_http._tcp.web.shop.synod", dns::Type::srv, 8192),
          dns::question_bytes("a-1.i.synod", dns::Type::any, 1232)};
}

SYNOD_FUZZ_TARGET(dns_question, one, seeds);

}  // namespace
}  // namespace synod::fuzz
