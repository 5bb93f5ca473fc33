// Apps of any seed: what is read is told again as the same app, and what is wrong is told by its
// place, whatever was sent.
#include <gtest/gtest.h>

#include <functional>

#include "orchestration/services/spec/app_json.h"
#include "platform/base/prng.h"
#include "platform/json/mutated_for_tests.h"

namespace synod::services {
namespace {

using Json = json::Value;

class AnyApp {
 public:
  explicit AnyApp(Prng& prng) : prng_(prng) {}

  Json draw() {
    json_ = Json::object({{"id", "/" + name() + (chance() ? "/" + name() : "")}});
    if (chance()) {
      json_.set("cmd", text());
    } else {
      json_.set("args", list(1, 3, [this](std::size_t) { return name(); }));
    }
    const bool has_ports = draw_network();
    draw_amounts();
    draw_placement();
    draw_checks(has_ports);
    maybe("env", [this] { return texts(); });
    maybe("labels", [this] { return texts(); });
    maybe("user", [this] { return name(); });
    maybe("restartPolicy", [this] { return one_of({"always", "on_failure", "never"}); });
    maybe("restartsMax", [this] { return number(0, 9); });
    return json_;
  }

 private:
  bool chance() { return prng_.chance(1, 2); }
  Json number(std::int64_t low, std::int64_t high) { return prng_.between(low, high); }
  Json milli(std::int64_t low, std::int64_t high) {
    return static_cast<double>(prng_.between(low, high)) / 1000;
  }
  std::string one_of(std::initializer_list<const char*> words) {
    return words.begin()[prng_.below(words.size())];
  }
  std::string name() { return one_of({"a", "web", "db-1", "x2", "shop.eu"}); }
  std::string text() { return one_of({"true", "a \"b\" \\ c", "\xc3\xa9\n", "$PORT0", "//", " "}); }
  Json texts() {
    Json object = Json::object();
    for (std::uint64_t i = prng_.below(4); i > 0; --i) {
      object.set(one_of({"A", "b.c", "\xc3\xa9", "x y", "PATH"}), chance() ? text() : "");
    }
    return object;
  }
  Json list(std::size_t low, std::size_t high, const std::function<Json(std::size_t)>& item) {
    Json all = Json::array();
    const auto size = static_cast<std::size_t>(prng_.between(low, high));
    for (std::size_t i = 0; i < size; ++i) {
      all.push(item(i));
    }
    return all;
  }
  void maybe(const char* field, const std::function<Json()>& value) {
    if (prng_.chance(1, 3)) {
      json_.set(field, value());
    }
  }

