package embed

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/server/authconfig"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/extras"
	"github.com/castaway-kv/castaway/server/internal/apiv2"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
	"github.com/castaway-kv/castaway/server/internal/metrics"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Server is a running node that serves etcd's API. It is safe for concurrent use by multiple goroutines.
type Server struct {
	config    Config
	tlsConfig *tls.Config
	// guard is nil if clients don't need certificates.
	guard *clientGuard

	// The parts of the server, in the order in which they start. After a failed start, the later ones are nil.
	clientListeners, httpListeners, metricsListeners []listener
	node                                             *standalone.Node
	recorder                                         *recorder
	api                                              *api.Server
	client                                           *inProcessClient

	// running ends when Close is called or a part fails. Its cause is the error of a listener, if one has failed.
	running context.Context
	stop    context.CancelCauseFunc
	// workers counts the goroutines that this package starts.
	workers   sync.WaitGroup
	closeOnce func() error
}

// Start opens the data directory and the listeners, returning once the server is ready. The caller must close the
// server.
//
// Start fails if Config.Validate or server.Open would, or if it can't read the TLS files or listen on a URL. After an
// error, nothing is left open or running.
func Start(config Config) (*Server, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	config.Name = cmp.Or(config.Name, "default")
	config.Log = cmp.Or(config.Log, slog.Default())

	s := &Server{config: config}
	s.running, s.stop = context.WithCancelCause(context.Background())
	s.closeOnce = sync.OnceValue(s.close)
	if err := s.start(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// TB is the part of testing.TB that StartTest needs.
type TB interface {
	Cleanup(func())
	Error(args ...any)
	Fatal(args ...any)
	Helper()
}

// StartTest is like [Start], but it fails the test on an error and closes the server when the test ends.
func StartTest(t TB, config Config) *Server {
	t.Helper()
	s, err := Start(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// start starts the parts of the server. It listens before it opens the node, so that a port in use is reported at
// once, and leaves the data directory untouched.
func (s *Server) start() (err error) {
	c := &s.config
	if err := rejectEtcdDir(c.Dir); err != nil {
		return err
	}

	if s.tlsConfig, s.guard, err = c.TLS.load(c.Log); err != nil {
		return err
	}
	authenticator, err := authconfig.New(authconfig.Config(c.Auth))
	if err != nil {
		return err
	}
	authenticator.CommonName = c.TLS.ClientCertAuth

	if s.clientListeners, err = listenAll("--listen-client-urls", c.ClientURLs); err != nil {
		return err
	}
	if s.httpListeners, err = listenAll("--listen-client-http-urls", c.HTTPURLs); err != nil {
		return err
	}
	if s.metricsListeners, err = listenAll("--listen-metrics-urls", c.MetricsURLs); err != nil {
		return err
	}
	c.TLS.warnAboutPlaintext(slices.Concat(s.clientListeners, s.httpListeners), c.Log)

	c.claimRecordName()
	syncs := metrics.NewSyncHistogram()
	if s.node, err = standalone.Open(c.nodeConfig(syncs.Observe)); err != nil {
		return err
	}
	if err := s.startRecorder(); err != nil {
		return err
	}

	s.completeURLs()
	member := backend.Of(s.Node())
	apiConfig := c.apiConfig()
	extras.AddWithCollectors(&apiConfig, member, syncs)
	apiConfig.Authenticator = authenticator
	apiConfig.ScratchDir = s.node.ScratchDir
	if c.V2 {
		apiConfig.V2 = s.startV2()
	}
	if s.api, err = api.New(member, apiConfig); err != nil {
		return err
	}
	if s.client, err = newClient(s); err != nil {
		return err
	}

	serveClients := s.api.Serve
	if len(c.HTTPURLs) > 0 {
		serveClients = s.api.ServeOnlyGRPC
	}
	s.serve(s.clientListeners, serveClients)
	s.serve(s.httpListeners, s.api.ServeOnlyHTTP)
	s.serve(s.metricsListeners, s.api.ServeStatus)
	if s.guard != nil {
		s.workers.Go(func() { s.guard.run(s.running) })
	}
	s.workers.Go(func() {
		<-s.node.Stopped()
		s.stop(nil) // closing the node returns the cause
	})
	return nil
}

// rejectEtcdDir returns an error if dir was created by etcd, whose on-disk format differs from ours.
func rejectEtcdDir(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, "member")); dir == "" || err != nil {
		return nil // server.Open reports a directory that can't be read
	}
	return fmt.Errorf("%s is an etcd data directory, which castaway can't use (nothing was changed): "+
		"choose another one with --data-dir, and use castaway restore to import etcd's data", dir)
}

// peerURLsFile remembers Config.PeerURLs. Installers such as k3s give them only at the first start, and later find
// their member by them.
var peerURLsFile = files.Optional{Name: "peer-urls", IsOwn: func(text []byte) bool {
	urls := strings.Fields(string(text))
	_, err := parseEndpoints("", urls)
	return err == nil && len(urls) > 0
}}

// completeURLs applies the defaults of the URLs in the member list, and sorts them as etcd does.
func (s *Server) completeURLs() {
	c := &s.config
	c.AdvertiseURLs = slices.Sorted(slices.Values(c.AdvertiseURLs))
	if len(c.AdvertiseURLs) == 0 {
		c.AdvertiseURLs = s.ClientURLs()
	}
	if len(c.AdvertiseURLs) == 0 { // Client.Sync replaces the client's endpoints by these
		c.AdvertiseURLs = []string{inProcessURL}
	}

	c.PeerURLs = slices.Sorted(slices.Values(c.PeerURLs))
	var saved []string
	dir := files.At(c.Dir, osdisk.Disk{})
	if text, _ := dir.ReadOptional(peerURLsFile); peerURLsFile.IsOwn(text) { // there may be none
		saved = strings.Fields(string(text))
	}
	if len(c.PeerURLs) == 0 || slices.Equal(saved, c.PeerURLs) {
		c.PeerURLs = saved
	} else if err := dir.WriteOptional(peerURLsFile, []byte(strings.Join(c.PeerURLs, "\n")+"\n")); err != nil {
		c.Log.Warn("the peer URLs can't be saved: set --initial-advertise-peer-urls on every start", "error", err)
	}
	if len(c.PeerURLs) == 0 {
		c.PeerURLs = []string{api.DefaultPeerURL}
	}
}

// startRecorder opens the file Config.Record, if there is one.
func (s *Server) startRecorder() (err error) {
	c := &s.config
	if c.Record == "" {
		return nil
	}

	s.recorder, err = newRecorder(s.Node(), c.Record, func(err error) {
		c.Log.Error("requests are no longer recorded: the history ends here", "file", c.Record, "error", err)
	})
	if err != nil {
		return fmt.Errorf("--record: %w", err)
	}
	s.node.Intercept(s.recorder.intercept)
	return nil
}

// startV2 returns the handler of the v2 API, and starts the goroutine that expires its directories.
func (s *Server) startV2() *apiv2.Handler {
	c := &s.config
	if s.node.KeepsAllHistory() {
		c.Log.Warn("v2 clients never compact, so the history will grow until it fills the quota: " +
			"set --auto-compaction-retention")
	}

	h := apiv2.New(backend.Of(s.Node()), c.Name, c.AdvertiseURLs, c.PeerURLs)
	s.workers.Go(func() { h.Run(s.running) })
	return h
}

// serve calls serveOne for each listener in a goroutine, with TLS if the listener's URL requires it.
func (s *Server) serve(listeners []listener, serveOne func(net.Listener, *tls.Config) error) {
	for _, l := range listeners {
		config := s.tlsConfig
		if !l.usesTLS() {
			config = nil
		} else if s.guard != nil {
			l.Listener = guardedListener{l.Listener, s.guard}
		}
		s.workers.Go(func() {
			if err := serveOne(l.Listener, config); err != nil {
				s.stop(fmt.Errorf("can't serve %v: %w", l.endpoint, err))
			}
		})
	}
}

// inProcessURL is the endpoint of Server.Client. Any other would reach the same server.
const inProcessURL = "http://in-process"

// Node returns the underlying node, which executes requests from package kv without going through gRPC. While
// authentication is enabled, these requests need a context from [server.WithFullAccess]. To shut down, close the server
// rather than the node.
func (s *Server) Node() *server.Node { return (*server.Node)(s.node) }

// ClientURLs returns Config.ClientURLs, with the ports that were bound.
func (s *Server) ClientURLs() []string { return boundURLs(s.clientListeners) }

// HTTPURLs returns Config.HTTPURLs, with the ports that were bound.
func (s *Server) HTTPURLs() []string { return boundURLs(s.httpListeners) }

// MetricsURLs returns Config.MetricsURLs, with the ports that were bound.
func (s *Server) MetricsURLs() []string { return boundURLs(s.metricsListeners) }

// Done returns a channel that is closed when the disk or a listener fails, or when Close is called. After a failure,
// call Close, which returns the cause.
func (s *Server) Done() <-chan struct{} { return s.running.Done() }

// Close lets the requests in progress finish, ends all watches and connections, and releases the data directory. It
// waits slightly longer than the request timeout for those requests. If the disk hangs, however, Close blocks until it
// responds.
//
// Close returns the failure that stopped the server, if there was one. Later calls return the same result.
func (s *Server) Close() error { return s.closeOnce() }

// close stops the parts that have started, from the outside in, so that each can finish its work with the next.
func (s *Server) close() error {
	var errs []error
	s.stop(nil)
	// A cause other than the cancellation above is the failure of a listener.
	if cause := context.Cause(s.running); !errors.Is(cause, context.Canceled) {
		errs = append(errs, cause)
	}

	if s.api != nil {
		ctx, cancel := context.WithTimeout(context.Background(), s.config.requestTimeout()+time.Second)
		defer cancel()
		err := s.api.Shutdown(ctx)
		if ctx.Err() != nil {
			s.config.Log.Warn("closed connections that still had requests in progress")
		} else {
			errs = append(errs, err)
		}
	}

	for _, l := range slices.Concat(s.clientListeners, s.httpListeners, s.metricsListeners) {
		_ = l.Close() // fails only if it is closed already
	}
	if s.client != nil {
		_ = s.client.Close() // fails only if the program has closed it already
	}

	if s.node != nil {
		errs = append(errs, s.node.Close())
	}
	s.workers.Wait()
	if s.recorder != nil {
		errs = append(errs, s.recorder.Close())
	}
	return errors.Join(errs...)
}
