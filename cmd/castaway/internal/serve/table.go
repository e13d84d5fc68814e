package serve

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// table returns every flag of etcd 3.7 and castaway's own, bound to the fields of o. TestFlagTable in tools/compat
// compares it with the real etcd.
//
// A flag may be ignored only if neither clients nor the safety of the data can depend on it. Otherwise it is
// implemented or refused.
func (o *serveOptions) table() []*setting {
	return slices.Concat(o.memberSettings(), o.securitySettings(), ignoredSettings(), refusedSettings())
}

// memberSettings returns the implemented flags that do not affect who can reach the data.
func (o *serveOptions) memberSettings() []*setting {
	c := &o.config
	return []*setting{
		action("version", &o.version, "print the version of etcd whose API is served, and exit"),
		action("list-flags", &o.listFlags, "print how each of etcd's flags is treated, and exit"),
		implement("name", &c.Name, "`name` of the member"),
		implement("data-dir", &c.Dir, "data `directory` (default NAME.castaway)"),
		implement("wal-dir", &o.walDir, "unused, but accepted if this `directory` is inside --data-dir"),
		implement("advertise-client-urls", &c.AdvertiseURLs,
			"`URLs` to advertise to clients (default --listen-client-urls)"),
		implement("initial-advertise-peer-urls", &c.PeerURLs, "peer `URLs` for the member list; nothing listens there"),
		implement("initial-cluster", new(string), "initial `members`; only one is supported").
			checkedBy(checkInitialCluster),
		implement("initial-cluster-state", &o.clusterState, "cluster `state`: new, or existing if there is data"),
		implement("election-timeout", &o.electionMillis,
			"election timeout in `milliseconds`; only sets the minimum lease TTL and the request timeout"),
		implement("quota-backend-bytes", &c.Limits.Quota,
			"maximum size of the store in `bytes`; 0 means 2 GiB, and a negative number means no limit"),
		implement("max-request-bytes", &c.Limits.RequestBytes, "maximum request size in `bytes`"),
		implement("max-txn-ops", &c.Limits.TxnOps, "maximum `number` of operations in a transaction"),
		implement("max-connections", &c.MaxConnections,
			"maximum `number` of connections (default derived from the limit on open files)"),
		implement("max-concurrent-streams", &c.MaxConcurrentStreams, "maximum `number` of streams per connection"),
		implement("grpc-keepalive-min-time", &c.KeepAliveMinTime, "shortest `interval` at which a client may ping"),
		implement("grpc-keepalive-interval", &c.KeepAliveInterval, "idle `time` after which a client is pinged"),
		implement("grpc-keepalive-timeout", &c.KeepAliveTimeout, "`time` that a client has to respond to a ping"),
		implement("auto-compaction-mode", &o.compactionMode, "compaction `mode`: periodic or revision"),
		implement("auto-compaction-retention", &o.compactionRetention,
			"`amount` of history to keep: 1h, 30m, or a number of hours or revisions; 0 means all; "+
				"the store remembers it, and a new one keeps all"),
		implement("watch-progress-notify-interval", &c.ProgressInterval,
			"`interval` between progress notifications to idle watchers").experimental(),
		implement("feature-gates", new(string), "etcd's feature `gates`; each is ignored with a warning, or refused").
			checkedBy(checkFeatureGates),
		implement("log-level", &o.logLevel, "log `level`: debug, info, warn, or error"),
		implement("log-format", &o.logFormat, "log `format`: json or console"),
	}
}

