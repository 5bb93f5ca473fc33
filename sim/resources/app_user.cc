#include "sim/resources/app_user.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "platform/json/value.h"

namespace synod::sim::resources {
namespace {

using Json = json::Value;

constexpr Duration app_patience = Duration::seconds(8);
constexpr Duration app_pause = Duration::millis(200);
constexpr std::uint32_t global_instances = 2;  // in the end

Json app_document(const Wish& wish) {
  // What follows `exit` lets whoever sees it run know which app it is, and what it takes.
  const std::string command = fmt::format("sleep {}; exit 0; task {}/{} 100 32000",
                                          wish.once ? "1.5" : "100000", wish.app, wish.command);
  Json app = Json::object({{"id", Json("/" + wish.app)},
                           {"cmd", Json(command)},
                           {"cpus", Json(0.1)},
                           {"mem", Json(32)},
                           {"taskKillGracePeriodSeconds", Json(1)}});
  if (wish.global) {
    // a9 is the machine that is lost for good, if it is there at all.
    app.set("mode", "global");
    app.set("constraints",
            Json::array().push(Json::array().push("hostname").push("LIKE").push("a[129]")));
  } else {
    app.set("instances", wish.instances).set("stableIdentity", wish.stable);
  }
  if (wish.keeps_result) {
    app.set("restart", Json::object({{"policy", "never"}}));
  } else if (wish.once) {
    app.set("restartPolicy", Json("never"));
  }
  return app;
}

// host:port of http://host:port/path.
std::optional<ports::Address> address_in(const std::string& url) {
  const std::size_t host = url.find("//");
  const std::size_t colon = url.find(':', host == std::string::npos ? 0 : host);
  if (host == std::string::npos || colon == std::string::npos) {
    return std::nullopt;
  }
  return ports::Address{url.substr(host + 2, colon - host - 2),
                        static_cast<std::uint16_t>(std::atoi(url.c_str() + colon + 1))};
}

}  // namespace

AppUser::AppUser(SimProcess& process, AppUserOptions options)
    : lane_(process.main_lane()),
      process_(process),
      options_(std::move(options)),
      prng_(lane_.entropy().next()) {
  for (int i = 1; i <= options_.apps; ++i) {
    Wish wish;
    wish.once = i > 1 && prng_.chance(1, 3);
    wish.app = fmt::format("{}-{}", wish.once ? "job" : "app", i);
    wish.instances = static_cast<std::uint32_t>(prng_.between(1, wish.once ? 2 : 4));
    wish.keeps_result = wish.once && i == 3;
    wish.global = !wish.once && i == 3;
    wish.stable = !wish.once && i == 2 && options_.agents_return;
    wish.instances = wish.global ? global_instances : wish.instances;
    wish.command = static_cast<int>(wishes_.size()) + 1;
    wish.asked = process_.world().here();
    open_.push_back(wishes_.size());
    wishes_.push_back(wish);
  }
  ask();
  wish_later();
}

void AppUser::wish_later() {
  lane_.after(Duration::millis(prng_.between(300, 5000)), scope_.wrap([this] {
    if (!finished_) {
      wish();
      wish_later();
    }
  }));
}

bool AppUser::is_open(const std::string& app) const {
  return std::any_of(open_.begin(), open_.end(),
                     [&](std::size_t i) { return wishes_[i].app == app; });
}

// One app at a time is scaled, changed, removed, or wished back.
void AppUser::wish() {
  const std::string app =
      wishes_[static_cast<std::size_t>(prng_.below(static_cast<std::uint64_t>(options_.apps)))].app;
  Wish wish = *std::find_if(wishes_.rbegin(), wishes_.rend(),
                            [&](const Wish& old) { return old.app == app; });
  const std::uint64_t draw = prng_.below(10);
  if (is_open(app) || (wish.once && (wish.instances == 0 || draw < 8))) {
    return;
  }
  const bool was_there = wish.instances != 0;
  const bool removes = was_there && (draw < 2 || wish.once);
  wish.instances = removes ? 0 : static_cast<std::uint32_t>(prng_.between(1, 4));
  wish.instances = wish.global && !removes ? global_instances : wish.instances;
  if (!was_there || (!removes && draw < 5)) {
    wish.command = static_cast<int>(wishes_.size()) + 1;
  }
  wish.asked = process_.world().here();
  wish.taken.reset();
  wish.doubtful = false;
  open_.push_back(wishes_.size());
  wishes_.push_back(std::move(wish));
  ask();
}

void AppUser::finish() {
  finished_ = true;
  for (int i = 0; i < options_.apps; ++i) {
    const std::string app = wishes_[static_cast<std::size_t>(i)].app;
    std::size_t newest = 0;
    bool doubtful = false;
    for (std::size_t j = 0; j < wishes_.size(); ++j) {
      if (wishes_[j].app == app) {
        newest = j;
        doubtful = doubtful || wishes_[j].doubtful;
      }
    }
    if ((doubtful || wishes_[newest].keeps_result) && !is_open(app)) {
      open_.push_back(newest);
    }
  }
  ask();
}

void AppUser::ask() {
  if (request_ != nullptr || open_.empty()) {
    return;
  }
  const Wish& wish = wishes_[open_.front()];
  HttpRequest request;
  request.to = redirected_ ? *redirected_ : options_.schedulers[scheduler_];
  request.path = "/v2/apps/" + wish.app;
  request.method = wish.instances == 0 ? "DELETE" : "PUT";
  if (wish.once && !wish.keeps_result && wish.instances != 0) {
    request.path = "/v2/apps";  // a PUT of what has run has it run again
    request.method = "POST";
  }
  request.body = wish.instances == 0 ? "" : json::to_string(app_document(wish));
  struct Heard {
    int status = 0;
    std::string location;
  };
  const auto heard = std::make_shared<Heard>();  // between the callbacks of one request
  HttpListener listener;
  listener.on_head = [heard](const HttpHead& head) {
    heard->status = head.status;
    const auto location = head.headers.find("location");
    heard->location = location == head.headers.end() ? "" : location->second;
  };
  listener.on_body = [](ByteView) {};
  listener.on_end = [this, heard, number = ++asked_](const std::string& failure) {
    if (number == asked_) {
      answered(heard->status, heard->location, failure);
    }
  };
  request_ = std::make_unique<RawHttp>(process_, std::move(request), std::move(listener));
  lane_.after(app_patience, scope_.wrap([this, number = asked_] {
    if (number == asked_) {
      answered(0, "", "no answer");
    }
  }));
}

void AppUser::answered(int status, const std::string& location, const std::string& failure) {
  ++asked_;  // whatever else comes of this request is not listened to
  Wish& wish = wishes_[open_.front()];
  // 404 and 409: an earlier request had done it.
  const bool done = status == 200 || status == 201 || (status == 404 && wish.instances == 0) ||
                    (status == 409 && wish.once);
  if (status == 0 && failure.find("refused") == std::string::npos) {
    wish.doubtful = true;
  }
  const bool followed = redirected_.has_value();
  redirected_ = status == 307 && !followed ? address_in(location) : std::nullopt;
  const std::size_t asked = open_.front();
  open_.pop_front();
  if (done) {
    wish.taken = process_.world().here();
  } else {
    open_.push_front(asked);
    scheduler_ = (scheduler_ + (redirected_ ? 0 : 1)) % options_.schedulers.size();
  }
  lane_.after(done || redirected_ ? Duration() : app_pause, scope_.wrap([this] {
    request_ = nullptr;
    ask();
  }));
}

std::string AppUser::waits_for() const {
  std::string text;
  for (const std::size_t open : open_) {
    text += fmt::format("{}{} instances of {} are not promised", text.empty() ? "" : ", ",
                        wishes_[open].instances, wishes_[open].app);
  }
  return text;
}

}  // namespace synod::sim::resources
