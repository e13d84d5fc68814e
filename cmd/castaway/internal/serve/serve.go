package serve

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/server/apiv2"
)

// Commands returns the subcommands that this package implements.
func Commands() []*cobra.Command {
	return []*cobra.Command{newServeCommand(), newVerifyCommand(), newRepairCommand(), newRestoreCommand()}
}

func newServeCommand() *cobra.Command {
	var o serveOptions
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Serve etcd's API from a single durable node",
		Long: `Serve etcd's API to etcdctl, clientv3 and other etcd clients. The server is a
cluster of one member, which keeps its data in --data-dir.

The flags are the same as etcd's. Each can also be set by etcd's environment
variable (ETCD_DATA_DIR for --data-dir), or in a --config-file.

Exit status: 0 after SIGINT or SIGTERM, 1 if it can't serve, 2 for invalid input.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.version {
				_, err := fmt.Fprintf(cmd.OutOrStdout(), "etcd Version: %s\nGit SHA: castaway\nGo Version: %s\n"+
					"Go OS/Arch: %s/%s\n",
					api.Version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
				return err
			}
			if err := o.resolve(cmd.Flags()); err != nil {
				return fmt.Errorf("castaway serve: %w", err)
			}
			cli.SetGracefulShutdown(true)
			log := newLogger(cmd.ErrOrStderr(), o.logLevel, o.logFormat)
			warnAboutIgnoredFlags(cmd.Flags(), log)
			if err := o.serve(cmd.Context(), log); err != nil {
				return cli.Failure(fmt.Errorf("castaway serve: %w", err))
			}
			return nil
		},
	}
	o.addTo(cmd.Flags())
	return cmd
}

// serve opens the data directory and serves etcd's API until ctx is canceled, or the node or a listener fails.
func (o *serveOptions) serve(ctx context.Context, log *slog.Logger) error {
	if err := o.rejectEtcdDir(); err != nil {
		return err
	}
	tlsConfig, err := o.tlsConfig()
	if err != nil {
		return err
	}
	listeners, err := listenAll(ctx, o.clientURLs)
	if err != nil {
		return err
	}
	metricsListeners, err := listenAll(ctx, o.metricsURLs)
	if err != nil {
		return err
	}
	syncs := api.NewSyncHistogram()
	config := o.nodeConfig(syncs.Observe)
	relaxGC()
	node, err := server.Open(config)
	if err != nil {
		return err
	}
	backend, endRecord, err := o.withRecorder(node, log)
	if err != nil {
		return errors.Join(err, node.Close())
	}
	defer endRecord()
	urls := o.advertiseClient
	if urls == nil {
		urls = boundURLs(listeners)
	}
	v2, runV2 := o.newV2(backend, urls, log)
	s, err := api.New(backend, api.Config{
		Name:             o.name,
		ClientURLs:       urls,
		Quota:            o.quota,
		RequestBytes:     o.requestBytes,
		ProgressInterval: o.progressInterval,
		Metrics:          []prometheus.Collector{syncs},
		Origins:          o.cors,
		Profile:          o.profile,
		V2:               v2,
	})
	if err != nil {
		return errors.Join(err, node.Close())
	}
	var serving sync.WaitGroup
	failed := make(chan error, len(listeners)+len(metricsListeners))
	for _, l := range listeners {
		serving.Go(func() { failed <- s.Serve(l.Listener, l.tlsConfig(tlsConfig)) })
	}
	for _, l := range metricsListeners {
		serving.Go(func() { failed <- s.ServeStatus(l.Listener, l.tlsConfig(tlsConfig)) })
	}
	background, stopBackground := context.WithCancel(ctx)
	defer stopBackground()
	serving.Go(func() { o.compaction.Run(background, backend, log) })
	serving.Go(func() { paceGC(background) })
	serving.Go(func() { runV2(background) })

	log.Info("ready to serve client requests",
		"listen-client-urls", strings.Join(boundURLs(listeners), ","), "data-dir", config.Dir)
	_, _ = daemon.SdNotify(false, daemon.SdNotifyReady) // a no-op without systemd
	select {
	case <-ctx.Done():
		log.Info("stopping")
		err = nil
	case <-node.Stopped(): // the node failed; node.Close below returns the cause
	case err = <-failed:
	}
	stopBackground()
	err = errors.Join(err, s.Stop())
	for _, l := range listeners {
		_ = l.Close() // Serve may have closed it
	}
	serving.Wait()
	return errors.Join(err, node.Close())
}

// nodeConfig converts the flags to a server.Config. onSync is called with the duration of each disk sync.
func (o *serveOptions) nodeConfig(onSync func(seconds float64)) server.Config {
	limits := server.Limits{Limits: kv.Limits{TxnOps: o.txnOps, RequestBytes: o.requestBytes}, Quota: o.quota}
	c := server.Config{Dir: o.dataDir, NoSync: o.noSync || o.memory, Limits: limits, OnSync: onSync}
	if o.memory {
		c.Dir = ""
	}
	if o.v2 {
		c.ElectionTimeout = time.Second / 2 // lowers the minimum lease TTL to one second, which v2 TTLs need
	}
	return c
}

// newV2 returns the handler of the v2 API and its background loop. Without --enable-v2, the handler is nil.
func (o *serveOptions) newV2(b server.Backend, urls []string, log *slog.Logger) (http.Handler, func(context.Context)) {
	if !o.v2 {
		return nil, func(context.Context) {}
	}
	if o.compaction == (server.Compaction{}) {
		log.Warn("clients of v2 never compact, so the history grows until the quota is used up: " +
			"set --auto-compaction-retention")
	}
	h := apiv2.New(b, o.name, urls)
	return h, h.Run
}

// withRecorder returns a backend that writes all requests to node and their responses to the --record file, and a
// function that closes the file. Without --record, the backend is node itself.
func (o *serveOptions) withRecorder(node *server.Node, log *slog.Logger) (server.Backend, func(), error) {
	if o.record == "" {
		return node, func() {}, nil
	}
	r, err := server.NewRecorder(node, o.record, func(err error) {
		log.Error("requests are no longer recorded: the history ends here", "file", o.record, "error", err)
	})
	if err != nil {
		return nil, nil, fmt.Errorf("--record: %w", err)
	}
	return r, func() { _ = r.Close() }, nil
}

// rejectEtcdDir returns an error if --data-dir was created by etcd, whose on-disk format differs from ours.
func (o *serveOptions) rejectEtcdDir() error {
	if _, err := os.Stat(filepath.Join(o.dataDir, "member")); errors.Is(err, fs.ErrNotExist) || o.memory {
		return nil
	}
	return fmt.Errorf("%s is a data directory of etcd: nothing was changed; "+
		"give castaway another one with --data-dir; "+
		"castaway restore takes over etcd's data", o.dataDir)
}

// listener is a net.Listener with the URL that configured it.
type listener struct {
	net.Listener
	url *url.URL
}

// tlsConfig returns c if the listener's URL scheme is https or unixs, and otherwise nil.
func (l *listener) tlsConfig(c *tls.Config) *tls.Config {
	if l.url.Scheme == "https" || l.url.Scheme == "unixs" {
		return c
	}
	return nil
}

// listenAll listens at every URL. If one fails, it closes the others.
func listenAll(ctx context.Context, urls []*url.URL) (all []listener, err error) {
	var config net.ListenConfig
	for _, u := range urls {
		network, address := "tcp", u.Host
		if strings.HasPrefix(u.Scheme, "unix") {
			network, address = "unix", u.Host+u.Path
			removeStaleSocket(ctx, address)
		}
		l, err := config.Listen(ctx, network, address)
		if err != nil {
			for _, other := range all {
				_ = other.Close() // report the Listen error instead
			}
			return nil, fmt.Errorf("can't listen at %v: %w; choose another address with --listen-client-urls", u, err)
		}
		all = append(all, listener{l, u})
	}
	return all, nil
}

// removeStaleSocket deletes the Unix socket at path if nothing is listening on it, as after a server was killed.
func removeStaleSocket(ctx context.Context, path string) {
	if info, err := os.Lstat(path); err != nil || info.Mode().Type() != fs.ModeSocket {
		return
	}
	var dialer net.Dialer
	if c, err := dialer.DialContext(ctx, "unix", path); err == nil {
		_ = c.Close() // another server is listening, so keep its socket
	} else if errors.Is(err, syscall.ECONNREFUSED) {
		_ = os.Remove(path) // if this fails, Listen reports the problem
	}
}

// boundURLs returns the listeners' URLs with the ports that were actually bound.
func boundURLs(all []listener) (list []string) {
	for _, l := range all {
		u := *l.url
		if l.Addr().Network() == "tcp" {
			_, port, _ := net.SplitHostPort(l.Addr().String()) // a TCP address always has a port
			u.Host = net.JoinHostPort(u.Hostname(), port)
		}
		list = append(list, u.String())
	}
	return list
}
