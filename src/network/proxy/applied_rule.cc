#include "network/proxy/applied_rule.h"

#include <algorithm>
#include <utility>

#include "network/names/core/turns.h"

namespace synod::proxy {
namespace {

void change_headers(const routing::HeaderChanges& changes, http::Headers* headers) {
  for (const std::string& name : changes.remove) {
    headers->remove(name);
  }
  for (const auto& [name, value] : changes.set) {
    headers->set(name, value);
  }
  for (const auto& [name, value] : changes.add) {
    headers->add(name, value);
  }
}

const routing::Backend* choose_backend(const routing::Rule& rule, const names::core::Table& table) {
  const routing::Backend* backend = next_backend(rule);
  const routing::Backend* fallback = fallback_of(rule);
  if (fallback == nullptr) {
    return backend;
  }
  const names::core::Row* row = backend == nullptr ? nullptr : table.find(backend->app);
  return row == nullptr || names::core::serving(*row).empty() ? fallback : backend;
}

}  // namespace

Result<Destination, http::Response> AppliedRule::route(const Client& client,
                                                       http::ProxiedRequest* request) {
  const routing::UrlChange& url = rule_->url;
  if (url.status != 0) {
    const std::string location = redirect_origin(url, request->host, request->is_https) +
                                 changed_target(url, match_, request->target);
    return changed_response({url.status, {{"Location", location}}, {}});
  }
  const names::core::Table& table = context_.cluster().table;
  const routing::Backend* backend = choose_backend(*rule_, table);
  const names::core::Row* row = backend == nullptr ? nullptr : table.find(backend->app);
  const auto port = row == nullptr ? std::nullopt : routing::port_index(&row->app, backend->port);
  if (!port) {
    return http::text_response(500, "The backend of this route does not exist.\n");
  }
  const names::core::Row* parent =
      client.destination ? table.find(client.destination->app) : nullptr;
  if (routing::evades_callers(parent == nullptr ? nullptr : &parent->app, row->app, *port)) {
    return http::text_response(403, "The backend of this route admits only certain callers.\n");
  }
  change_headers(rule_->request_headers, &request->headers);
  if (url.path) {
    request->target = changed_target(url, match_, request->target);
  }
  if (!url.host.empty()) {
    request->host = url.host;
  }
  if (may_retry(*rule_, match_, request->method)) {
    retries_left_ = rule_->retry.attempts;
    context_.retry_budget(backend->app).count_request(context_.lane().now());
  }
  return Destination{backend->app, *port};
}

http::Response AppliedRule::changed_response(http::Response head) const {
  change_headers(rule_->response_headers, &head.headers);
  return head;
}

void AppliedRule::begin_request(Callback on_timeout) {
  if (rule_->request_timeout != Duration()) {
    request_timer_ = context_.lane().after(rule_->request_timeout, std::move(on_timeout));
  }
}

void AppliedRule::begin_attempt(Callback on_timeout) {
  cancel(attempt_timer_);
  if (rule_->backend_timeout != Duration()) {
    attempt_timer_ = context_.lane().after(rule_->backend_timeout, std::move(on_timeout));
  }
}

void AppliedRule::cancel(ports::TimerId& timer) {
  if (timer != ports::TimerId()) {
    context_.lane().cancel(std::exchange(timer, {}));
  }
}

void AppliedRule::stop() {
  cancel(request_timer_);
  cancel(attempt_timer_);
}

bool AppliedRule::retry(const std::string& app, int status, Callback again) {
  if (!has_retries() || (status != 0 && !std::ranges::contains(rule_->retry.codes, status)) ||
      !context_.retry_budget(app).take_retry(context_.lane().now())) {
    return false;
  }
  --retries_left_;
  cancel(attempt_timer_);
  attempt_timer_ = context_.lane().after(rule_->retry.backoff, std::move(again));
  return true;
}

}  // namespace synod::proxy
