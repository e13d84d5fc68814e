package serve

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v2"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server"
)

// serveOptions are the flags of `castaway serve`.
type serveOptions struct {
	version, memory, noSync, profile, v2   bool
	name, dataDir, configFile              string
	listenClient, advertiseClient, metrics []string
	cors                                   []string
	initialCluster                         string
	quota                                  int64
	requestBytes, txnOps                   int
	compactionMode, compactionRetention    string
	progressInterval                       time.Duration
	record                                 string
	logLevel, logFormat                    string
	tlsFlags

	// The following fields are parsed from the flags by serveOptions.resolve.
	clientURLs, metricsURLs []*url.URL
	compaction              server.Compaction
}

// addTo registers the flags of castaway serve in f, bound to the fields of o.
func (o *serveOptions) addTo(f *pflag.FlagSet) {
	f.BoolVar(&o.version, "version", false, "print the version of etcd whose API is served, and exit")
	f.BoolVar(&o.memory, "memory", false, "keep data only in memory, and lose it when the server stops")
	f.StringVar(&o.name, "name", "default", "`name` of the member")
	f.StringVar(&o.dataDir, "data-dir", "", "data `directory` (default NAME.castaway)")
	f.StringVar(&o.configFile, "config-file", "", "YAML `file` with the other flags")
	f.StringSliceVar(&o.listenClient, "listen-client-urls", []string{"http://127.0.0.1:2379"},
		"`URLs` to serve clients at: http, https, unix or unixs")
	f.StringSliceVar(&o.advertiseClient, "advertise-client-urls", nil,
		"`URLs` to advertise to clients (default --listen-client-urls)")
	f.StringSliceVar(&o.metrics, "listen-metrics-urls", nil, "more `URLs` to serve /metrics and the health checks at")
	f.StringSliceVar(&o.cors, "cors", []string{"*"},
		"`origins` whose pages may use the server in a browser; * means all")
	f.StringVar(&o.initialCluster, "initial-cluster", "", "initial `members`; only one is supported")
	f.Int64Var(&o.quota, "quota-backend-bytes", 0,
		"maximum size of the store in `bytes`; 0 means 2 GiB, less than 0 no limit")
	f.IntVar(&o.requestBytes, "max-request-bytes", kv.MaxRequestBytes, "maximum request size in `bytes`")
	f.IntVar(&o.txnOps, "max-txn-ops", kv.MaxTxnOps, "maximum `number` of operations in a transaction")
	f.StringVar(&o.compactionMode, "auto-compaction-mode", "periodic", "compaction `mode`: periodic or revision")
	f.StringVar(&o.compactionRetention, "auto-compaction-retention", "0",
		"`amount` of history to keep: 1h, 30m, or a number of hours or revisions; 0 means all")
	f.DurationVar(&o.progressInterval, "watch-progress-notify-interval", 10*time.Minute,
		"`interval` between progress notifications to idle watchers")
	f.StringVar(&o.record, "record", "", "write all requests and responses to this `file`, which castaway check reads")
	f.StringVar(&o.logLevel, "log-level", "info", "log `level`: debug, info, warn or error")
	f.StringVar(&o.logFormat, "log-format", "json", "log `format`: json or console")
	f.BoolVar(&o.noSync, "unsafe-no-fsync", false, "don't wait for the disk: a power failure loses acknowledged writes")
	f.BoolVar(&o.profile, "enable-pprof", false, "serve profiles at /debug/pprof/")
	f.BoolVar(&o.v2, "enable-v2", false, "serve etcd's old v2 API too, on the same keys")
	o.tlsFlags.addTo(f)
	addIgnoredFlags(f)
}

// resolve applies the environment and the configuration file, and validates the result. As in etcd, a flag
// overrides the environment, and the file overrides both.
func (o *serveOptions) resolve(f *pflag.FlagSet) (err error) {
	if err := setFromEnvironment(f); err != nil {
		return err
	}
	if o.configFile != "" {
		if err := setFromFile(f, o.configFile); err != nil {
			return err
		}
	}
	if strings.Count(o.initialCluster, "=") > 1 {
		return errors.New("--initial-cluster names several members: castaway serves a cluster of one")
	}
	if o.clientURLs, err = parseURLs("listen-client-urls", o.listenClient); err != nil {
		return err
	}
	if o.metricsURLs, err = parseURLs("listen-metrics-urls", o.metrics); err != nil {
		return err
	}
	if _, err = parseURLs("advertise-client-urls", o.advertiseClient); err != nil {
		return err
	}
	if o.dataDir == "" {
		o.dataDir = o.name + ".castaway"
	}
	if o.quota == 0 {
		o.quota = machine.DefaultQuota
	}
	if o.requestBytes < 1 || o.txnOps < 1 {
		return errors.New("--max-request-bytes and --max-txn-ops must be at least 1")
	}
	if o.progressInterval <= 0 {
		return errors.New("--watch-progress-notify-interval must be more than 0")
	}
	o.compaction, err = server.ParseCompaction(o.compactionMode, o.compactionRetention)
	return err
}

// setFromEnvironment sets flags that are absent from the command line, such as --data-dir from ETCD_DATA_DIR.
func setFromEnvironment(f *pflag.FlagSet) (err error) {
	f.VisitAll(func(flag *pflag.Flag) {
		name := "ETCD_" + strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
		value := os.Getenv(name)
		if flag.Changed || value == "" || err != nil {
			return
		}
		if setErr := f.Set(flag.Name, value); setErr != nil {
			err = fmt.Errorf("%s=%s: %w", name, value, setErr)
		}
	})
	return err
}

// setFromFile sets the flags in f from configPath, an etcd-style YAML file whose keys are flag names.
func setFromFile(f *pflag.FlagSet, configPath string) error {
	data, err := os.ReadFile(configPath)
	if err != nil {
		return err
	}
	var values map[string]any
	if err := yaml.Unmarshal(data, &values); err != nil {
		return fmt.Errorf("%s: %w", configPath, err)
	}
	for key, value := range values {
		flag := f.Lookup(key)
		if flag == nil {
			return fmt.Errorf("%s: castaway has no setting %q", configPath, key)
		}
		if n, isInt := value.(int); isInt && flag.Value.Type() == "duration" {
			value = time.Duration(n) // in etcd's configuration files, integer durations are nanoseconds
		}
		if err := f.Set(key, fmt.Sprint(value)); err != nil {
			return fmt.Errorf("%s: %s: %w", configPath, key, err)
		}
	}
	return nil
}

// parseURLs parses rawURLs, whose scheme must be http, https, unix or unixs. flagName is used in error messages.
func parseURLs(flagName string, rawURLs []string) (urls []*url.URL, err error) {
	for _, text := range rawURLs {
		u, err := url.Parse(text)
		if err != nil || !slices.Contains([]string{"http", "https", "unix", "unixs"}, u.Scheme) || u.Host+u.Path == "" {
			return nil, fmt.Errorf("--%s: %q is not a URL such as http://127.0.0.1:2379 or unix://castaway.sock",
				flagName, text)
		}
		urls = append(urls, u)
	}
	return urls, nil
}

// newLogger returns a logger that writes text to w if format is "console", and otherwise JSON. An unknown level means
// info.
func newLogger(w io.Writer, level, format string) *slog.Logger {
	var minLevel slog.Level
	if err := minLevel.UnmarshalText([]byte(level)); err != nil {
		minLevel = slog.LevelInfo
	}
	options := &slog.HandlerOptions{Level: minLevel}
	if format == "console" {
		return slog.New(slog.NewTextHandler(w, options))
	}
	return slog.New(slog.NewJSONHandler(w, options))
}
