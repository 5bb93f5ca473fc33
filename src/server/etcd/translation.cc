#include "server/etcd/translation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "coordination/coordinator/config/properties.h"
#include "platform/base/text/strings.h"
#include "server/config/flags.h"
#include "server/etcd/flag_table.h"

namespace synod::cli {
namespace {

std::string joined_urls(std::span<const http::Url> urls) {
  std::string text;
  for (const http::Url& url : urls) {
    text += fmt::format("{}{}://{}", text.empty() ? "" : ",", url.tls ? "https" : "http",
                        ports::to_string(url.endpoint));
  }
  return text;
}

std::string client_tls_keys(EtcdSettings& settings, bool has_https) {
  const bool checks_clients = settings.is_on("client-cert-auth");
  if (checks_clients == settings.text("trusted-ca-file").empty()) {
    settings.problems.push_back(settings.source("client-cert-auth") + " and " +
                                settings.source("trusted-ca-file") + " require each other");
  }
  if (has_https == settings.text("cert-file").empty()) {
    settings.problems.push_back(settings.source("cert-file") + " and https in " +
                                settings.source("listen-client-urls") + " require each other");
  }
  return zoo_line("synod.etcd.certFile", settings.text("cert-file")) +
         zoo_line("synod.etcd.keyFile", settings.text("key-file")) +
         zoo_line("synod.etcd.trustedCaFile", settings.text("trusted-ca-file")) +
         zoo_line("synod.etcd.cipherSuites", etcd_cipher_suites(settings)) +
         zoo_line("synod.etcd.tlsVersions", etcd_tls_versions(settings));
}

std::string client_listener_keys(EtcdSettings& settings) {
  std::vector<http::Url> urls = settings.urls("listen-client-urls");
  if (urls.empty()) {
    urls.push_back({false, {"127.0.0.1", 2379}, "/"});
  }
  std::ranges::copy(settings.urls("listen-client-http-urls"), std::back_inserter(urls));
  // The main port has TLS if there is a certificate.
  std::ranges::stable_partition(urls, &http::Url::tls);
  const http::Url& main = urls.front();
  const bool advertises = !settings.urls("advertise-client-urls").empty();
  return zoo_line("synod.etcd.address", main.endpoint.host) +
         zoo_line("synod.etcd.port", std::to_string(main.endpoint.port)) +
         zoo_line("synod.etcd.listenUrls", joined_urls(std::span(urls).subspan(1))) +
         zoo_line("synod.etcd.metricsUrls", joined_urls(settings.urls("listen-metrics-urls"))) +
         zoo_line("synod.etcd.advertiseUrl",
                  advertises ? settings.text("advertise-client-urls") : "") +
         client_tls_keys(settings, main.tls);
}

// Empty if it is not set.
std::string limited_number(EtcdSettings& settings, const std::string& flag, std::uint64_t limit) {
  const std::string value = settings.text(flag);
  std::uint64_t number = 0;
  if (!value.empty() && !coordinator::parse_number(value, number)) {
    settings.problems.push_back(settings.source(flag) + ": expected a number, found " + value);
  }
  if (number > limit) {
    settings.warnings.push_back(fmt::format("{} is limited to {}", settings.source(flag), limit));
  }
  return value.empty() ? "" : std::to_string(std::min(number, limit));
}

// A bare number counts `unit`.
std::optional<Duration> etcd_duration(EtcdSettings& settings, const std::string& flag,
                                      const std::string& unit) {
  const std::string value = settings.text(flag);
  std::uint64_t number = 0;
  const Result<Duration> span =
      parse_duration(coordinator::parse_number(value, number) ? value + unit : value);
  if (!span && !value.empty()) {
    settings.problems.push_back(settings.source(flag) + ": " + span.error().message);
  }
  return span ? std::optional(*span) : std::nullopt;
}

std::string compaction_keys(EtcdSettings& settings) {
  const std::string mode = settings.text("auto-compaction-mode");
  if (mode == "revision") {
    const std::string kept = limited_number(settings, "auto-compaction-retention", INT64_MAX);
    return kept.empty() ? ""
                        : "synod.etcd.historySeconds=0\nsynod.etcd.historyRevisions=" + kept + "\n";
  }
  if (!mode.empty() && mode != "periodic") {
    settings.problems.push_back(settings.source("auto-compaction-mode") +
                                ": expected periodic or revision, found " + mode);
  }
  const std::optional<Duration> kept = etcd_duration(settings, "auto-compaction-retention", "h");
  return kept ? zoo_line("synod.etcd.historySeconds", std::to_string(kept->seconds())) : "";
}

}  // namespace

std::string zoo_line(std::string_view key, const std::string& value) {
  return value.empty() ? "" : fmt::format("{}={}\n", key, value);
}

// In Go the list restricts only TLS 1.2, and two suites have a shorter name.
std::string etcd_cipher_suites(const EtcdSettings& settings) {
  const std::string value = settings.text("cipher-suites");
  std::vector<std::string> suites = text::to_strings(text::fields(value, ", "));
  for (std::string& suite : suites) {
    suite += suite.ends_with("_CHACHA20_POLY1305") ? "_SHA256" : "";
  }
  const auto is_older = [](const std::string& s) { return s.contains("_WITH_"); };
  if (!suites.empty() && std::ranges::all_of(suites, is_older)) {
    suites.insert(suites.end(), {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384",
                                 "TLS_CHACHA20_POLY1305_SHA256"});
  }
  return fmt::format("{}", fmt::join(suites, ","));
}

std::string etcd_tls_versions(EtcdSettings& settings) {
  for (const char* flag : {"tls-min-version", "tls-max-version"}) {
    const std::string value = settings.text(flag);
    if (!value.empty() && value != "TLS1.2" && value != "TLS1.3") {
      settings.problems.push_back(settings.source(flag) + ": expected TLS1.2 or TLS1.3, found " +
                                  value);
    }
  }
  const bool only_newer = settings.text("tls-min-version") == "TLS1.3";
  const bool only_older = settings.text("tls-max-version") == "TLS1.2";
  if (only_newer && only_older) {
    settings.problems.push_back(settings.source("tls-min-version") + " is above " +
                                settings.source("tls-max-version"));
  }
  return only_newer ? "TLSv1.3" : only_older ? "TLSv1.2" : "";
}

std::string etcd_server_keys(EtcdSettings& settings) {
  std::string text = "tickTime=1000\n" + zoo_line("synod.etcd.name", settings.name());
  for (const EtcdFlag& flag : listed_etcd_flags()) {
    text += flag.key.empty() ? "" : zoo_line(flag.key, settings.text(std::string(flag.name)));
  }
  text += client_listener_keys(settings);
  text += compaction_keys(settings);
  text += zoo_line("synod.etcd.maxRequestBytes",
                   limited_number(settings, "max-request-bytes", 10 << 20));
  text += zoo_line("synod.etcd.maxTxnOps", limited_number(settings, "max-txn-ops", 10'000));
  // etcd's configuration file has durations as nanoseconds. Zero is the default.
  const auto every = etcd_duration(settings, "watch-progress-notify-interval", "ns");
  if (every.value_or(Duration()) != Duration()) {
    text += zoo_line("synod.etcd.progressIntervalMs", std::to_string(every->millis()));
  }
  return text;
}

LogLevel etcd_log_level(EtcdSettings& settings) {
  const std::string level = text::to_lower(settings.text("log-level"));
  if (level == "error" || level == "panic" || level == "fatal") {
    return LogLevel::error;
  }
  if (!level.empty() && level != "debug" && level != "info" && level != "warn") {
    settings.problems.push_back(settings.source("log-level") +
                                ": expected debug, info, warn or error, found " + level);
  }
  return level == "debug" ? LogLevel::debug : level == "warn" ? LogLevel::warning : LogLevel::info;
}

}  // namespace synod::cli
