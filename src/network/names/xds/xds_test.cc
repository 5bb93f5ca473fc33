#include <gtest/gtest.h>

#include <sstream>

#include "network/names/xds/conversation.h"
#include "network/names/xds/places.h"
#include "platform/base/prng.h"
#include "test/script/script.h"

namespace synod::names::xds {
namespace {

// Resources by hand: "put cluster web 2", "drop cluster web".
class PlainShelf final : public Shelf {
 public:
  std::string version_of(Kind kind, const std::string& name) const override {
    const auto it = versions.find({kind, name});
    return it == versions.end() ? "" : it->second;
  }
  std::vector<std::string> all(Kind kind) const override {
    std::vector<std::string> names;
    for (const auto& [key, version] : versions) {
      if (key.first == kind) {
        names.push_back(key.second);
      }
    }
    return names;
  }

  std::map<std::pair<Kind, std::string>, std::string> versions;
};

Kind kind_called(const std::string& word) {
  for (const Kind kind : kinds) {
    if (to_string(kind) == word) {
      return kind;
    }
  }
  ADD_FAILURE() << "no kind is called " << word;
  return Kind::cluster;
}

std::string lines(const std::vector<Answer>& answers) {
  std::ostringstream out;
  for (const Answer& answer : answers) {
    out << answer << "\n";
  }
  return out.str();
}

std::vector<std::string> words_from(const script::Command& command, std::size_t first) {
  std::vector<std::string> words;
  for (std::size_t i = first; i < command.words.size(); ++i) {
    words.push_back(command.words[i]);
  }
  return words;
}

class Script final : public script::Handler {
 public:
  std::string run(const script::Command& command) override {
    const std::string& verb = command.verb();
    if (verb == "client") {
      conversation_ = Conversation(command.word(0) == "delta" ? Conversation::Way::delta
                                                              : Conversation::Way::whole);
    } else if (verb == "put") {
      shelf_.versions[{kind_called(command.word(0)), command.word(1)}] = command.word(2);
    } else if (verb == "drop") {
      shelf_.versions.erase({kind_called(command.word(0)), command.word(1)});
    } else if (verb == "look") {
      return lines(conversation_.look(shelf_));
    } else if (verb == "ask") {
      return lines(conversation_.hear(
          Ask{kind_called(command.word(0)), words_from(command, 2), command.text("nonce")},
          shelf_));
    } else if (verb == "delta") {
      AskDelta ask{kind_called(command.word(0)), {}, {}, {}, command.text("nonce")};
      for (const std::string& word : words_from(command, 2)) {
        const std::size_t colon = word.find(':');
        if (word.front() == '-') {
          ask.unsubscribe.push_back(word.substr(1));
        } else if (colon != std::string::npos) {
          ask.known[word.substr(0, colon)] = word.substr(colon + 1);
        } else {
          ask.subscribe.push_back(word);
        }
      }
      return lines(conversation_.hear(ask, shelf_));
    } else {
      return "unknown: " + verb + "\n";
    }
    return "";
  }

 private:
  PlainShelf shelf_;
  Conversation conversation_{Conversation::Way::whole};
};

TEST(Xds, Scripts) {
  script::run_scripts(SYNOD_SOURCE_DIR "/testdata", [] { return std::make_unique<Script>(); });
}

// Any changes and any asks: who took all answers has what is on the shelf, by both ways.
TEST(Xds, WhoeverTookAllAnswersHasWhatIsThere) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Prng random(seed);
    const bool is_delta = random.chance(1, 2);
    Conversation conversation(is_delta ? Conversation::Way::delta : Conversation::Way::whole);
    PlainShelf shelf;
    std::map<std::string, std::string> has;
    std::set<std::string> wants;
    std::string nonce;
    const auto take = [&](const std::vector<Answer>& answers) {
      for (const Answer& answer : answers) {
        if (!is_delta) {
          has.clear();
        }
        for (const std::string& name : answer.names) {
          has[name] = shelf.version_of(answer.kind, name);
        }
        for (const std::string& name : answer.removed) {
          has.erase(name);
        }
        nonce = answer.nonce;
      }
    };
    for (int step = 0; step < 60; ++step) {
      const std::string name(1, static_cast<char>('a' + random.below(5)));
      if (random.chance(1, 3)) {
        shelf.versions[{Kind::cluster, name}] = std::to_string(random.below(3));
      } else if (random.chance(1, 3)) {
        shelf.versions.erase({Kind::cluster, name});
      } else if (random.chance(1, 2)) {
        take(conversation.look(shelf));
      } else if (is_delta) {
        wants.insert(name);
        take(conversation.hear(AskDelta{Kind::cluster, {name}, {}, {}, nonce}, shelf));
      } else {
        wants.insert(name);
        take(conversation.hear(Ask{Kind::cluster, {wants.begin(), wants.end()}, nonce}, shelf));
      }
    }
    take(conversation.look(shelf));
    std::map<std::string, std::string> wanted;
    for (const std::string& name : wants) {
      if (const std::string version = shelf.version_of(Kind::cluster, name); !version.empty()) {
        wanted[name] = version;
      }
    }
    ASSERT_EQ(has, wanted) << seed;
  }
}

