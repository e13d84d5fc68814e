package embed

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/server/authconfig"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Config configures a Server. The zero value keeps its data in memory and opens no port. Comments and error messages
// give etcd's flag for each setting.
type Config struct {
	// Dir is the data directory (--data-dir). Empty means that nothing is kept when the server stops.
	Dir string
	// NoSync responds before a write is synced (--unsafe-no-fsync), so a power failure can lose acknowledged writes.
	NoSync bool
	// Limits bounds the size of requests and of the store. Zero fields mean etcd's defaults.
	Limits server.Limits
	// Compaction says how much history is kept (--auto-compaction-retention). The zero value keeps all of it, until
	// a client compacts it. Unlike server.Open, the server also keeps what etcd would have between two of its
	// compactions, unless space is short. Dir remembers the setting for programs that use server.Open.
	Compaction server.Compaction
	// ElectionTimeout (--election-timeout) only determines two other durations, as in etcd. The minimum TTL of a lease
	// is 1.5 × ElectionTimeout, and a request times out after 5 s + 2 × ElectionTimeout. 0 means 1 s.
	ElectionTimeout time.Duration
	// ProgressInterval is the time between progress notifications to idle watchers that requested them
	// (--watch-progress-notify-interval). 0 means 10 minutes.
	ProgressInterval time.Duration
	// Name is the member's name (--name). Empty means "default".
	Name string

	// ClientURLs are where other processes can reach the server (--listen-client-urls), such as
	// http://127.0.0.1:2379 or unix:///run/store.sock. The schemes https and unixs use TLS. Port 0 selects a free port.
	// Only its owner can connect to a Unix socket.
	ClientURLs []string
	// HTTPURLs moves the HTTP endpoints to separate URLs (--listen-client-http-urls). If it is set, ClientURLs serve
	// only gRPC, the health checks and /version.
	HTTPURLs []string
	// AdvertiseURLs appear in the member list (--advertise-client-urls). The default is ClientURLs, or
	// http://in-process if there are none.
	AdvertiseURLs []string
	// PeerURLs appear in the member list (--initial-advertise-peer-urls), but nothing listens on them. The default is
	// the peer URLs of the last server that used Dir, or else http://localhost:2380.
	PeerURLs []string
	// MetricsURLs serve only /metrics, /version and the health checks (--listen-metrics-urls).
	MetricsURLs []string
	// TLS applies to all https and unixs URLs.
	TLS TLS
	// Auth configures tokens and the hashing of passwords. Clients enable authentication through the API, as in etcd.
	Auth Auth

	// Origins lists the origins of the web pages that may use the HTTP endpoints (--cors), such as
	// http://localhost:5173. * means all. Unlike in etcd, empty means none.
	Origins []string
	// Hosts lists the host names that HTTP requests without TLS may be addressed to (--host-whitelist), as a defense
	// against DNS rebinding. * means all. IP addresses, localhost and the hosts of AdvertiseURLs are always allowed.
	// If Hosts is empty, only requests that may be from a web page are checked: those with an Origin header, and GETs,
	// except when a monitoring program asks for a health check, /version or /metrics.
	Hosts []string
	// NoGateway disables the JSON gateway under /v3/ (--enable-grpc-gateway=false).
	NoGateway bool
	// V2 serves etcd's v2 API under /v2/ (--enable-v2). It lowers the minimum TTL of leases to one second.
	V2 bool
	// Profile serves profiles of the whole process under /debug/pprof/ (--enable-pprof).
	Profile bool

	// MaxConnections limits the connections of all URLs together. 0 derives it from the limit on open files.
	MaxConnections int
	// MaxConcurrentStreams limits the streams of one connection (--max-concurrent-streams). 0 selects the default.
	MaxConcurrentStreams uint32
	// KeepAliveMinTime is the shortest interval at which a client may ping. The server pings a connection that has
	// been idle for KeepAliveInterval, and closes it after KeepAliveTimeout without a response (--grpc-keepalive-*).
	// 0 selects etcd's defaults.
	KeepAliveMinTime, KeepAliveInterval, KeepAliveTimeout time.Duration

	// Record names a file to which the server writes all requests and responses. The command "castaway check" tests
	// that history for linearizability. Empty means no recording. See [server.NewRecorder].
	Record string
	// Log receives compactions, backups, and problems such as a slow disk or a failed login. nil means slog.Default.
	Log *slog.Logger
}