// securitySettings returns the implemented flags that protect the data from disclosure, change or loss.
func (o *serveOptions) securitySettings() []*setting {
	const section = "client-transport-security."
	c := &o.config
	t := &o.config.TLS
	settings := []*setting{
		implement("config-file", &o.configFile, "YAML `file` with more settings, in etcd's format"),
		implement("memory", &o.memory, "keep data only in memory, losing it when the server stops"),
		implement("unsafe-no-fsync", &c.NoSync, "don't wait for the disk: a power failure loses acknowledged writes"),
		implement("record", &c.Record, "write all requests and responses to this `file`, which castaway check reads"),
		implement("listen-client-urls", &c.ClientURLs,
			"`URLs` to serve clients at: http, https, unix, or unixs"),
		implement("listen-client-http-urls", &c.HTTPURLs, "separate `URLs` for HTTP requests, as opposed to gRPC"),
		implement("listen-metrics-urls", &c.MetricsURLs,
			"more `URLs` to serve /metrics and the health checks at"),
		implement("cors", &c.Origins, "`origins` whose web pages may send requests; * means all (default none)"),
		implement("host-whitelist", &c.Hosts,
			"host `names` to accept in HTTP without TLS, besides localhost and advertised ones; * means all"),
		implement("enable-grpc-gateway", &o.gateway, "serve the JSON gateway at /v3/; add =false to turn it off"),
		implement("enable-pprof", &c.Profile, "serve profiles at /debug/pprof/"),
		implement("enable-v2", &c.V2, "serve etcd's old v2 API too, on the same keys"),
		implement("cert-file", &t.CertFile, "`file` with the server's certificate; reloaded when it changes").
			inFile(section + "cert-file"),
		implement("key-file", &t.KeyFile, "`file` with the private key for --cert-file").inFile(section + "key-file"),
		implement("auto-tls", &t.Auto, "generate a self-signed certificate at startup").inFile(section + "auto-tls"),
		implement("self-signed-cert-validity", &o.validityYears,
			"`years` for which the certificate of --auto-tls is valid"),
		implement("trusted-ca-file", &t.CAFile, "require a client certificate signed by a CA in this `file`").
			inFile(section + "trusted-ca-file"),
		implement("client-cert-auth", &t.ClientCertAuth,
			"require a client certificate and use its common name as the user name").
			inFile(section + "client-cert-auth"),
		implement("client-crl-file", &t.CRLFile, "`file` with revoked certificates; reloaded when it changes"),
		implement("client-cert-allowed-hostname", &t.AllowedHostnames,
			"accept only client certificates for one of these `names`").inFile(section + "allowed-hostname").
			checkedBy(checkAllowedHostnames),
		implement("tls-min-version", &o.tlsMinVersion, "oldest TLS `version`: TLS1.2 or TLS1.3"),
		implement("tls-max-version", &o.tlsMaxVersion, "newest TLS `version`: TLS1.2 or TLS1.3"),
		implement("cipher-suites", &o.cipherSuites, "cipher `suites` allowed with TLS 1.2"),
		implement("auth-token", &c.Auth.Token, "`kind` of token: simple, or jwt,sign-method=RS256,priv-key=FILE"),
		implement("auth-token-ttl", &o.tokenSeconds, "`seconds` after which an unused simple token expires"),
		implement("bcrypt-cost", &c.Auth.BcryptCost, "`cost` of hashing a new password, from 4 to 31"),
	}

	for _, s := range settings {
		s.isSecurity = true
	}
	return settings
}

// Reasons that apply to several flags and feature gates.
const (
	noPeers       = "a single member has no peers"
	noDiscovery   = "a single member discovers no peers"
	noBackend     = "the store is in memory"
	alwaysChecks  = "every start verifies the checksums of the data"
	noCheckpoints = "a restart gives every lease its full TTL again"
)