  // Of another number and another name each, or they would be refused.
  Json port(std::size_t i, const char* number_field) {
    const auto at = static_cast<std::int64_t>(i);
    Json port = Json::object({{number_field, chance() ? Json(0) : Json(10'000 + at)}});
    if (i == 0 || chance()) {
      port.set("name", i == 0 ? "http-api" : "p" + std::to_string(i));
    }
    if (chance()) {
      port.set("labels", texts());
    }
    return port;
  }
  // Whether there is a port, which then is called http-api.
  bool draw_network() {
    const bool bridged = prng_.chance(1, 3);
    if (bridged || chance()) {
      Json container = Json::object({{"type", one_of({"DOCKER", "MESOS"})},
                                     {"docker", Json::object({{"image", "nginx:1"}})}});
      const auto volume = [this](std::size_t) {
        return Json::object({{"containerPath", "/data"},
                             {"hostPath", one_of({"/srv", "kept"})},
                             {"mode", one_of({"RO", "RW"})}});
      };
      container.set("volumes", list(0, 2, volume));
      if (bridged) {
        container.set("portMappings", list(1, 3, [this](std::size_t i) {
                        return port(i, "servicePort").set("containerPort", number(0, 65'535));
                      }));
        json_.set("networks", Json::array().push(Json::object({{"mode", "container/bridge"}})));
      }
      json_.set("container", container);
    }
    if (bridged) {
      return true;
    }
    json_.set("portDefinitions", list(0, 3, [this](std::size_t i) {
                return port(i, "port").set("protocol", one_of({"tcp", "udp", "udp,tcp"}));
              }));
    maybe("requirePorts", [this] { return chance(); });
    return !json_["portDefinitions"].items().empty();
  }
  void draw_amounts() {
    maybe("cpus", [this] { return milli(1, 64'000); });
    maybe("mem", [this] { return milli(1, 64'000'000); });
    maybe("disk", [this] { return milli(0, 64'000'000); });
    maybe("instances", [this] { return number(0, 20'000); });
    maybe("backoffSeconds", [this] { return milli(0, 100'000); });
    maybe("backoffFactor", [this] { return milli(1000, 9000); });
    maybe("maxLaunchDelaySeconds", [this] { return number(0, 3600); });
    maybe("taskKillGracePeriodSeconds", [this] { return milli(0, 100'000); });
    maybe("resourceLimits", [this] {
      return Json::object({{"cpus", "unlimited"}, {"mem", milli(64'000'000, 65'000'000)}});
    });
  }
  void draw_placement() {
    maybe("constraints", [this] {
      return list(0, 3, [this](std::size_t) {
        const std::string op = one_of({"UNIQUE", "GROUP_BY", "LIKE", "MAX_PER", "IS", "CLUSTER"});
        Json constraint = Json::array().push(one_of({"hostname", "@hostname", "rack"})).push(op);
        return op == "UNIQUE" ? constraint : constraint.push(one_of({"1", "22", "3"}));
      });
    });
    maybe("dependencies", [this] {
      return list(0, 3, [this](std::size_t) { return one_of({"/", "../", ""}) + name(); });
    });
    maybe("killSelection", [this] { return one_of({"OLDEST_FIRST", "YOUNGEST_FIRST"}); });
    maybe("unreachableStrategy", [this]() -> Json {
      return chance() ? Json("disabled")
                      : Json::object({{"inactiveAfterSeconds", number(0, 99)},
                                      {"expungeAfterSeconds", number(99, 999)}});
    });
    maybe("upgradeStrategy", [this] {
      return Json::object(
          {{"minimumHealthCapacity", milli(0, 1000)}, {"maximumOverCapacity", milli(0, 1000)}});
    });
  }
  void draw_checks(bool has_ports) {
    maybe("fetch", [this] {
      return list(0, 2, [this](std::size_t) {
        return Json::object(
            {{"uri", "http://h/a.tgz"}, {"extract", chance()}, {"cache", chance()}});
      });
    });
    if (!has_ports) {
      return;
    }
    maybe("healthChecks", [this] {
      return Json::array().push(Json::object({{"protocol", one_of({"HTTP", "TCP", "MESOS_HTTPS"})},
                                              {"intervalSeconds", number(0, 99)}}));
    });
    maybe("readinessChecks", [this] {
      return Json::array().push(Json::object(
          {{"httpStatusCodesForReady", list(0, 3, [this](auto) { return number(100, 999); })}}));
    });
  }

  Prng& prng_;
  Json json_;
};

// As text, which is how it travels.
Json sent(const Json& json) {
  const auto read = json::parse(json::to_string(json));
  EXPECT_TRUE(read) << json::to_string(json);
  return read ? *read : Json();
}

// What was wished in one word or number is told so, if it is told.
void expect_honoured(const Json& wish, const Json& told) {
  for (const auto& [name, value] : wish.members()) {
    const Json* now = told.find(name);
    if (now != nullptr && value.is_number()) {
      ASSERT_EQ(now->as_double(), value.as_double()) << name;
    } else if (now != nullptr && value.is_string()) {
      ASSERT_EQ(now->as_string(), value.as_string()) << name;
    }
  }
}

TEST(AnyApp, is_told_as_it_was_taken) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Prng prng(seed);
    const Json wish = AnyApp(prng).draw();
    const auto app = app_from_json(sent(wish));
    ASSERT_TRUE(app) << seed << ": " << app.error().message << "\n" << json::to_string(wish);
    const Json told = sent(app_to_json(*app));
    ASSERT_NO_FATAL_FAILURE(expect_honoured(wish, told)) << seed;
    const auto again = app_from_json(told);
    ASSERT_TRUE(again) << seed << ": " << again.error().message;
    ASSERT_EQ(*again, *app) << seed << ": " << json::to_string(wish) << "\n"
                            << json::to_string(told);
  }
}

// "/constraints(0)" names a field; "/" is the app itself, of which the text then says more.
bool names_a_place(const Fault& fault) {
  return fault.path.starts_with("/") && !fault.path.ends_with("//") && !fault.text.empty();
}

TEST(AnyApp, that_is_damaged_is_taken_or_refused_by_the_place) {
  int refused = 0;
  int taken = 0;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    Prng prng(seed);
    Json wish = AnyApp(prng).draw();
    for (std::uint64_t n = prng.between(1, 3); n > 0; --n) {
      wish = json::mutated(wish, prng);
    }
    Faults faults;
    const core::App app = changed_by(new_app(), wish, "", &faults);
    if (faults.empty()) {
      check_app(app, &faults);
    }
    for (const Fault& fault : faults) {
      ASSERT_TRUE(names_a_place(fault)) << seed << ": " << fault.path << " " << fault.text << "\n"
                                        << json::to_string(wish);
    }
    (faults.empty() ? taken : refused) += 1;
    if (faults.empty()) {
      const auto again = app_from_json(sent(app_to_json(app)));
      ASSERT_TRUE(again) << seed << ": " << again.error().message << "\n" << json::to_string(wish);
      ASSERT_EQ(*again, app) << seed << ": " << json::to_string(wish);
    }
  }
  EXPECT_GT(refused, 200);
  EXPECT_GT(taken, 100);
}

}  // namespace
}  // namespace synod::services