// Auth configures how a Server authenticates its clients. The zero value selects etcd's defaults.
type Auth struct {
	// Token is the kind of token (--auth-token): "simple", which is the default, or "jwt" with options, such as
	// "jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=10m".
	Token string
	// TTL is how long a simple token may stay unused (--auth-token-ttl). 0 means 5 minutes.
	TTL time.Duration
	// BcryptCost is the cost of hashing a new password (--bcrypt-cost), from 4 to 31. 0 means 10.
	BcryptCost int
}

// Validate returns an error if a setting is invalid, or if a security setting would have no effect, such as
// TLS.ClientCertAuth without TLS.CAFile. Validate reads no files. [Start] calls it, so most programs don't have to.
func (c *Config) Validate() error {
	clients, errClients := parseEndpoints("--listen-client-urls", c.ClientURLs)
	web, errWeb := parseEndpoints("--listen-client-http-urls", c.HTTPURLs)
	metrics, errMetrics := parseEndpoints("--listen-metrics-urls", c.MetricsURLs)
	_, errAdvertise := parseEndpoints("--advertise-client-urls", c.AdvertiseURLs)
	_, errPeers := parseEndpoints("--initial-advertise-peer-urls", c.PeerURLs)
	if err := cmp.Or(errClients, errWeb, errMetrics, errAdvertise, errPeers); err != nil {
		return err
	}

	for _, setting := range []struct {
		name  string
		value int64
	}{
		{"--max-request-bytes", int64(c.Limits.RequestBytes)},
		{"--max-txn-ops", int64(c.Limits.TxnOps)},
		{"--max-connections", int64(c.MaxConnections)},
		{"--auto-compaction-retention", min(int64(c.Compaction.Age), c.Compaction.Revisions)},
		{"--election-timeout", int64(c.ElectionTimeout)},
		{"--watch-progress-notify-interval", int64(c.ProgressInterval)},
		{"--grpc-keepalive-min-time", int64(c.KeepAliveMinTime)},
		{"--grpc-keepalive-interval", int64(c.KeepAliveInterval)},
		{"--grpc-keepalive-timeout", int64(c.KeepAliveTimeout)},
	} {
		if setting.value < 0 {
			return fmt.Errorf("%s must not be negative", setting.name)
		}
	}

	if age := c.Compaction.Age; age > 0 && age < time.Millisecond {
		return errors.New("--auto-compaction-retention must be at least 1ms")
	}
	if len(clients) == 0 { // the HTTP URLs serve all data too, so they are the ones to protect
		clients, web = web, nil
	}
	return cmp.Or(authconfig.Config(c.Auth).Validate(), c.TLS.validate(clients, append(web, metrics...)))
}

// requestTimeout returns how long a request may wait for the node, by etcd's formula.
func (c *Config) requestTimeout() time.Duration {
	return 5*time.Second + 2*cmp.Or(c.ElectionTimeout, time.Second)
}

// nodeConfig returns the settings of the node. onSync is called with the duration of each disk sync.
func (c *Config) nodeConfig(onSync func(seconds float64)) standalone.Config {
	node := standalone.Config{
		Dir: c.Dir, NoSync: c.NoSync || c.Dir == "", Ballast: true, Limits: standalone.Limits(c.Limits), OnSync: onSync,
		ElectionTimeout: c.ElectionTimeout, RequestTimeout: c.requestTimeout(), Log: c.Log,
		Compaction: standalone.Compaction(c.Compaction), EtcdSchedule: true,
	}
	if c.V2 {
		node.ElectionTimeout = time.Second / 2 // lowers the minimum lease TTL to one second, which v2 TTLs need
	}
	return node
}

// apiConfig returns the settings of the gRPC and HTTP services.
func (c *Config) apiConfig() api.Config {
	return api.Config{
		Name:                 c.Name,
		ClientURLs:           c.AdvertiseURLs,
		PeerURLs:             c.PeerURLs,
		Quota:                cmp.Or(c.Limits.Quota, machine.DefaultQuota),
		RequestBytes:         c.Limits.RequestBytes,
		TxnOps:               c.Limits.TxnOps,
		ProgressInterval:     c.ProgressInterval,
		Origins:              c.Origins,
		Hosts:                c.Hosts,
		NoGateway:            c.NoGateway,
		Profile:              c.Profile,
		MaxConnections:       c.MaxConnections,
		MaxConcurrentStreams: c.MaxConcurrentStreams,
		KeepAliveMinTime:     c.KeepAliveMinTime,
		KeepAliveInterval:    c.KeepAliveInterval,
		KeepAliveTimeout:     c.KeepAliveTimeout,
		Log:                  c.Log,
	}
}
