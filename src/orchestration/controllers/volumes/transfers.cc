#include "orchestration/controllers/volumes/transfers.h"

#include <utility>

namespace synod::services::volume_ops {

std::string copy_route(const Part& part, const std::string& id) {
  return "/transfers/copies/" + id + "?volume=" + http::percent_encode(part.to_path) +
         "&within=" + http::percent_encode(part.within);
}

void Transfers::open(const Part& part, bool is_upload, const Piece& failed,
                     const std::function<void()>& then, ByteView index) {
  Open& transfer = is_upload ? upload_ : download_;
  if (!transfer.id.empty()) {
    return then();
  }
  // A move copies what the agent has, whoever has asked for it.
  const bool is_untrusted = is_upload && is_restricted_ && part.from_path.empty();
  std::string query =
      "/transfers?volume=" + http::percent_encode(is_upload ? part.to_path : part.from_path);
  query += is_upload  ? "&mode=upload&owner=" + http::percent_encode(part.user)
           : is_live_ ? "&mode=live"
                      : "&mode=download";
  query += is_upload && part.keeps_other_users ? "&keep_other_users=true" : "";
  query += is_upload && part.maps_users ? "&map_users=true" : "";
  query += "&namespace=" + http::percent_encode(access::top_of(place_));
  query += is_untrusted ? "&untrusted=true" : "";
  query += part.within.empty() ? "" : "&within=" + http::percent_encode(part.within);
  // An index takes space on the agent that no quota counts.
  query +=
      index.empty() || is_restricted_ ? "" : "&index=" + http::percent_encode(index.substr(0, 64));
  transfer.agent = is_upload ? part.to_agent : part.from_agent;
  agents_.ask(transfer.agent, "POST", query, {},
              scope_.wrap([=, &transfer](const Result<Bytes>& answer) {
                if (!answer) {
                  return failed(answer.error());
                }
                const json::Value begun = json::parse(*answer).value_or({});
                transfer.id = begun["id"].as_string();
                then();
              }));
}

void Transfers::read(const Part& part, const Piece& done, ByteView index) {
  open(
      part, false, done,
      [this, done] {
        agents_.ask(download_.agent, "POST", "/transfers/" + download_.id, {},
                    scope_.wrap([this, done](Result<Bytes> piece) {
                      if (piece && piece->empty()) {
                        download_ = {};
                      }
                      done(std::move(piece));
                    }));
      },
      index);
}

void Transfers::write(const Part& part, Bytes piece, const Piece& done) {
  const auto end = [this, done](const Result<Bytes>& answer) {
    done(answer ? std::exchange(upload_, {}).id : answer);
  };
  const auto written = [=, this, is_last = piece.empty()](const Result<Bytes>& answer) {
    if (!answer || !is_last) {
      return done(answer ? Bytes() : answer);
    }
    part.copy.empty()
        ? end(answer)
        : agents_.ask(upload_.agent, "POST", copy_route(part, part.copy) + "&upload=" + upload_.id,
                      {}, scope_.wrap(end));
  };
  open(part, true, done, [this, written, piece = std::move(piece)] {
    agents_.ask(upload_.agent, "POST", "/transfers/" + upload_.id, piece, scope_.wrap(written));
  });
}

void Transfers::copy(const Part& part, const Piece& done) {
  read(part, [=, this](Result<Bytes> piece) {
    if (!piece) {
      return done(std::move(piece));
    }
    write(part, *std::move(piece), [=, this](Result<Bytes> upload) {
      upload && upload->empty() ? copy(part, done) : done(std::move(upload));
    });
  });
}

void Transfers::abort() {
  scope_.reset();
  for (Open* transfer : {&download_, &upload_}) {
    if (const Open open = std::exchange(*transfer, {}); !open.id.empty()) {
      agents_.ask(open.agent, "DELETE", "/transfers/" + open.id, {},
                  [](const auto&) {});  // else it expires
    }
  }
}

}  // namespace synod::services::volume_ops
