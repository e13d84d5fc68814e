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
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Config configures a Server. With the zero value, the server keeps its data in memory and doesn't open any ports. The
// comments below name the etcd flag for each setting, because error messages refer to settings by their flags.
type Config struct {
	// Dir is the data directory (--data-dir). If it is empty, the data is lost when the server stops.
	Dir string
	// NoSync acknowledges writes before they are synced (--unsafe-no-fsync), so a power failure can lose them.
	NoSync bool
	// Limits restricts the size of requests and of the store. Fields that are zero use etcd's defaults.
	Limits server.Limits
	// Compaction controls how much history is kept (--auto-compaction-retention). By default, an existing store keeps
	// its setting, and a new one keeps all history until a client compacts it. Unlike server.Open, the server also
	// keeps the extra history that etcd would accumulate between compactions, unless space is short.
	Compaction server.Compaction
	// ElectionTimeout (--election-timeout) is only used to derive two other durations, as in etcd: the minimum lease
	// TTL (1.5 × ElectionTimeout) and the request timeout (5 s + 2 × ElectionTimeout). The default is 1 s.
	ElectionTimeout time.Duration
	// ProgressInterval is how often idle watchers receive progress notifications, if they have requested them
	// (--watch-progress-notify-interval). The default is 10 minutes.
	ProgressInterval time.Duration
	// Name is the member's name (--name). If it is empty, the name is "default".
	Name string

	// ClientURLs are the addresses at which other processes can reach the server (--listen-client-urls), such as
	// http://127.0.0.1:2379 or unix:///run/store.sock. The https and unixs schemes use TLS, and port 0 selects a free
	// port. A Unix socket only accepts connections from the user who owns it.
	ClientURLs []string
	// HTTPURLs moves the HTTP endpoints to separate URLs (--listen-client-http-urls). If it is set, ClientURLs serve
	// only gRPC, the health checks, and /version.
	HTTPURLs []string
	// AdvertiseURLs appear in the member list (--advertise-client-urls). The default is ClientURLs, or
	// http://in-process if there are none.
	AdvertiseURLs []string
	// PeerURLs appear in the member list (--initial-advertise-peer-urls), but nothing listens on them. They default to
	// the peer URLs of the last server that used Dir, or to http://localhost:2380.
	PeerURLs []string
	// MetricsURLs serve only /metrics, /version, and the health checks (--listen-metrics-urls).
	MetricsURLs []string
	// TLS applies to all https and unixs URLs.
	TLS TLS
	// Auth configures tokens and password hashing. As in etcd, authentication itself is enabled through the API.
	Auth Auth

	// Origins lists the web origins that are allowed to use the HTTP endpoints (--cors), such as http://localhost:5173,
	// or * to allow any. Unlike in etcd, an empty list allows none.
	Origins []string
	// Hosts defends against DNS rebinding by listing the host names that non-TLS HTTP requests can use
	// (--host-whitelist), or * to allow any. IP addresses, localhost, and the hosts in AdvertiseURLs are always
	// allowed.
	//
	// If Hosts is empty, the server only checks requests that might come from a web page: those with an Origin header,
	// and GETs other than a monitoring program's requests for a health check, /version, or /metrics.
	Hosts []string
	// NoGateway disables the JSON gateway under /v3/ (--enable-grpc-gateway=false).
	NoGateway bool
	// V2 serves etcd's v2 API under /v2/ (--enable-v2). It also lowers the minimum lease TTL to one second.
	V2 bool
	// Profile serves profiles of the whole process under /debug/pprof/ (--enable-pprof).
	Profile bool

	// MaxConnections limits the total number of connections across all URLs. By default, it is derived from the open
	// file limit.
	MaxConnections int
	// MaxConcurrentStreams limits the streams per connection (--max-concurrent-streams). 0 selects the default.
	MaxConcurrentStreams uint32
	// KeepAliveMinTime is the minimum time that a client must wait between pings. The server itself pings a connection
	// that has been idle for KeepAliveInterval and closes it if there's no response within KeepAliveTimeout
	// (--grpc-keepalive-*). 0 selects etcd's defaults.
	KeepAliveMinTime, KeepAliveInterval, KeepAliveTimeout time.Duration

	// Record, if not empty, names a file in which the server records all requests and responses except watches
	// (--record). You can check the recorded history for linearizability with "castaway check".
	Record string
	// Log receives messages about compactions, backups, and problems such as a slow disk or a failed login. If it is
	// nil, the server uses slog.Default.
	Log *slog.Logger
}

// Auth configures how a Server authenticates its clients. The zero value selects etcd's defaults.
type Auth struct {
	// Token is the kind of token (--auth-token): "simple", which is the default, or "jwt" with options, such as
	// "jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=10m".
	Token string
	// TTL is how long a simple token can go unused before it expires (--auth-token-ttl). The default is 5 minutes.
	TTL time.Duration
	// BcryptCost is the cost of hashing a new password (--bcrypt-cost), from 4 to 31. The default is 10.
	BcryptCost int
}

// Validate returns an error if a setting is invalid or if a security setting would have no effect, such as
// TLS.ClientCertAuth without TLS.CAFile. It doesn't read any files. Since [Start] calls it, most programs don't need
// to.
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
		Dir: c.Dir, NoSync: c.NoSync || c.Dir == "", Ballast: true, Limits: core.Limits(c.Limits), OnSync: onSync,
		ElectionTimeout: c.ElectionTimeout, RequestTimeout: c.requestTimeout(), Log: c.Log,
		Compaction: core.Compaction(c.Compaction), EtcdSchedule: true,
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
