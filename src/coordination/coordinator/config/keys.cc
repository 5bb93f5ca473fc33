#include "coordination/coordinator/config/keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "platform/base/nearest.h"
#include "platform/base/text/strings.h"

namespace synod::coordinator {
namespace {

constexpr KeyGroup obeyed_groups[] = {
    {KeyFate::obeyed, "clients",
     "clientPort clientPortAddress clientPortListenBacklog maxClientCnxns maxCnxns "
     "globalOutstandingLimit jute.maxbuffer minSessionTimeout maxSessionTimeout"},
    {KeyFate::obeyed, "files",
     "dataDir dataLogDir snapCount snapSizeLimitInKb autopurge.snapRetainCount "
     "autopurge.purgeInterval datadir.autocreate"},
    {KeyFate::obeyed, "ensemble",
     "tickTime initLimit syncLimit server.N group.N weight.N dynamicConfigFile peerType "
     "reconfigEnabled standaloneEnabled quorumListenOnAllIPs readonlymode.enabled"},
    {KeyFate::obeyed, "rules",
     "skipACL enforceQuota extendedTypesEnabled znode.container.checkIntervalMs "
     "znode.container.maxPerMinute znode.container.maxNeverUsedIntervalMs "
     "DigestAuthenticationProvider.enabled DigestAuthenticationProvider.superDigest "
     "DigestAuthenticationProvider.digestAlg"},
    {KeyFate::obeyed, "TLS for clients",
     "secureClientPort secureClientPortAddress client.portUnification client.certReload "
     "ssl.keyStore.location ssl.keyStore.password ssl.keyStore.passwordPath ssl.keyStore.type "
     "ssl.trustStore.location ssl.trustStore.password ssl.trustStore.passwordPath "
     "ssl.trustStore.type ssl.protocol ssl.enabledProtocols ssl.ciphersuites ssl.clientAuth "
     "ssl.hostnameVerification ssl.clientHostnameVerification ssl.authProvider"},
    {KeyFate::obeyed, "TLS between servers",
     "sslQuorum portUnification sslQuorumReloadCertFiles ssl.quorum.keyStore.location "
     "ssl.quorum.keyStore.password ssl.quorum.keyStore.passwordPath ssl.quorum.keyStore.type "
     "ssl.quorum.trustStore.location ssl.quorum.trustStore.password "
     "ssl.quorum.trustStore.passwordPath ssl.quorum.trustStore.type ssl.quorum.protocol "
     "ssl.quorum.enabledProtocols ssl.quorum.ciphersuites ssl.quorum.clientAuth "
     "ssl.quorum.hostnameVerification ssl.quorum.clientHostnameVerification"},
    {KeyFate::obeyed, "identities",
     "authProvider.N enforce.auth.enabled enforce.auth.schemes sessionRequireClientSASLAuth "
     "allowSaslFailedClients X509AuthenticationProvider.superUser superUser superUser.N "
     "SASLAuthenticationProvider.superPassword kerberos.removeHostFromPrincipal "
     "kerberos.removeRealmFromPrincipal security.auth_to_local java.security.auth.login.config "
     "sasl.serverconfig fips-mode audit.enable"},
    {KeyFate::obeyed, "watching",
     "4lw.commands.whitelist admin.enableServer admin.serverPort admin.serverAddress "
     "admin.commandURL admin.forceHttps admin.portUnification admin.needClientAuth "
     "admin.snapshot.enabled admin.rateLimiterIntervalInMS metricsProvider.httpPort "
     "metricsProvider.httpHost"},
    {KeyFate::obeyed, "ours",
     "synod.linearizableReads synod.leaseMs synod.slowRequestMs synod.stateLimit synod.backupLog "
     "synod.earlyCommit synod.rights synod.peerKeyFile myid"},
    {KeyFate::obeyed, "etcd's API",
     "synod.etcd.port synod.etcd.address synod.etcd.advertiseUrl synod.etcd.certFile "
     "synod.etcd.keyFile synod.etcd.trustedCaFile synod.etcd.localUsers synod.etcd.quota "
     "synod.etcd.maxRequestBytes synod.etcd.maxTxnOps synod.etcd.historySeconds "
     "synod.etcd.progressIntervalMs synod.etcd.tokenSeconds synod.etcd.listenUrls "
     "synod.etcd.metricsUrls synod.etcd.peerListenAddress synod.etcd.cipherSuites "
     "synod.etcd.tlsVersions synod.etcd.historyRevisions synod.etcd.name"},
};

constexpr KeyGroup other_groups[] = {
    {KeyFate::refused, "servers do not use SASL with each other; use sslQuorum=true for mutual TLS",
     "quorum.auth.enableSasl quorum.auth.learnerRequireSasl quorum.auth.serverRequireSasl"},
    {KeyFate::refused, "certificate revocation is not checked; use short-lived certificates",
     "ssl.crl ssl.ocsp ssl.quorum.crl ssl.quorum.ocsp"},
    {KeyFate::refused, "Java classes cannot be loaded",
     "audit.impl.class ssl.context.supplier.class ssl.quorum.context.supplier.class"},
    {KeyFate::refused,
     "a certificate must match the peer's host name or address; reverse DNS lookups are not used",
     "ssl.allowReverseDnsLookup ssl.quorum.allowReverseDnsLookup"},
    {KeyFate::refused, "a sasl ACL entry matches exactly one user; list each user",
     "letAnySaslUserDoX"},
    {KeyFate::refused,
     "clients cannot select an ensemble by name; give each ensemble its own ports or certificates",
     "ensembleAuthName"},
    {KeyFate::refused,
     "a client's address is that of its connection, because headers can be forged",
     "IPAuthenticationProvider.usexforwardedfor"},
    {KeyFate::refused,
     "metrics are served over HTTP at metricsProvider.httpPort, and over HTTPS at admin.serverPort "
     "with admin.forceHttps=true and the files of ssl.quorum.*",
     "metricsProvider.httpsPort"},

    {KeyFate::without_effect,
     "servers replicate with Multi-Paxos on one port and tune catch-up automatically; there is no "
     "oracle for a missing quorum",
     "electionAlg electionPortBindRetry connectToLearnerMasterLimit cnxTimeout quorumCnxnTimeoutMs "
     "quorum.cnxn.threads.size fastleader.minNotificationInterval "
     "fastleader.maxNotificationInterval leader.ackLoggingFrequency leader.closeSocketAsync "
     "leader.maxConcurrentDiffSyncs leader.maxConcurrentSnapSyncs leader.maxTimeToWaitForEpoch "
     "leader.nodelay leaderConnectDelayDuringRetryMs follower.nodelay "
     "follower.skipLearnerRequestToNextProcessor "
     "forward_learner_requests_to_commit_processor_disabled learner.asyncSending "
     "learner.closeSocketAsync observer.election.DelayMs observer.reconnectDelayMs "
     "observer.syncEnabled syncEnabled observerMasterPort observerMaster.sizeLimit commitLogCount "
     "snapshotSizeFactor forceSnapshotSync oraclePath messageTracker.BufferSize "
     "messageTracker.Enabled"},
    {KeyFate::without_effect, "a server has one address; additional ones in its line are rejected",
     "multiAddress.enabled multiAddress.reachabilityCheckEnabled "
     "multiAddress.reachabilityCheckTimeoutMs"},
    {KeyFate::without_effect, "they configure SASL between servers, which is not used",
     "kerberos.canonicalizeHostNames quorum.auth.kerberos.servicePrincipal "
     "quorum.auth.learner.saslLoginContext "
     "quorum.auth.server.saslLoginContext"},
    {KeyFate::without_effect,
     "the log format differs: each write is on disk before it is acknowledged, concurrent writes "
     "are flushed together, and snapshots are compressed and checksummed",
     "preAllocSize txnLogSizeLimitInKb snapshot.compression.method "
     "snapshot.trust.empty forceSync fsync.warningthresholdms flushDelay maxWriteQueuePollTime "
     "maxBatchSize digest.enabled closeSessionTxn.enabled serializeLastProcessedZxid.enabled "
     "db.autocreate"},
    {KeyFate::without_effect, "queues are bounded in bytes, and the heaviest clients are throttled",
     "request_throttle_max_requests request_throttle_stall_time request_throttle_drop_stale "
     "request_throttler.shutdownTimeout request_stale_connection_check "
     "request_stale_latency_check throttled_op_wait_time largeRequestMaxBytes "
     "largeRequestThreshold connection_throttle_tokens connection_throttle_fill_time "
     "connection_throttle_fill_count connection_throttle_freeze_time "
     "connection_throttle_drop_increase connection_throttle_drop_decrease "
     "connection_throttle_decrease_ratio connection_throttle_weight_enabled "
     "connection_throttle_global_session_weight connection_throttle_renew_session_weight "
     "connection_throttle_local_session_weight jute.maxbuffer.extrasize "
     "netty.advancedFlowControl.enabled netty.server.outstandingHandshake.limit "
     "netty.server.earlyDropSecureConnectionHandshakes"},
    {KeyFate::without_effect, "they tune a JVM, its threads and its libraries",
     "maxResponseCacheSize maxGetChildrenResponseCacheSize nio.numSelectorThreads "
     "nio.numWorkerThreads nio.sessionlessCnxnTimeout nio.shutdownTimeout nio.directBufferBytes "
     "commitProcessor.numWorkerThreads commitProcessor.maxReadBatchSize "
     "commitProcessor.maxCommitBatchSize commitProcessor.shutdownTimeout serverCnxnFactory "
     "watchManagerName watcherCleanIntervalInSeconds watcherCleanThreadsNum watcherCleanThreshold "
     "maxInProcessingDeadWatchers bitHashCacheSize intBufferStartingSizeBytes jvm.pause.monitor "
     "jvm.pause.warn-threshold.ms jvm.pause.info-threshold.ms jvm.pause.sleep.time.ms "
     "jmx.log4j.disable jmx.log4j.mbean ssl.sslProvider ssl.quorum.sslProvider "
     "ssl.handshakeDetectionTimeoutMillis ssl.quorum.handshakeDetectionTimeoutMillis "
     "admin.httpVersion admin.idleTimeout"},
    {KeyFate::without_effect, "the server always serves metrics in Prometheus format",
     "metricsProvider.className metricsProvider.exportJvmInfo metricsProvider.numWorkerThreads "
     "metricsProvider.maxQueueSize metricsProvider.workerShutdownTimeoutMs "
     "metricsProvider.prometheusMetricsSummaryRotateIntervalSeconds metricsProvider.httpVersion "
     "metricsProvider.ssl.N pathStats.enabled "
     "pathStats.delay pathStats.initialDelay pathStats.maxDepth pathStats.sampleRate "
     "pathStats.slotCapacity pathStats.slotDuration pathStats.topPathMax"},
    {KeyFate::without_effect,
     "every server serves clients, every session is global, ACLs are checked once, when a write is "
     "applied, and pings detect dead connections",
     "leaderServes localSessionsEnabled localSessionsUpgradingEnabled enableEagerACLCheck "
     "clientTcpKeepAlive tcpKeepAlive"},
    {KeyFate::without_effect,
     "the admin server has no restore command: use synod restore or synod import",
     "admin.restore.enabled"},
    {KeyFate::without_effect, "a keytab is reloaded automatically, without kinit",
     "kerberos.minReLoginTimeMs kinit requireKerberosConfig"},
    {KeyFate::without_effect, "it is for snapshots of 3.5.3, a test release", "emulate353TTLNodes"},
    {KeyFate::without_effect, "they are client settings",
     "client.secure clientCnxnSocket disableAutoWatchReset "
     "hostProvider.dnsSrvRefreshIntervalSeconds request.timeout "
     "sasl.client sasl.client.allowReverseDnsLookup sasl.client.canonicalize.hostname "
     "sasl.client.username sasl.clientconfig server.principal server.realm shuffleDnsResponse"},
    {KeyFate::without_effect, "they belong to ZooKeeper's own tests and files",
     "configuration controllerPort test.allowDiscontinuousProposals testingonly.initialZxid "
     "version"},
};

const std::vector<KeyGroup>& all_groups() {
  static const std::vector<KeyGroup> all = [] {
    std::vector<KeyGroup> groups(std::begin(obeyed_groups), std::end(obeyed_groups));
    groups.insert(groups.end(), std::begin(other_groups), std::end(other_groups));
    return groups;
  }();
  return all;
}

bool stands_for(std::string_view name, std::string_view key) {
  return name == key || (name.ends_with(".N") && key.size() + 1 > name.size() &&
                         key.starts_with(name.substr(0, name.size() - 1)));
}

}  // namespace

std::span<const KeyGroup> key_groups() { return all_groups(); }

// A whole name counts more than one that stands for many: server.principal is no server.
const KeyGroup* find_key(std::string_view key) {
  const KeyGroup* found = nullptr;
  for (const KeyGroup& group : all_groups()) {
    for (const std::string_view name : text::fields(group.names)) {
      if (name == key || (found == nullptr && stands_for(name, key))) {
        found = &group;
      }
    }
  }
  return found;
}

std::optional<std::string> key_meant(std::string_view key) {
  std::vector<std::string> names;
  std::vector<std::string> small_names;
  for (const KeyGroup& group : all_groups()) {
    for (const std::string_view name : text::fields(group.names)) {
      names.emplace_back(name);
      small_names.push_back(text::to_lower(name));
    }
  }
  const std::optional<std::string> meant = nearest(text::to_lower(key), small_names);
  if (!meant.has_value()) {
    return std::nullopt;
  }
  const auto at = std::find(small_names.begin(), small_names.end(), *meant);
  return names[static_cast<std::size_t>(at - small_names.begin())];
}

std::string key_rows(KeyFate fate) {
  std::string rows;
  for (const KeyGroup& group : all_groups()) {
    if (group.fate != fate) {
      continue;
    }
    std::string names = fmt::to_string(fmt::join(text::fields(group.names), ", "));
    rows += fate == KeyFate::obeyed ? fmt::format("| {} | {} |\n", group.about, names)
                                    : fmt::format("| {} | {} |\n", names, group.about);
  }
  return rows;
}

}  // namespace synod::coordinator
