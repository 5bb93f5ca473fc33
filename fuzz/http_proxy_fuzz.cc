// Requests and responses through the rules of a proxy, and parsed again on the other side.
#include "fuzz/fuzz.h"
#include "platform/http/proxy_properties_for_tests.h"

namespace synod::fuzz {
namespace {

// The first byte chooses the size of the pieces, and the kind of client.
void one(ByteView input) {
  if (input.empty()) {
    return;
  }
  const auto choice = static_cast<unsigned char>(input.front());
  input.remove_prefix(1);
  const std::size_t piece = (choice & 7) == 7 ? input.size() : 1 + (choice & 7U);
  http::proxy_properties::check_request(input, piece, (choice & 8) != 0);
  http::ProxiedRequest request;
  request.method = (choice & 16) != 0 ? "HEAD" : "GET";
  request.is_old_version = (choice & 32) != 0;
  request.wants_websocket = (choice & 64) != 0;
  http::proxy_properties::check_response(input, piece, request);
}

std::vector<Bytes> seeds() {
  // NOLINTBEGIN(bugprone-suspicious-missing-comma): long seeds are split over two lines
  return {
      "\x07POST /a/%2e%2e/b;c?d HTTP/1.1\r\nHost: h:80\r\nConnection: Content-Length, X\r\nX: 1\r\n"
      "Content-Length: 2\r\n\r\nab",
      "\x08PUT http://h/./x HTTP/1.1\r\nHost: [::1]\r\nX-Forwarded-For: a\r\nForwarded: b\r\n"
      "Transfer-Encoding: chunked\r\n\r\n2;e=\"f\"\r\nab\r\n0\r\nT: u\r\n\r\n",
      "\x02GET / HTTP/1.1\r\nHost: h\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n",
      "\x01HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
      "1\r\na\r\n0\r\n\r\n",
      "\x27HTTP/1.0 200 OK\r\nConnection: Content-Length\r\nContent-Length: 1, 1\r\n\r\na",
      "\x47HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"};
  // NOLINTEND(bugprone-suspicious-missing-comma)
}

SYNOD_FUZZ_TARGET(http_proxy, one, seeds);

}  // namespace
}  // namespace synod::fuzz