// ignoredSettings returns the flags that are accepted with a warning, grouped by reason.
func ignoredSettings() []*setting {
	const peer, discovery = "peer-transport-security.", "discovery-config.client."
	return slices.Concat(
		ignore(noPeers,
			text("listen-peer-urls"), text("initial-cluster-token"), number("max-learners").experimental(),
			duration("raft-read-timeout"), duration("raft-write-timeout"),
			number("snapshot-catchup-entries").experimental().inFile("experimental-snapshot-catch-up-entries"),
			duration("corrupt-check-time").experimental(), duration("compact-hash-check-time").experimental(),
			duration("downgrade-check-time").experimental(), duration("experimental-wait-cluster-ready-timeout"),
			toggle("experimental-compact-hash-check-enabled"), toggle("experimental-set-member-localaddr"),
			toggle("strict-reconfig-check"), toggle("force-new-cluster")),
		ignore("no peer port is opened",
			text("peer-cert-file").inFile(peer+"cert-file"),
			text("peer-key-file").inFile(peer+"key-file"),
			text("peer-client-cert-file").inFile(peer+"client-cert-file"),
			text("peer-client-key-file").inFile(peer+"client-key-file"),
			text("peer-trusted-ca-file").inFile(peer+"trusted-ca-file"),
			text("peer-cert-allowed-cn").inFile(peer+"allowed-cn"),
			text("peer-cert-allowed-hostname").inFile(peer+"allowed-hostname"),
			text("peer-crl-file"), text("peer-ca-file").inFile(peer+"ca-file"), toggle(peer+"peer-client-cert-auth"),
			toggle("peer-client-cert-auth").inFile(peer+"client-cert-auth"),
			toggle("peer-auto-tls").inFile(peer+"auto-tls"),
			toggle("peer-skip-client-san-verification").experimental().inFile(peer+"skip-client-san-verification")),
		ignore("the server opens no connections, so it needs no client certificate",
			text("client-cert-file").inFile("client-transport-security.client-cert-file"),
			text("client-key-file").inFile("client-transport-security.client-key-file")),
		ignore("a client's address is never compared with its certificate",
			toggle("client-transport-security.skip-client-san-verification")),
		ignore(noDiscovery,
			text("discovery-fallback"), text("discovery-proxy"), text("discovery-srv-name"),
			duration("discovery-dial-timeout").inFile(discovery+"dial-timeout"),
			duration("discovery-request-timeout").inFile(discovery+"request-timeout"),
			duration("discovery-keepalive-time").inFile(discovery+"keepalive-time"),
			duration("discovery-keepalive-timeout").inFile(discovery+"keepalive-timeout"),
			toggle("discovery-insecure-transport").inFile(discovery+"secure.insecure-transport"),
			toggle("discovery-insecure-skip-tls-verify").inFile(discovery+"secure.insecure-skip-tls-verify"),
			text("discovery-cert").inFile(discovery+"secure.cert"),
			text("discovery-key").inFile(discovery+"secure.key"),
			text("discovery-cacert").inFile(discovery+"secure.cacert"),
			text("discovery-user").inFile(discovery+"auth.username"),
			text("discovery-password").inFile(discovery+"auth.password")),
		ignore("a single member is always the leader",
			number("heartbeat-interval"), toggle("pre-vote"), toggle("initial-election-tick-advance")),
		ignore("the size of the log decides when a snapshot is written", number("snapshot-count")),
		ignore("files are removed as soon as a newer snapshot replaces them",
			number("max-snapshots"), number("max-wals")),
		ignore(noBackend,
			duration("backend-batch-interval"), number("backend-batch-limit"),
			text("backend-bbolt-freelist-type").experimental(),
			number("bootstrap-defrag-threshold-megabytes").experimental(),
			toggle("experimental-txn-mode-write-with-shared-buffer"),
			toggle("experimental-stop-grpc-service-on-defrag")),
		ignore("compaction paces itself, in short steps between requests",
			number("compaction-batch-limit").experimental(), duration("compaction-sleep-interval").experimental()),
		ignore(alwaysChecks, toggle("experimental-initial-corrupt-check")),
		ignore("a port in TIME_WAIT can always be bound",
			toggle("socket-reuse-address").inFile("socket-options.reuse-address")),
		ignore("a port is never shared, because the other server would have other data",
			toggle("socket-reuse-port").inFile("socket-options.reuse-port")),
		ignore("the log goes to standard error",
			text("logger"), text("log-outputs"), text("log-output"),
			toggle("enable-log-rotation"), text("log-rotation-config-json")),
		ignore("--log-level replaced it", toggle("debug"), text("log-package-levels")),
		ignore("slow disk syncs are logged, but not slow requests",
			duration("warning-apply-duration").experimental(),
			duration("warning-unary-request-duration").experimental()),
		ignore("the metrics are always etcd's basic ones", text("metrics")),
		ignore("no traces are exported",
			toggle("enable-distributed-tracing").experimental(), text("distributed-tracing-address").experimental(),
			text("distributed-tracing-service-name").experimental(),
			text("distributed-tracing-instance-id").experimental(),
			number("distributed-tracing-sampling-rate").experimental()),
		ignore("there is no separate v2 store", text("v2-deprecation")),
		ignore("etcd 3.7 ignores it too",
			number("proxy-failure-wait"), number("proxy-refresh-interval"), number("proxy-dial-timeout"),
			number("proxy-write-timeout"), number("proxy-read-timeout"),
			obsolete("cluster-active-size"), obsolete("cluster-remove-delay"), obsolete("cluster-sync-interval"),
			obsolete("force"), obsolete("max-result-buffer"), obsolete("max-retry-attempts"),
			obsolete("peer-heartbeat-interval"), obsolete("peer-election-timeout"), obsolete("retry-interval"),
			obsolete("snapshot"), obsolete("v"), obsolete("vv"),
			obsolete("test.coverprofile"), obsolete("test.outputdir")),
	)
}

