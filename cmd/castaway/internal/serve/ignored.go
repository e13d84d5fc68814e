package serve

import (
	"fmt"
	"log/slog"
	"slices"

	"github.com/spf13/pflag"
)

// ignoredFlags lists the flags of etcd that are accepted but have no effect, grouped by reason. Client security
// flags are deliberately missing: setting an unsupported one must be an error.
var ignoredFlags = []struct {
	why             string
	values, toggles []string
}{
	{
		why: "a single member has no peers",
		values: []string{
			"initial-advertise-peer-urls", "listen-peer-urls", "initial-cluster-state", "initial-cluster-token",
			"max-learners", "peer-cert-file", "peer-key-file", "peer-client-cert-file", "peer-client-key-file",
			"peer-trusted-ca-file",
			"peer-cert-allowed-cn", "peer-cert-allowed-hostname", "peer-crl-file", "raft-read-timeout",
			"raft-write-timeout", "snapshot-catchup-entries", "corrupt-check-time", "compact-hash-check-time",
			"downgrade-check-time",
		},
		toggles: []string{
			"strict-reconfig-check", "peer-client-cert-auth", "peer-auto-tls",
			"peer-skip-client-san-verification",
		},
	},
	{
		why:     "a single member always leads",
		values:  []string{"heartbeat-interval", "election-timeout"},
		toggles: []string{"pre-vote", "initial-election-tick-advance"},
	},
	{
		why:    "the size of the log decides when a snapshot is written",
		values: []string{"snapshot-count"},
	},
	{
		why:    "files are removed as soon as a newer snapshot replaces them",
		values: []string{"max-snapshots", "max-wals"},
	},
	{
		why: "the store is in memory",
		values: []string{
			"backend-batch-interval", "backend-batch-limit", "backend-bbolt-freelist-type",
			"bootstrap-defrag-threshold-megabytes",
		},
	},
	{
		why:    "a compaction is a single step",
		values: []string{"compaction-batch-limit", "compaction-sleep-interval"},
	},
	{
		why:    "the log goes to standard error",
		values: []string{"logger", "log-outputs"},
	},
	{
		why:    "the metrics are always etcd's basic ones",
		values: []string{"metrics"},
	},
	{
		why:     "the gateway is always served",
		toggles: []string{"enable-grpc-gateway"},
	},
}

// addIgnoredFlags registers, as hidden flags in f, the etcd flags that are accepted but have no effect.
func addIgnoredFlags(f *pflag.FlagSet) {
	for _, group := range ignoredFlags {
		for _, name := range group.values {
			f.String(name, "", "no effect: "+group.why)
			_ = f.MarkHidden(name) // the flag was just defined
		}
		for _, name := range group.toggles {
			f.Bool(name, false, "no effect: "+group.why)
			_ = f.MarkHidden(name) // the flag was just defined
		}
	}
}

// warnAboutIgnoredFlags logs a warning for each flag that was set and has no effect.
func warnAboutIgnoredFlags(f *pflag.FlagSet, log *slog.Logger) {
	for _, group := range ignoredFlags {
		for _, name := range slices.Concat(group.values, group.toggles) {
			if f.Changed(name) {
				log.Warn(fmt.Sprintf("--%s has no effect: %s", name, group.why))
			}
		}
	}
}
