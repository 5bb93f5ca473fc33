#include "platform/http/proxy.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "platform/base/prng.h"
#include "platform/http/proxy_properties_for_tests.h"

namespace synod::http {
namespace {

// The head for the upstream server, or "rejected".
std::string forwarded(const std::string& text, bool is_trusted = false) {
  const auto parsed = proxy_properties::parse_request(text, text.size());
  if (!parsed) {
    return "rejected";
  }
  const auto request =
      proxied_request(parsed->request, {"C", false, is_trusted, parsed->is_old_version});
  return request ? upstream_head(*request, true) : "rejected";
}

TEST(Proxy, connection_cannot_remove_framing_host_or_forwarding_fields) {
  EXPECT_EQ(forwarded("POST /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n"
                      "Connection: Content-Length, Host, X-Forwarded-For\r\n\r\nx"),
            "POST /a HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: C\r\nX-Forwarded-Proto: http\r\n"
            "X-Forwarded-Host: h\r\nX-Real-IP: C\r\nContent-Length: 1\r\n\r\n");
}

TEST(Proxy, forwarding_fields_count_only_from_a_trusted_proxy) {
  const std::string text =
      "GET / HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: A\r\nX-Forwarded-For: B\r\n"
      "X-Forwarded-Proto: https\r\nForwarded: for=A\r\nX_Real_IP: A\r\nX-Original-URL: /x\r\n\r\n";
  EXPECT_EQ(forwarded(text), forwarded("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  EXPECT_EQ(forwarded(text, true),
            "GET / HTTP/1.1\r\nHost: h\r\nX-Forwarded-Proto: https\r\nForwarded: for=A\r\n"
            "X-Original-URL: /x\r\nX-Forwarded-For: A, B, C\r\nX-Forwarded-Host: h\r\n\r\n");
}

TEST(Proxy, a_host_is_a_name_and_perhaps_a_port) {
  for (const char* host : {"a.example.com", "A_b.example.com.:80", "[::1]:80", "10.0.0.1"}) {
    EXPECT_NE(forwarded(std::string("GET / HTTP/1.1\r\nHost: ") + host + "\r\n\r\n"), "rejected");
  }
  for (const char* host :
       {"", ":80", "a:@b", "a/b", "a b", "a:8x", "*.a", "[::1", "[::1]x", "a..b"}) {
    EXPECT_EQ(forwarded(std::string("GET / HTTP/1.1\r\nHost: ") + host + "\r\n\r\n"), "rejected")
        << host;
  }
  EXPECT_TRUE(forwarded("GET HTTP://a?q HTTP/1.1\r\nHost: b\r\n\r\n")
                  .starts_with("GET /?q HTTP/1.1\r\nHost: a\r\n"));
}

TEST(Proxy, targets_are_normalized_or_rejected) {
  const std::pair<const char*, const char*> cases[] = {
      {"/", "/"},
      {"/api/../admin", "/admin"},
      {"/api/%2e%2E/admin", "/admin"},
      {"/%61pi/./x/", "/api/x/"},
      {"/a/b/..", "/a/"},
      {"/a/..", "/"},
      {"/a//../b", "/a/b"},
      {"//a/b%2fc%20/...?x=/../%", "//a/b%2fc%20/...?x=/../%"},
      {"/..", "rejected"},
      {"/a/..%2Fb", "rejected"},
      {"/a/x%2f..", "rejected"},
      {"/a/..\\b", "rejected"},
      {"/a/..%5cb", "rejected"},
      {"/a/..;x/b", "rejected"},
      {"/a%", "rejected"},
      {"/a%2", "rejected"},
      {"/a%00", "rejected"},
      {"/a#/../b", "rejected"},
      {"*", "rejected"},
      {"", "rejected"},
  };
  for (const auto& [target, normalized] : cases) {
    EXPECT_EQ(normalized_target(target).value_or("rejected"), normalized) << target;
  }
}

std::string any_of_these(Prng& prng, std::initializer_list<const char*> choices) {
  return choices.begin()[prng.below(choices.size())];
}

// The model: the file that the most lenient server would open.
std::string leniently_read(const std::string& path) {
  std::string plain;
  bool is_parameter = false;
  const std::string decoded = percent_decode(path, Plus::literal).value();
  for (const char c : decoded) {
    is_parameter = c == ';' || (is_parameter && c != '/' && c != '\\');
    plain += is_parameter ? "" : std::string(1, c == '\\' ? '/' : c);
  }
  return std::filesystem::path(plain).lexically_normal().string();
}

TEST(Proxy, no_server_reads_a_forwarded_path_as_outside_its_route) {
  int routed = 0;
  for (std::uint64_t seed = 0; seed < 20'000; ++seed) {
    Prng prng(seed);
    std::string target = "/api/";
    for (std::uint64_t left = prng.below(8); left > 0; --left) {
      target +=
          any_of_these(prng, {"/", "/", ".", "..", "%2e", "%2F", "\\", "%5C", ";", "x", "api"});
    }
    const auto normalized = normalized_target(target);
    if (normalized && normalized->starts_with("/api/")) {
      ++routed;
      ASSERT_TRUE(leniently_read(*normalized).starts_with("/api/")) << target;
      ASSERT_EQ(normalized_target(*normalized), normalized) << target;
    }
  }
  EXPECT_GT(routed, 10'000);
}

std::string any_fields_and_body(Prng& prng) {
  std::string text;
  for (std::uint64_t left = prng.below(4); left > 0; --left) {
    text += any_of_these(
        prng,
        {"Content-Length: 5", "content-length: 05, 5", "Content-Length: 0",
         "Transfer-Encoding: chunked", "Transfer-Encoding: gzip, chunked",
         "Connection: Content-Length", "Connection: transfer-encoding, host",
         "Connection: X-Forwarded-For, X-Real-IP", "Connection: upgrade\r\nUpgrade: websocket",
         "X-Forwarded-For: 6.6.6.6", "X-Real-IP: 6.6.6.6", "Forwarded: for=6.6.6.6",
         "X-Forwarded-Proto: https", "X: a\r\n b", "X: a\nContent-Length: 1", "X:"});
    text += "\r\n";
  }
  return text + "\r\n" +
         any_of_these(prng, {"", "hello", "0\r\n\r\n", "5;x=y\r\nhello\r\n0\r\nHost: t\r\n\r\n"});
}

TEST(Proxy, the_upstream_server_reads_the_request_that_the_proxy_read) {
  int accepted = 0;
  for (std::uint64_t seed = 0; seed < 5000; ++seed) {
    Prng prng(seed);
    std::string text = any_of_these(prng, {"GET ", "POST "});
    text += any_of_these(prng, {"/", "/a/%2e%2e/b?c", "http://other/x"});
    text += any_of_these(prng, {" HTTP/1.1\r\nHost: h\r\n", " HTTP/1.0\r\n"});
    text += any_fields_and_body(prng);
    const bool is_trusted = prng.chance(1, 4);
    const bool is_accepted = proxy_properties::check_request(text, text.size(), is_trusted);
    ASSERT_EQ(proxy_properties::check_request(text, 1 + prng.below(9), is_trusted), is_accepted)
        << text;
    accepted += is_accepted ? 1 : 0;
  }
  EXPECT_GT(accepted, 2500);
}

TEST(Proxy, the_client_reads_the_response_that_the_proxy_read) {
  int accepted = 0;
  for (std::uint64_t seed = 0; seed < 5000; ++seed) {
    Prng prng(seed);
    std::string text = any_of_these(prng, {"", "", "HTTP/1.1 103 Early Hints\r\n\r\n"});
    text += any_of_these(prng, {"HTTP/1.1 ", "HTTP/1.1 ", "HTTP/1.0 "});
    text += any_of_these(prng, {"200", "200", "204", "304", "101", "500"});
    text += any_of_these(prng, {" X\r\n", "\r\n"});
    text += any_fields_and_body(prng);
    ProxiedRequest request;
    request.method = any_of_these(prng, {"GET", "GET", "HEAD"});
    request.is_old_version = prng.chance(1, 4);
    request.wants_websocket = !request.is_old_version && prng.chance(1, 4);
    accepted += proxy_properties::check_response(text, 1 + prng.below(99), request) ? 1 : 0;
  }
  EXPECT_GT(accepted, 2000);
}

}  // namespace
}  // namespace synod::http
