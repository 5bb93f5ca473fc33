#include "network/names/xds/conversation.h"

#include <algorithm>

namespace synod::names::xds {
namespace {

// Of these a client forgets what is missing in an answer.
bool is_told_whole(Kind kind) { return kind == Kind::cluster || kind == Kind::listener; }

constexpr char all_names[] = "*";

}  // namespace

const char* to_string(Kind kind) {
  switch (kind) {
    case Kind::cluster: return "cluster";
    case Kind::endpoints: return "endpoints";
    case Kind::listener: return "listener";
    case Kind::route: return "route";
    case Kind::secret: return "secret";
  }
  return "?";
}

std::ostream& operator<<(std::ostream& out, const Answer& answer) {
  out << to_string(answer.kind) << " " << answer.nonce << ":";
  for (const std::string& name : answer.names) {
    out << " " << name;
  }
  for (const std::string& name : answer.removed) {
    out << " -" << name;
  }
  return out;
}

void Conversation::tell(Kind kind, const Shelf& shelf, bool must, std::vector<Answer>* answers) {
  Topic& topic = this->topic(kind);
  if (!topic.is_asked) {
    return;
  }
  std::map<std::string, std::string> now;
  const auto see = [&](const std::string& name) {
    if (std::string version = shelf.version_of(kind, name); !version.empty()) {
      now[name] = std::move(version);
    }
  };
  std::for_each(topic.names.begin(), topic.names.end(), see);
  if (topic.wants_all) {
    const auto all = shelf.all(kind);
    std::for_each(all.begin(), all.end(), see);
  }
  Answer answer{kind, {}, {}, {}};
  for (const auto& [name, version] : now) {
    const auto known = topic.told.find(name);
    if (known != topic.told.end() && known->second == version) {
      continue;
    }
    answer.names.push_back(name);
    if (kind == Kind::cluster) {  // clients wait for its endpoints anew
      this->topic(Kind::endpoints).told.erase(name);
    }
  }
  for (const auto& [name, version] : topic.told) {
    if (!now.contains(name)) {
      answer.removed.push_back(name);
    }
  }
  const bool is_news = !answer.names.empty() ||
                       (!answer.removed.empty() && (way_ == Way::delta || is_told_whole(kind)));
  topic.told = now;
  if (!is_news && !must) {
    return;
  }
  if (way_ == Way::whole) {
    answer.removed.clear();
    if (is_told_whole(kind)) {
      answer.names.clear();
      for (const auto& [name, version] : now) {
        answer.names.push_back(name);
      }
    }
  }
  topic.nonce = answer.nonce = std::to_string(++answers_);
  answers->push_back(std::move(answer));
}

std::vector<Answer> Conversation::tell_from(Kind kind, const Shelf& shelf, bool must) {
  std::vector<Answer> answers;
  tell(kind, shelf, must, &answers);
  if (kind == Kind::cluster) {
    tell(Kind::endpoints, shelf, false, &answers);
  }
  return answers;
}

std::vector<Answer> Conversation::hear(const Ask& ask, const Shelf& shelf) {
  Topic& topic = this->topic(ask.kind);
  if (!ask.nonce.empty() && ask.nonce != topic.nonce) {
    return {};  // it has not read our last answer yet, and will speak of that one
  }
  std::set<std::string> names(ask.names.begin(), ask.names.end());
  const bool wants_all = names.erase(all_names) != 0 ||
                         (names.empty() && is_told_whole(ask.kind) && topic.names.empty());
  const bool is_new = !topic.is_asked || names != topic.names || wants_all != topic.wants_all;
  if (!is_new) {
    return {};  // an acknowledgement, or a refusal: the same is not said again
  }
  for (const std::string& name : names) {
    if (!topic.names.contains(name)) {
      topic.told.erase(name);
    }
  }
  topic.is_asked = true;
  topic.names = std::move(names);
  topic.wants_all = wants_all;
  // Who takes names off the list of endpoints or routes waits for no answer.
  const bool must = ask.nonce.empty() || is_told_whole(ask.kind);
  return tell_from(ask.kind, shelf, must);
}

std::vector<Answer> Conversation::hear(const AskDelta& ask, const Shelf& shelf) {
  Topic& topic = this->topic(ask.kind);
  const bool is_first = !topic.is_asked;
  topic.is_asked = true;
  if (is_first) {
    topic.told = ask.known;
    topic.wants_all = ask.subscribe.empty() && is_told_whole(ask.kind);
  }
  for (const std::string& name : ask.unsubscribe) {
    topic.names.erase(name);
    topic.told.erase(name);
    topic.wants_all = topic.wants_all && name != all_names;
  }
  for (const std::string& name : ask.subscribe) {
    if (name == all_names) {
      topic.wants_all = true;
      continue;
    }
    // Asked for again is told again, as there or as gone.
    if (std::string& version = topic.told[name]; !is_first) {
      version.clear();
    }
    topic.names.insert(name);
  }
  if (!is_first && ask.subscribe.empty()) {
    return {};  // an acknowledgement
  }
  return tell_from(ask.kind, shelf, true);
}

std::vector<Answer> Conversation::look(const Shelf& shelf) {
  std::vector<Answer> answers;
  for (const Kind kind : kinds) {
    tell(kind, shelf, false, &answers);
  }
  return answers;
}

}  // namespace synod::names::xds