core::Instance instance(const std::string& address, core::State state, const std::string& zone) {
  core::Instance made;
  made.id = address;
  made.address = address;
  made.ports = {31000, 31001};
  made.state = state;
  made.region = "r";
  made.zone = zone;
  return made;
}

std::string told(const core::Row& row, const std::string& zone, std::size_t port = 0) {
  std::ostringstream out;
  for (const Group& group : groups_of(row, port, {"r", zone})) {
    out << group << "\n";
  }
  return out.str();
}

core::Row row_of(std::vector<core::Instance> instances) {
  core::Row row;
  row.app.name = "shop/web";
  row.app.ports = {{"http", 80, "tcp"}, {"admin", 8081, "tcp"}};
  for (core::Instance& one : instances) {
    row.instances[one.id] = std::move(one);
  }
  return row;
}

TEST(Places, ThoseOfTheOwnZoneAreAskedFirst) {
  using core::State;
  const core::Row row =
      row_of({instance("1", State::healthy, "a"), instance("2", State::healthy, "b"),
              instance("3", State::draining, "b")});
  EXPECT_EQ(told(row, "a"), "0 r/a x1: 1:31000\n1 r/b x1: 2:31000 3:31000(draining)\n");
  EXPECT_EQ(told(row, "b", 1), "0 r/b x1: 2:31001 3:31001(draining)\n1 r/a x1: 1:31001\n");
  // Nobody near, or no zone of one's own: there is one priority, and it is the first.
  EXPECT_EQ(told(row, "c"), "0 r/a x1: 1:31000\n0 r/b x1: 2:31000 3:31000(draining)\n");
  EXPECT_EQ(told(row, ""), told(row, "c"));
}

TEST(Places, WhoeverStartsIsNotToldAndTheSickOnlyWhereTheAppSaysSo) {
  using core::State;
  core::Row row = row_of({instance("1", State::starting, ""), instance("2", State::unhealthy, "")});
  EXPECT_EQ(told(row, ""), "0 r/ x1: 2:31000(unhealthy)\n");
  row.app.labels["discovery.panic"] = "true";
  EXPECT_EQ(told(row, ""), "0 r/ x1: 2:31000\n");
}

TEST(Places, InstancesOfOneWeightAreAGroup) {
  using core::State;
  core::Row row = row_of({instance("1", State::healthy, ""), instance("2", State::healthy, ""),
                          instance("3", State::healthy, "")});
  row.instances.at("3").weight = 8;
  EXPECT_EQ(told(row, ""), "0 r/ x1: 1:31000 2:31000\n0 r/ x8: 3:31000\n");
}

TEST(Places, NamesOfApps) {
  const auto text = [](std::string_view name) {
    const auto target = target_of(name);
    return target ? target->app + "|" + target->port : "none";
  };
  EXPECT_EQ(text("web.shop"), "web.shop|");
  EXPECT_EQ(text("web.shop.synod:admin"), "web.shop|admin");
  for (const char* wrong : {"", ":80", "web:", ".synod", "Web", "a b", "a/b", "a:b:c"}) {
    EXPECT_EQ(text(wrong), "none") << wrong;
  }
  const core::Row row = row_of({});
  EXPECT_EQ(port_of(row.app, ""), 0U);
  EXPECT_EQ(port_of(row.app, "8081"), 1U);
  EXPECT_EQ(port_of(row.app, "no"), std::nullopt);
}

}  // namespace
}  // namespace synod::names::xds
