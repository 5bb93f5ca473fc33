#include "orchestration/master/api/extensions.h"

namespace synod::master {

void Extensions::make(const Options& options, const ExtensionHost& host) {
  for (const auto& make_one : options.extensions) {
    all_.push_back(make_one(host));
  }
}

std::vector<Notice> Extensions::notices(const NoticeFacts& facts) const {
  std::vector<Notice> notices;
  if (facts.picture == nullptr) {
    return notices;
  }
  for (const auto& extension : all_) {
    for (const Extension::Warning& one : extension->warnings()) {
      notices.push_back({one.id, one.text, one.step});
    }
  }
  return notices;
}

std::vector<Problem> Extensions::problems() const {
  std::vector<Problem> problems;
  for (const auto& extension : all_) {
    const std::vector<Problem> some = extension->problems();
    problems.insert(problems.end(), some.begin(), some.end());
  }
  return problems;
}

std::string Extensions::metrics() const {
  std::string text;
  for (const auto& extension : all_) {
    text += extension->metrics();
  }
  return text;
}

void Extensions::await(Exchange exchange, std::function<void(Answer)> done) {
  awaited_.emplace(exchange, std::move(done));
}

bool Extensions::take(const Answer& answer) {
  const auto awaited = awaited_.extract(answer.exchange);
  if (awaited) {
    awaited.mapped()(answer);
  }
  return !awaited.empty();
}

}  // namespace synod::master
