#include "orchestration/master/candidates.h"

#include <algorithm>

#include "coordination/election/names.h"

namespace synod::master {

namespace {
constexpr Duration look_again = Duration::seconds(1);
}

Candidates::Candidates(ports::Lane& lane, zkclient::Client& client, std::string path,
                       Changed changed)
    : lane_(lane), client_(client), path_(std::move(path)), changed_(std::move(changed)) {}

void Candidates::look() {
  client_.get_children(path_, scope_.wrap([this](const zkwire::WatcherEvent&) { look(); }),
                       scope_.wrap([this](zkclient::Answer<zkclient::Children> answer) {
                         if (answer) {
                           listed(std::move(answer->names));
                         } else if (answer.error().code == zkwire::Code::no_node) {
                           await_path();
                         } else {
                           look_later();
                         }
                       }));
}

void Candidates::look_later() {
  lane_.after(look_again, scope_.wrap([this] { look(); }));
}

// Nobody has ever stood here.
void Candidates::await_path() {
  listed({});
  client_.exists(path_, scope_.wrap([this](const zkwire::WatcherEvent&) { look(); }),
                 scope_.wrap([this](const zkclient::Answer<std::optional<zkwire::Stat>>& answer) {
                   if (!answer) {
                     look_later();
                   } else if (answer->has_value()) {
                     look();  // made in between
                   }
                 }));
}

void Candidates::listed(std::vector<std::string> names) {
  std::erase_if(names, [](const std::string& name) { return !election::candidate_sequence(name); });
  std::sort(names.begin(), names.end(), [](const std::string& a, const std::string& b) {
    return election::candidate_sequence(a) < election::candidate_sequence(b);
  });
  names_ = std::move(names);
  std::erase_if(known_,
                [this](const auto& entry) { return !std::ranges::contains(names_, entry.first); });
  for (const std::string& name : names_) {
    if (known_.contains(name)) {
      continue;
    }
    client_.get_data(path_ + '/' + name, nullptr,
                     scope_.wrap([this, name](zkclient::Answer<zkclient::Data> answer) {
                       if (answer) {
                         known_[name] = std::move(answer->data);
                         tell();
                       } else if (answer.error().code != zkwire::Code::no_node) {
                         look_later();  // one that is gone is told by the watch
                       }
                     }));
  }
  tell();
}

void Candidates::tell() {
  std::vector<Bytes> all;
  for (const std::string& name : names_) {
    const auto data = known_.find(name);
    if (data == known_.end()) {
      return;  // it is being read
    }
    all.push_back(data->second);
  }
  changed_(all);
}

}  // namespace synod::master
