// What the plans of src/orchestration/rights say of names and secrets.
#pragma once

#include <string>
#include <vector>

#include "orchestration/rights/plans.h"
#include "orchestration/rights/secrets.h"

namespace synod {

template <typename T>
std::string said(const Result<T>& result) {
  return result ? "" : result.error().message;
}

inline rights::Asker asker() { return {access::of_the_cluster(), true, 1}; }

inline std::string named(const std::string& name, const std::vector<std::string>& groups) {
  return said(rights::to_name(name, access::Name{groups}, asker())(access::Book()));
}

inline std::string secret_of(std::size_t size, access::Book book) {
  const Bytes key(access::cipher_key_size_bytes, 'k');
  for (auto& [place, secret] : book.secrets) {
    secret.versions.resize(1);
    secret.versions.front().key = access::id_of_secret_key(key);
  }
  return said(rights::to_set_secret("/shop/key", std::string(size, 'x'), {key}, {}, asker())(book));
}

inline std::string secret_in_variable(std::size_t size) {
  access::Book book;
  book.secrets["/shop/key"].versions.emplace_back().size_bytes = size;
  return access::why_no_secret(book, "/shop/web", "shop/key", true).value_or("");
}

}  // namespace synod
