#include "server/node/ca_record.h"

#include <algorithm>

#include "platform/access/digest.h"
#include "server/config/expiry.h"

namespace synod::cli {
namespace {

constexpr std::int64_t lifetime_s_min = 15;
constexpr std::int64_t lifetime_s_max = std::int64_t{366} * 86'400;

Error bad_change(const std::string& why) { return {ErrorCode::invalid_argument, why}; }

Bytes intermediate_cipher_key(const std::string& login) {
  return access::hmac_sha256(login, "intermediate CA");
}

// The CA certificates of the text, each once.
std::string merged_authorities(const std::string& pem, const std::set<std::string>& retired) {
  std::string merged;
  for (const auto& one : latest_of_each_key(machine::certificates_in(pem))) {
    if (one.is_authority && !retired.contains(one.key_id) &&
        !one.name.starts_with(cluster_ca_prefix)) {
      merged += one.pem;
    }
  }
  return merged;
}

Status set_intermediate(CaRecord* record, const json::Value& change, const CaContext& context) {
  const auto chain = machine::certificates_in(std::string(change["intermediate"].as_string()));
  const std::string key(change["key"].as_string());
  if (chain.size() < 2 || !chain.front().is_authority ||
      !chain.front().name.starts_with(cluster_ca_prefix)) {
    return bad_change("intermediate must be a cluster CA's certificate, followed by its root's");
  }
  const std::string& certificate = chain.front().pem;
  if (!machine::is_signed_by(certificate, "", machine::sign_text(key, "").value_or(""))) {
    return bad_change("the key does not belong to the intermediate CA");
  }
  for (const std::string& roots : {context.trusted, chain[1].pem}) {
    if (const Status known = machine::verify_chain(certificate, roots); !known) {
      return bad_change("this is not the CA that the cluster trusts (" + known.error().message +
                        "): name the directory in which its certificates were created");
    }
  }
  const std::int64_t usual =
      record->lifetime_s != 0 ? record->lifetime_s : std::int64_t{30} * 86'400;
  record->lifetime_s = change["lifetime_s"].as_int(usual);
  if (record->lifetime_s < lifetime_s_min || record->lifetime_s > lifetime_s_max) {
    return bad_change("the lifetime must be between 15 seconds and 366 days");
  }
  record->intermediate = certificate;
  record->encrypted_key =
      access::encrypted(intermediate_cipher_key(context.login), context.nonce, certificate, key);
  record->trust.retired.erase(chain[1].key_id);
  record->trust.roots =
      merged_authorities(record->trust.roots + chain[1].pem, record->trust.retired);
  return {};
}

Status add_root(CaRecord* record, const std::string& pem) {
  const auto roots = machine::certificates_in(pem);
  if (roots.size() != 1 || !roots.front().is_root) {
    return bad_change("trust must be the certificate of one root CA");
  }
  record->trust.retired.erase(roots.front().key_id);
  record->trust.roots = merged_authorities(record->trust.roots + pem, record->trust.retired);
  return {};
}

Status retire_root(CaRecord* record, const std::string& key_id) {
  record->trust.retired.insert(key_id);
  record->trust.roots = merged_authorities(record->trust.roots, record->trust.retired);
  return machine::verify_chain(record->intermediate, record->trust.roots)
             ? Status()
             : bad_change("this CA has signed the intermediate CA that is in use");
}

Status revoke_name(CaRecord* record, const std::string& name, WallTime now) {
  if (!is_common_name(name)) {
    return bad_change("revoke must be the common name of a certificate");
  }
  // A certificate may be dated one second after the last revocation, whatever the clock says.
  std::int64_t& second = record->trust.revoked[name];
  second = std::max(second + 1, now.millis / 1000);
  return {};
}

}  // namespace

bool is_common_name(const std::string& name) {
  constexpr std::size_t common_name_size_max = 64;
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  return !name.empty() && name.size() <= common_name_size_max && name.front() != ' ' &&
         name.back() != ' ' && std::ranges::none_of(name, is_control);
}

std::vector<std::string> strings_in(const json::Value& array) {
  std::vector<std::string> all;
  for (const json::Value& one : array.items()) {
    all.emplace_back(one.as_string());
  }
  return all;
}

json::Value trust_to_json(const Trust& trust) {
  json::Value revoked = json::Value::object();
  for (const auto& [name, second] : trust.revoked) {
    revoked.append_member(name, second);
  }
  return json::Value::object(
      {{"revision", trust.revision},
       {"roots", trust.roots},
       {"retired", json::Value::Array(trust.retired.begin(), trust.retired.end())},
       {"revoked", std::move(revoked)}});
}

Trust trust_from_json(const json::Value& json) {
  Trust trust;
  trust.revision = json["revision"].as_int();
  trust.roots = json["roots"].as_string();
  for (const json::Value& id : json["retired"].items()) {
    trust.retired.emplace(id.as_string());
  }
  for (const auto& [name, second] : json["revoked"].members()) {
    trust.revoked[name] = second.as_int();
  }
  return trust;
}

std::string encode_ca_record(const CaRecord& record) {
  json::Value owners = json::Value::object();
  for (const auto& [name, address] : record.names.owners) {
    owners.append_member(name, address);
  }
  json::Value removals = json::Value::object();
  for (const auto& [name, one] : record.removals) {
    removals.append_member(
        name, json::Value::object({{"second", one.second}, {"informed", one.is_informed}}));
  }
  const json::Value::Array cluster(record.names.cluster.begin(), record.names.cluster.end());
  return json::to_string(trust_to_json(record.trust)
                             .set("format", 1)
                             .set("host_names", std::move(owners))
                             .set("cluster_names", cluster)
                             .set("removals", std::move(removals))
                             .set("intermediate", record.intermediate)
                             .set("key", access::to_base64url(record.encrypted_key))
                             .set("lifetime_s", record.lifetime_s));
}

Result<CaRecord> decode_ca_record(const std::string& text) {
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "the record of the cluster's CA has an unknown format"};
  }
  CaRecord record{trust_from_json(json), std::string(json["intermediate"].as_string()),
                  access::from_base64url(json["key"].as_string()).value_or(""),
                  json["lifetime_s"].as_int()};
  for (const auto& [name, address] : json["host_names"].members()) {
    record.names.owners[name] = address.as_string();
  }
  for (const json::Value& name : json["cluster_names"].items()) {
    record.names.cluster.emplace(name.as_string());
  }
  for (const auto& [name, one] : json["removals"].members()) {
    record.removals[name] = {one["second"].as_int(), one["informed"].as_bool()};
  }
  return record;
}

