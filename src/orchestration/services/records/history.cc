#include "orchestration/services/records/history.h"

#include <algorithm>
#include <charconv>

#include "orchestration/services/core/names.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/records/record_store.h"
#include "orchestration/services/records/rollback.h"
#include "platform/access/fair_share.h"

namespace synod::services {
namespace {

constexpr std::size_t gone_apps_kept_max = 100;

// When the versions in the text began, the oldest first. Only a version has a number in "at": other
// members of that name are of people's own making, and hold text.
std::vector<std::int64_t> times_in(const Bytes& text) {
  constexpr std::string_view mark = R"({"at":)";
  std::vector<std::int64_t> times;
  for (std::size_t at = text.find(mark); at != Bytes::npos; at = text.find(mark, at)) {
    at += mark.size();
    std::int64_t time = 0;
    if (std::from_chars(text.data() + at, text.data() + text.size(), time).ec == std::errc()) {
      times.push_back(time);
    }
  }
  std::sort(times.begin(), times.end());
  return times;
}

// Whether the newest version in the text is that it was taken down.
bool ends_gone(const Bytes& text, std::int64_t newest) {
  return text.contains(R"({"at":)" + std::to_string(newest) + "}");
}

void drop_old(core::Versions* versions) {
  std::vector<std::int64_t> definitions;
  for (auto then = versions->rbegin(); then != versions->rend(); ++then) {
    definitions.push_back(then->app ? then->app->configured_ms : then->at_ms);
  }
  const std::vector<bool> keep = versions_to_keep(definitions);
  core::Versions kept;
  for (std::size_t i = 0; i < keep.size(); ++i) {
    if (keep[keep.size() - 1 - i]) {
      kept.push_back(std::move((*versions)[i]));
    }
  }
  *versions = std::move(kept);
}

// To all versions of the app's definition. False: they have it.
bool add_digest(const core::App& app, core::Versions* versions) {
  bool is_added = false;
  for (core::Then& then : *versions) {
    if (then.app && then.app->configured_ms == app.configured_ms &&
        then.app->image.name == app.image.name && then.app->image != app.image) {
      then.app->image = app.image;
      is_added = true;
    }
  }
  return is_added;
}

}  // namespace

void History::take(const std::string& app, Bytes text) {
  std::vector<std::int64_t> times = times_in(text);
  if (times.empty()) {
    return;
  }
  newest_ms_ = std::max(newest_ms_, times.back());
  if (ends_gone(text, times.back())) {
    gone_.emplace(times.back(), app);
  }
  apps_[app] = Kept{std::move(text), std::move(times), {}};
}

void History::remember(const core::StorePast& past) {
  Kept& kept = apps_[past.app];
  if (!kept.times.empty() && kept.times.back() == past.now.at_ms) {
    // It is stored, but perhaps from before its digest was known.
    if (past.now.app && !past.now.app->image.digest.empty()) {
      if (core::Versions all = versions(past.app); add_digest(*past.now.app, &all)) {
        kept.text.clear();
        kept.unwritten = std::move(all);
        read_.clear();
      }
    }
    return;
  }
  read_.clear();
  if (kept.times.empty() && past.before) {
    kept.unwritten.push_back(*past.before);
    kept.times.push_back(past.before->at_ms);
  }
  gone_.erase({kept.times.empty() ? 0 : kept.times.back(), past.app});
  if (!past.now.app) {
    gone_.emplace(past.now.at_ms, past.app);
  }
  kept.unwritten.push_back(past.now);
  kept.times.push_back(past.now.at_ms);
}

std::vector<std::string> History::forget_the_oldest() {
  std::vector<std::string> forgotten;
  if (gone_.size() <= gone_apps_kept_max) {
    return forgotten;
  }
  std::vector<decltype(gone_)::iterator> entries;
  std::vector<std::string> owners;
  for (auto it = gone_.begin(); it != gone_.end(); ++it) {
    entries.push_back(it);
    owners.emplace_back(access::share_of(it->second));
  }
  for (const std::size_t index : access::surplus(owners, gone_apps_kept_max)) {
    forgotten.push_back(gone_.extract(entries[index]).value().second);
    apps_.erase(forgotten.back());
  }
  return forgotten;
}

Bytes History::text_of(const std::string& app) {
  const auto kept = apps_.find(app);
  if (kept == apps_.end()) {
    return "";
  }
  if (!kept->second.unwritten.empty()) {
    kept->second.text = past_with(kept->second.text, std::exchange(kept->second.unwritten, {}),
                                  record_size_bytes_max);
    kept->second.times = times_in(kept->second.text);
    read_.clear();
  }
  return kept->second.text;
}

std::vector<std::string> History::apps_in(const std::string& group) const {
  std::vector<std::string> names;
  if (apps_.contains(group)) {
    names.push_back(group);
  }
  const auto end = core::end_below(apps_, group);
  for (auto it = core::begin_below(apps_, group); it != end; ++it) {
    names.push_back(it->first);
  }
  return names;
}

std::vector<std::int64_t> History::times(const std::string& app) const {
  const auto kept = apps_.find(app);
  if (kept == apps_.end()) {
    return {};
  }
  if (kept->second.unwritten.empty() || kept->second.times.size() <= core::versions_max) {
    return kept->second.times;
  }
  std::vector<std::int64_t> times;  // only the versions themselves tell which of them stay
  for (const core::Then& then : versions(app)) {
    times.push_back(then.at_ms);
  }
  return times;
}

core::Versions History::versions(const std::string& app) const {
  const auto kept = apps_.find(app);
  if (kept == apps_.end()) {
    return {};
  }
  if (read_ != app) {
    versions_ = past_from_json(kept->second.text).value_or({});
    const core::Versions& unwritten = kept->second.unwritten;
    versions_.append_range(unwritten);
    drop_old(&versions_);
    read_ = app;
  }
  return versions_;
}

}  // namespace synod::services