// refusedSettings returns the flags that stop the server from starting, unless they are empty, false, or have the
// value that requests nothing.
func refusedSettings() []*setting {
	return slices.Concat(
		refuse("the common name is not checked; use allowed-hostname", text("client-transport-security.allowed-cn")),
		refuse("it is now called --trusted-ca-file",
			text("ca-file").inFile("client-transport-security.ca-file")),
		refuse("the file would not be read; use --config-file", obsolete("config")),
		refuse("castaway serve is always a single member and can't join a cluster",
			text("discovery"), text("discovery-srv"),
			text("discovery-token").inFile("discovery-config.token"),
			text("discovery-endpoints").inFile("discovery-config.client.endpoints")),
		refuse("castaway can't be a proxy", text("proxy").unless("off")),
		refuse("v2 can't be confined to a prefix; see --enable-v2", text("experimental-enable-v2v3")),
		refuse(noCheckpoints,
			toggle("experimental-enable-lease-checkpoint"), toggle("experimental-enable-lease-checkpoint-persist")),
		refuse("memory is not locked; disable swap for the process instead", toggle("memory-mlock").experimental()),
	)
}

// featureGate says how one of etcd's feature gates is treated. None has an effect.
type featureGate struct {
	why string
	// refusedIfOn is set if clients could notice that the feature is missing.
	refusedIfOn bool
}

var featureGates = map[string]featureGate{
	"AllAlpha":                     {why: "it includes LeaseCheckpoint; list the gates one by one", refusedIfOn: true},
	"AllBeta":                      {why: "etcd's beta features only tune its speed"},
	"CompactHashCheck":             {why: noPeers},
	"FastLeaseKeepAlive":           {why: "it only tunes etcd's speed"},
	"InitialCorruptCheck":          {why: alwaysChecks},
	"LeaseCheckpoint":              {why: noCheckpoints, refusedIfOn: true},
	"LeaseCheckpointPersist":       {why: noCheckpoints, refusedIfOn: true},
	"PriorityRequest":              {why: "it only tunes etcd's speed"},
	"SetMemberLocalAddr":           {why: noPeers},
	"StopGRPCServiceOnDefrag":      {why: "defragmenting does not block requests"},
	"TxnModeWriteWithSharedBuffer": {why: noBackend},
}

// checkFeatureGates returns a warning for each gate in value, or an error if one is unknown or refused.
func checkFeatureGates(value string) (warnings []string, err error) {
	for _, item := range splitList(value) {
		name, state, _ := strings.Cut(item, "=")
		name = strings.TrimSpace(name)
		gate, isKnown := featureGates[name]
		isOn, err := strconv.ParseBool(strings.TrimSpace(state))

		switch {
		case !isKnown:
			return nil, fmt.Errorf("%q is not one of etcd's feature gates: %s",
				name, strings.Join(slices.Sorted(maps.Keys(featureGates)), ", "))
		case err != nil:
			return nil, fmt.Errorf("expected %s=true or %s=false, found %q", name, name, item)
		case isOn && gate.refusedIfOn:
			return nil, fmt.Errorf("%s=true is not supported: %s", name, gate.why)
		}
		warnings = append(warnings, fmt.Sprintf("the feature gate %s has no effect: %s", name, gate.why))
	}
	return warnings, nil
}

// checkInitialCluster returns an error if value names several members. One member may appear with several URLs.
func checkInitialCluster(value string) (warnings []string, err error) {
	names := map[string]bool{}
	for _, item := range splitList(value) {
		name, _, _ := strings.Cut(item, "=")
		names[name] = true
	}
	if len(names) > 1 {
		return nil, errors.New("it lists several members, but castaway serve is always a single member")
	}
	return nil, nil
}

// checkAllowedHostnames warns of an empty list, which looks strict but allows all, as in etcd.
func checkAllowedHostnames(value string) (warnings []string, err error) {
	if value == "" {
		warnings = []string{
			"--client-cert-allowed-hostname is empty, which allows all: to allow none, list an unused name",
		}
	}
	return warnings, nil
}

// These functions return a flag of one type whose value is checked, but not used.

func text(name string) *setting     { return newSetting(name, new(string)) }
func toggle(name string) *setting   { return newSetting(name, new(bool)).unless("false") }
func number(name string) *setting   { return newSetting(name, new(int64)) }
func duration(name string) *setting { return newSetting(name, new(time.Duration)) }

// obsolete returns a flag of etcd 0.4 that etcd still parses. Its value is optional.
func obsolete(name string) *setting {
	s := text(name)
	s.isValueOptional = true
	return s
}
