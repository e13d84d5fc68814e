package serve

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/server/embed"
)

// Commands returns the subcommands that this package implements.
func Commands() []*cobra.Command {
	return []*cobra.Command{newServeCommand(), newVerifyCommand(), newRepairCommand(), newRestoreCommand()}
}

func newServeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Serve etcd's API from a single durable node",
		Long: `Run a key-value server in place of a single etcd member. etcdctl, clientv3, and
other etcd clients can connect to it. The server keeps its data in --data-dir
and doesn't replicate it.

The flags have the same names as etcd's. You can also set them in a
--config-file or with etcd's environment variables, such as ETCD_DATA_DIR for
--data-dir. If you pass an etcd flag that isn't listed below, the server ignores
it with a warning when that's safe and refuses to start otherwise. Use
--list-flags to see how each flag is treated.

Guide: docs/serve/serve.md`,
		Example: `  # Serve at 127.0.0.1:2379, keeping the data in ./data.
  castaway serve --data-dir data

  # Start a temporary server on another port.
  castaway serve --memory --listen-client-urls http://127.0.0.1:12379`,
		Annotations: cli.FlagGroups(`Common flags: data-dir memory listen-client-urls auto-compaction-retention
name config-file list-flags version help

Storage: quota-backend-bytes auto-compaction-mode unsafe-no-fsync wal-dir

Network: advertise-client-urls listen-client-http-urls listen-metrics-urls cors host-whitelist enable-grpc-gateway
enable-v2

TLS: cert-file key-file auto-tls trusted-ca-file client-cert-auth client-crl-file client-cert-allowed-hostname
self-signed-cert-validity tls-min-version tls-max-version cipher-suites

Logins: auth-token auth-token-ttl bcrypt-cost

Limits: max-request-bytes max-txn-ops max-connections max-concurrent-streams

Timing: election-timeout grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout
watch-progress-notify-interval

Diagnostics: log-level log-format record enable-pprof

For existing etcd configurations: initial-cluster initial-cluster-state initial-advertise-peer-urls feature-gates`),
		DisableFlagParsing: true, // see parseCommandLine
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := runServe(cmd, args); err != nil {
				return fmt.Errorf("castaway serve: %w", err)
			}
			return nil
		},
	}
	addToHelp(cmd.Flags(), newServeOptions().table())
	return cmd
}

func runServe(cmd *cobra.Command, args []string) error {
	o := newServeOptions()
	table := o.table()
	flags, err := parseCommandLine(table, args)
	if errors.Is(err, flag.ErrHelp) {
		return cmd.Help()
	} else if err != nil {
		return err
	}

	// Apply --version and --list-flags first, so that they work even if other settings are invalid.
	for _, a := range flags {
		if a.setting.isAction {
			_ = a.setting.value.Set(a.value) // resolve reports an invalid value
		}
	}
	switch {
	case o.version:
		_, err := fmt.Fprintf(cmd.OutOrStdout(), "etcd Version: %s\nGit SHA: castaway\nGo Version: %s\n"+
			"Go OS/Arch: %s/%s\n", api.Version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
		return err
	case o.listFlags:
		return printTable(cmd.OutOrStdout(), table)
	}

	warnings, err := o.resolve(table, flags, os.Environ())
	if err != nil {
		return err
	}
	if o.config.Log, err = o.newLogger(cmd.ErrOrStderr()); err != nil {
		return err
	}
	for _, warning := range warnings {
		o.config.Log.Warn(warning)
	}

	cli.SetGracefulShutdown(true)
	return cli.Failure(serve(cmd.Context(), o.config))
}

// serve runs a server until ctx is canceled or the server fails.
func serve(ctx context.Context, config embed.Config) error {
	tightenGC()
	s, err := embed.Start(config)
	if err != nil {
		return err
	}

	var pacer sync.WaitGroup
	defer pacer.Wait()
	pacing, stopPacing := context.WithCancel(ctx)
	defer stopPacing()
	pacer.Go(func() { paceGC(pacing) })

	config.Log.Info("ready to serve client requests", "listen-client-urls", strings.Join(s.ClientURLs(), ","),
		"listen-client-http-urls", strings.Join(s.HTTPURLs(), ","),
		"listen-metrics-urls", strings.Join(s.MetricsURLs(), ","), "data-dir", config.Dir)
	_, _ = daemon.SdNotify(false, daemon.SdNotifyReady) // a no-op without systemd
	select {
	case <-ctx.Done():
		config.Log.Info("stopping")
	case <-s.Done():
	}

	// Wait for Close as long as it takes, unless the disk has stalled.
	closed := make(chan error, 1)
	go func() { closed <- s.Close() }()
	for {
		select {
		case err := <-closed:
			return err
		case <-time.After(10 * time.Second):
			if s.Node().Status().DiskStalled {
				return errors.New("the disk is not responding, so the server is stopping without waiting for it")
			}
		}
	}
}
