package serve

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/tlsutil"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/authn"
	"github.com/castaway-kv/castaway/server/embed"
)

// serveOptions holds the implemented flags of castaway serve.
type serveOptions struct {
	version, listFlags   bool
	configFile           string
	clusterState, walDir string
	logLevel, logFormat  string

	// config receives most flags directly.
	config embed.Config

	// finishConfig converts the following flags to fields of config.
	memory, gateway                     bool
	compactionMode, compactionRetention string
	electionMillis, validityYears       int
	tokenSeconds                        uint32
	tlsMinVersion, tlsMaxVersion        string
	cipherSuites                        []string
}

const (
	// maxElectionMillis and minProgressInterval are etcd's limits.
	maxElectionMillis   = 50_000
	minProgressInterval = 100 * time.Millisecond
	// maxValidityYears keeps the validity of a self-signed certificate within the range of a time.Duration.
	maxValidityYears = 200
)

// newServeOptions returns the defaults. They are etcd's, except that the default URL names one address, and that
// --cors and --host-whitelist are empty.
func newServeOptions() *serveOptions {
	return &serveOptions{
		logLevel: "info", logFormat: "json", gateway: true, compactionMode: "periodic",
		electionMillis: 1000, validityYears: 1, tokenSeconds: uint32(authn.DefaultTTL.Seconds()),
		config: embed.Config{
			Name: "default", ClientURLs: []string{"http://127.0.0.1:2379"},
			Limits:           server.Limits{TxnOps: kv.MaxTxnOps, RequestBytes: kv.MaxRequestBytes},
			Auth:             embed.Auth{Token: "simple", BcryptCost: authn.DefaultBcryptCost},
			ProgressInterval: 10 * time.Minute,
			KeepAliveMinTime: 5 * time.Second, KeepAliveInterval: 2 * time.Hour, KeepAliveTimeout: 20 * time.Second,
		},
	}
}

// finishConfig completes o.config from the other fields, and validates it.
func (o *serveOptions) finishConfig() (err error) {
	c := &o.config
	c.Dir = cmp.Or(c.Dir, cmp.Or(c.Name, "default")+".castaway")
	if o.memory {
		c.Dir = ""
	}

	switch {
	case len(c.ClientURLs) == 0:
		return errors.New("--listen-client-urls is empty, so no client could connect")
	case c.Limits.RequestBytes < 1 || c.Limits.TxnOps < 1:
		return errors.New("--max-request-bytes and --max-txn-ops must be at least 1")
	case o.electionMillis < 1 || o.electionMillis > maxElectionMillis:
		return fmt.Errorf("--election-timeout must be from 1 to %d milliseconds", maxElectionMillis)
	// A validity of 0 selects the default.
	case o.validityYears < 0 || o.validityYears > maxValidityYears:
		return fmt.Errorf("--self-signed-cert-validity must be from 1 to %d years", maxValidityYears)
	// A new member with this state is meant to join a cluster. Deployment tools keep it after the first start.
	case o.clusterState == "existing" && !hasData(c.Dir):
		return errors.New("--initial-cluster-state is existing, but there is no data yet: " +
			"castaway serve is always a single member and can't join a cluster")
	case o.clusterState != "" && o.clusterState != "new" && o.clusterState != "existing":
		return fmt.Errorf("--initial-cluster-state: expected new or existing, found %q", o.clusterState)
	}

	if c.ProgressInterval > 0 {
		c.ProgressInterval = max(c.ProgressInterval, minProgressInterval)
	}

	c.NoGateway = !o.gateway
	c.Auth.TTL = time.Duration(o.tokenSeconds) * time.Second
	c.ElectionTimeout = time.Duration(o.electionMillis) * time.Millisecond
	c.TLS.AutoValidity = time.Duration(o.validityYears) * 365 * 24 * time.Hour

	if c.TLS.MinVersion, err = tlsutil.GetTLSVersion(o.tlsMinVersion); err != nil {
		return fmt.Errorf("--tls-min-version: %w", err)
	}
	if c.TLS.MaxVersion, err = tlsutil.GetTLSVersion(o.tlsMaxVersion); err != nil {
		return fmt.Errorf("--tls-max-version: %w", err)
	}
	if c.TLS.CipherSuites, err = tlsutil.GetCipherSuites(o.cipherSuites); err != nil {
		return fmt.Errorf("--cipher-suites: %w: use the names from Go's crypto/tls package", err)
	}

	if c.Compaction, err = parseCompaction(o.compactionMode, o.compactionRetention); err != nil {
		return err
	}
	return c.Validate()
}

// logLevels maps etcd's log levels to ours. Errors are never hidden, because one may say that data is exposed.
var logLevels = map[string]slog.Level{
	"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError,
	"dpanic": slog.LevelError, "panic": slog.LevelError, "fatal": slog.LevelError,
}

// newLogger returns the logger that --log-level and --log-format describe. It writes to w.
func (o *serveOptions) newLogger(w io.Writer) (*slog.Logger, error) {
	level, isKnown := logLevels[strings.ToLower(cmp.Or(o.logLevel, "info"))]
	if !isKnown {
		return nil, fmt.Errorf("--log-level: expected debug, info, warn, or error, found %q", o.logLevel)
	}

	options := &slog.HandlerOptions{Level: level}
	switch o.logFormat {
	case "json", "":
		return slog.New(slog.NewJSONHandler(w, options)), nil
	case "console":
		return slog.New(slog.NewTextHandler(w, options)), nil
	}
	return nil, fmt.Errorf("--log-format: expected json or console, found %q", o.logFormat)
}

// parseCompaction reads the values of etcd's flags --auto-compaction-mode and --auto-compaction-retention. Without
// a retention, the result is zero, which leaves the choice to the store.
func parseCompaction(mode, retention string) (c server.Compaction, err error) {
	number, notNumber := strconv.ParseInt(cmp.Or(retention, "0"), 10, 64)
	switch mode {
	case "revision":
		c.Revisions = number
		err = notNumber
	case "periodic":
		// As in etcd, a number without a unit means hours.
		c.Age = time.Duration(number) * time.Hour
		if notNumber != nil {
			c.Age, err = time.ParseDuration(retention)
		}
	default:
		return c, fmt.Errorf("--auto-compaction-mode: %q is neither periodic nor revision", mode)
	}
	if err != nil || c.Age < 0 || c.Revisions < 0 {
		return c, fmt.Errorf("--auto-compaction-retention: %q is not an amount of history for the mode %s",
			retention, mode)
	}
	c.KeepAll = retention != "" && c == server.Compaction{}
	return c, nil
}