Result<CaRecord> changed_ca_record(CaRecord record, const json::Value& change,
                                   const CaContext& context) {
  const auto text = [&change](const char* name) { return std::string(change[name].as_string()); };
  if (change.find("intermediate") != nullptr) {
    SYNOD_TRY(set_intermediate(&record, change, context));
  } else if (!machine::verify_chain(record.intermediate, context.trusted)) {
    return Error{ErrorCode::busy,
                 "the masters do not manage this cluster's certificates yet. In the CA's "
                 "directory: synod tls auto"};
  } else if (change.find("trust") != nullptr) {
    SYNOD_TRY(add_root(&record, text("trust")));
  } else if (change.find("retire") != nullptr) {
    SYNOD_TRY(retire_root(&record, text("retire")));
  } else if (change.find("add_name") != nullptr) {
    SYNOD_TRY(record.names.add_to_cluster(text("add_name")));
  } else if (change.find("remove_name") != nullptr) {
    SYNOD_TRY(record.names.remove_from_cluster(text("remove_name")));
  } else {
    SYNOD_TRY(revoke_name(&record, text("revoke"), context.now));
  }
  ++record.trust.revision;
  return record;
}

Result<CaRecord> with_node_removed(CaRecord record, const std::string& name,
                                   const CaContext& context) {
  SYNOD_TRY_ASSIGN(record,
                   changed_ca_record(record, json::Value::object({{"revoke", name}}), context));
  if (const std::string address = address_in_common_name(name); !address.empty()) {
    record.removals[name].second = record.trust.revoked[name];
    record.names.release(address);
  }
  return record;
}

bool is_removed(const CaRecord& record, const machine::CertificateFacts& certificate) {
  const auto found = record.removals.find(certificate.name);
  return found != record.removals.end() && certificate.issued.millis / 1000 <= found->second.second;
}

Result<machine::Identity> issuer_of(const CaRecord& record, const std::string& login) {
  auto key =
      access::decrypted(intermediate_cipher_key(login), record.intermediate, record.encrypted_key);
  if (!key) {
    return Error{ErrorCode::permission_denied,
                 "the password of the cluster state has changed: run synod tls auto again"};
  }
  return machine::Identity{record.intermediate, *std::move(key)};
}

Result<std::string> updated_node_file(const std::string& file, const Trust& trust,
                                      const std::optional<machine::Identity>& renewed) {
  machine::Identity own = renewed.value_or(machine::Identity{"", machine::private_key_in(file)});
  if (!renewed) {
    const auto all = machine::certificates_in(file);
    const std::string signature = machine::sign_text(own.key, "").value_or("");
    const auto leaf = std::ranges::find_if(
        all, [&](const auto& one) { return machine::is_signed_by(one.pem, "", signature); });
    for (const machine::CertificateFacts& one : all) {
      own.certificate += one.name.starts_with(cluster_ca_prefix) ? one.pem : "";
    }
    own.certificate.insert(0, leaf == all.end() ? "" : leaf->pem);
  }
  if (!machine::is_signed_by(own.certificate, "", machine::sign_text(own.key, "").value_or(""))) {
    return bad_change("it is not a PEM file with an unencrypted key and its certificate");
  }
  const std::string authorities = merged_authorities(file + "\n" + trust.roots, trust.retired);
  if (const Status valid = machine::verify_chain(own.certificate, authorities); !valid) {
    return with_context("its certificate would not be valid", valid.error());
  }
  // A cluster that was restored from a backup knows fewer of them.
  const machine::Revocations revoked =
      machine::revocations_in(file + "\n" + machine::revocation_lines(trust.revoked));
  return own.key + own.certificate + authorities + machine::revocation_lines(revoked);
}

}  // namespace synod::cli
