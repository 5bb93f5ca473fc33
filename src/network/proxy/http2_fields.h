// HTTP/2's field lists as HTTP/1's heads, and back. A request that came by HTTP/2 then passes the
// same rules as any other (platform/http/proxy.h).
//
// A field of HTTP/2 can hold any byte, so whatever could end a line or split a request line of
// HTTP/1 is rejected here, whether or not libnghttp2 has let it through.
//
// Source   RFC 9113, sections 8.1 to 8.3.
#pragma once

#include "platform/base/result.h"
#include "platform/http/proxy.h"

namespace synod::proxy {

// `is_last`: no body follows. A body of unknown length is declared as chunked.
Result<http::Request> request_of_fields(const http::Headers& fields, bool is_last);
Result<http::Response> response_of_fields(const http::Headers& fields);
bool are_valid_trailers(const http::Headers& fields);

http::Headers fields_of_request(const http::ProxiedRequest& request);
http::Headers fields_of_response(const http::Response& head);

}  // namespace synod::proxy
