#include "coordination/mirror/keeper.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace synod::mirror {

Keeper::Keeper(ports::Lane& lane, Store& store, ports::Sender<Taken> taken,
               ports::Sender<Progress> progress, ports::Sender<Error> failed)
    : lane_(lane),
      store_(store),
      taken_(lane, std::move(taken)),
      progress_(std::move(progress)),
      failed_(std::move(failed)) {}

void Keeper::hear(Heard heard) {
  if (broken_) {
    return;
  }
  Taken answer{heard.connection, heard.size_bytes, false};
  if (heard.connection != connection_) {
    connection_ = heard.connection;
    // It may have begun before the Follower heard that the store was cleared.
    ignored_ = answer.start_over = heard.asked_behind != store_.held();
  }
  if (!ignored_) {
    const Status taken = store_.take(heard.effects);
    if (!taken && taken.error().code == ErrorCode::corrupt) {
      ignored_ = answer.start_over = true;
      start_over(taken.error());
    } else if (!taken) {
      broken_ = true;
      static_cast<void>(failed_.try_send(taken.error()));
      return;
    }
  }
  if (heard.parted) {
    store_.part();
  }
  const bool tells = std::any_of(heard.effects.begin(), heard.effects.end(), [](const auto& each) {
    return std::holds_alternative<zkdata::Pinged>(each) ||
           std::holds_alternative<zkdata::Joined>(each);
  });
  if (tells || heard.parted) {
    static_cast<void>(progress_.try_send(store_.progress()));  // the next one says it, too
  }
  taken_.send(answer);
}

void Keeper::start_over(const Error& error) {
  lane_.log().warning("mirror", "starting over: {}", error.message);
  store_.part();
  if (const Status cleared = store_.clear(); !cleared) {
    broken_ = true;
    static_cast<void>(failed_.try_send(cleared.error()));
  }
}

}  // namespace synod::mirror
