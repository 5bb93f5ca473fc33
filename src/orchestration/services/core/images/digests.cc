#include "orchestration/services/core/images/digests.h"

namespace synod::services::core {
namespace {

// True if the entry's record has changed.
bool take_report(const ImageReport& event, Core::Entry* entry, Effects& effects) {
  using State = ImageReport::State;
  if (entry->removed || entry->app.image != event.image) {
    return false;
  }
  const bool waits = entry->status.awaits_image;
  if (event.state == State::pulling) {
    if (waits && !has_failed_pull(*entry)) {
      entry->tracking.pull = {reasons::pulling_image, event.text};
    }
    return false;
  }
  if (event.state == State::failed && waits && insists_on_image(*entry)) {
    entry->tracking.pull = {reasons::image_pull_failed, event.text + "; no instance was replaced"};
    return false;
  }
  if (event.state == State::pulled && lacks_digest(entry->app)) {
    entry->app.image = {event.image.name, true, event.text};
    if (!event.text.empty()) {
      effects.emplace_back(
          Note{event.app, 0, "image", "uses the image " + reference_of(entry->app.image), "", ""});
    }
  }
  entry->status.awaits_image = false;
  entry->tracking.pull.reset();
  return waits || entry->app.image != event.image;
}

bool has_same_bytes(const Core::Entry& entry) {
  return entry.former && entry.former->image == entry.app.image &&
         runs_the_same(entry.app, *entry.former);
}

// The pull then also checks the agent's kernel. A false match only costs that question.
bool may_add_network_volume(const App& former, const App& app) {
  return former.container != app.container && app.container.contains("volume-opt=");
}

// Whether JSON text has a string that `before` lacks from the marker to its end.
bool has_new_value(const std::string& before, std::string_view now, std::string_view marker) {
  for (auto at = now.find(marker); at != std::string_view::npos; at = now.find(marker, at + 1)) {
    const std::size_t end = now.find('"', at + marker.size());
    if (!before.contains(now.substr(at, end - at + 1))) {
      return true;
    }
  }
  return false;
}

// Files of the content store are named by their digests.
bool names_new_content(const App& former, const App& app) {
  return has_new_value(former.container, app.container, "@sha256:") ||
         has_new_value(former.pod, app.pod, "@sha256:") ||
         (app.image.name.empty() &&
          has_new_value(former.container, app.container, R"("image":")")) ||
         has_new_value(former.pod, app.pod, R"("id":")");
}

// Each start may ask the registry: it is told to, or its login may have changed.
bool may_pull_again(const App& app) {
  return app.secrets.contains(R"("pull":")") || app.container.contains(R"("forcePullImage":true)");
}

// Without a task nothing can be stopped too early, and a wait would start the former version.
bool needs_delivery(const Core::Entry& entry) {
  return entry.former && entry.held != 0 && !entry.tasks_on.empty() &&
         (names_new_content(*entry.former, entry.app) ||
          (replaces_in_turn(entry.app) && may_pull_again(entry.app)));
}

}  // namespace

void inherit_digest(const App& before, Core::Entry* entry) {
  Image& image = entry->app.image;
  for (const App* other : {&before, entry->former ? &*entry->former : &before}) {
    if (!entry->removed && lacks_digest(entry->app) && !image.refreshes &&
        other->image.name == image.name) {
      image.digest = other->image.digest;
    }
  }
}

void await_image(const App* before, Core::Entry* entry) {
  const App& app = entry->app;
  const bool begins = before == nullptr || before->instances == 0 ||
                      before->version != app.version || entry->status.awaits_image;
  // A single instance has nobody to disagree with: its agent is asked once it runs.
  const bool may_disagree = lacks_digest(app) && (app.instances > 1 || app.global);
  entry->status.awaits_image =
      begins && is_shown(*entry) && (app.instances != 0 || app.global) &&
      (app.image.name.empty() ? needs_delivery(*entry) : may_disagree || insists_on_image(*entry));
  entry->tracking.pull.reset();
}

void await_image_of_restart(Core::Entry* entry) {
  entry->status.awaits_image |= may_pull_again(entry->app) && needs_delivery(*entry);
  entry->tracking.pull.reset();
}

bool insists_on_image(const Core::Entry& entry) {
  return entry.app.image.refreshes || needs_delivery(entry) ||
         (entry.former && entry.held != 0 && !entry.app.image.name.empty() &&
          (entry.former->image != entry.app.image ||
           may_add_network_volume(*entry.former, entry.app)));
}

bool lacks_digest(const App& app) { return app.image.is_pinned && app.image.digest.empty(); }

bool has_failed_pull(const Core::Entry& entry) {
  return !entry.removed && entry.tracking.pull &&
         entry.tracking.pull->reason == reasons::image_pull_failed;
}

std::string reference_of(const Image& image) {
  return image.digest.empty() ? image.name : image.name + "@" + image.digest;
}

void Core::on(const ImageReport& event, Effects& effects) {
  if (const auto app = apps_.find(event.app); app != apps_.end()) {
    if (Entry& entry = app->second; take_report(event, &entry, effects)) {
      if (event.image.refreshes && has_same_bytes(entry)) {
        go_back(entry, entry.app);  // the tag has not moved, so nothing is replaced
      }
      remember(event.app, nullptr, entry.app.changed_ms, &entry.app, 0, effects);
      store(entry);
      wait_anew(entry);
      offers_.want_again(!entry.waiting.empty());
    }
    unsettled_.insert({event.app, 0});
  }
}

}  // namespace synod::services::core
