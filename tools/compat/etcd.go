package compat

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"
	_ "unsafe" // for go:linkname

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/config"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.etcd.io/etcd/server/v3/features"
	_ "go.etcd.io/etcd/server/v3/storage/mvcc" // its watchResyncPeriod
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"
)

// Etcd is a real single-member etcd server that runs in this process.
type Etcd struct {
	// Conn is an in-memory connection to the server's gRPC API.
	Conn *grpc.ClientConn

	server   *etcdserver.EtcdServer
	grpc     *grpc.Server
	dir      string
	listener *bufconn.Listener
}

// A tick of 1 ms and an election timeout of 10 ticks let etcd start quickly. etcd derives minLeaseTTL, in seconds,
// from these: 1.5 election timeouts, rounded up.
const (
	tickMs        = 1
	electionTicks = 10
	minLeaseTTL   = 1
)

// maxRequestBytes and maxTxnOps are the defaults of etcd's command line.
const (
	maxRequestBytes = 1536 * 1024
	maxTxnOps       = 128
)

// Tokens expire soon and passwords are hashed weakly, because both cost CPU time.
const (
	tokenTTL   = 2 * time.Second
	bcryptCost = 4
)

func init() {
	// Each test program starts a new etcd, which by default preallocates a 64 MB WAL segment.
	wal.SegmentSizeBytes = 64 * 1024
	// Shorten the period at which etcd sends lagging watchers up to 1,000 revisions, so that they catch up before the
	// test's next request.
	watchResyncPeriod = stepInterval / 4
}

//go:linkname watchResyncPeriod go.etcd.io/etcd/server/v3/storage/mvcc.watchResyncPeriod
var watchResyncPeriod time.Duration

// StartEtcd starts an in-process etcd with an empty store, on a RAM disk if available. It does not run p, which only
// selects the kind of token, and is included in the panic message if etcd fails fatally.
func StartEtcd(p Program) (_ *Etcd, err error) {
	parent := "/dev/shm"
	if info, err := os.Stat(parent); err != nil || !info.IsDir() {
		parent = ""
	}

	e := &Etcd{}
	defer func() {
		if err != nil {
			e.Close()
		}
	}()
	if e.dir, err = os.MkdirTemp(parent, "castaway-compat-"); err != nil {
		return nil, err
	}
	if e.server, err = etcdserver.NewServer(serverConfig(e.dir, p)); err != nil {
		return nil, fmt.Errorf("etcd: %w", err)
	}

	e.server.Start()
	select {
	case <-e.server.ReadyNotify():
	case <-time.After(30 * time.Second):
		return nil, fmt.Errorf("etcd is not ready after 30 s")
	}

	e.grpc = v3rpc.Server(e.server, nil, nil)
	e.listener = bufconn.Listen(1 << 20)
	go func() { _ = e.grpc.Serve(e.listener) }() // returns when Etcd.Close stops the server
	e.Conn, err = grpc.NewClient("passthrough:etcd",
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return e.listener.DialContext(ctx)
		}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))
	return e, err
}

// Close stops the server and removes its data directory.
func (e *Etcd) Close() {
	if e.Conn != nil {
		_ = e.Conn.Close()
	}
	if e.grpc != nil {
		e.grpc.Stop()
	}
	if e.server != nil {
		e.server.HardStop()
	}
	_ = os.RemoveAll(e.dir)
}

// fatalHook is a zap hook that turns etcd's fatal errors into a panic whose message includes the test program that was
// running.
type fatalHook Program

// OnWrite panics with etcd's fatal log entry and the sequence of requests that caused it.
func (w fatalHook) OnWrite(entry *zapcore.CheckedEntry, fields []zapcore.Field) {
	panic(fmt.Sprintf("etcd: %s %v\nof the program\n%s", entry.Message, fields, Program(w)))
}

// serverConfig returns the configuration of a single-member etcd that keeps its data in dir and never fsyncs.
func serverConfig(dir string, p Program) config.ServerConfig {
	const name = "etcd"
	// The logger discards all output, but panics on fatal errors.
	logger := zap.New(zapcore.NewNopCore(), zap.WithFatalHook(fatalHook(p)), zap.WithPanicHook(fatalHook(p)))
	urls := types.MustNewURLs([]string{"http://127.0.0.1:1"}) // required by the configuration, but never used
	return config.ServerConfig{
		Name:                   name,
		ClientURLs:             urls,
		PeerURLs:               urls,
		DataDir:                dir,
		InitialPeerURLsMap:     types.URLsMap{name: urls},
		InitialClusterToken:    name,
		NewCluster:             true,
		TickMs:                 tickMs,
		ElectionTicks:          electionTicks,
		BootstrapTimeout:       time.Second,
		SnapshotCount:          etcdserver.DefaultSnapshotCount,
		SnapshotCatchUpEntries: etcdserver.DefaultSnapshotCatchUpEntries,
		MaxSnapFiles:           1,
		MaxWALFiles:            1,
		MaxTxnOps:              maxTxnOps,
		MaxRequestBytes:        maxRequestBytes,
		MaxConcurrentStreams:   1 << 20,
		AuthToken:              p.authToken(),
		TokenTTL:               uint(tokenTTL / time.Second),
		BcryptCost:             bcryptCost,
		UnsafeNoFsync:          true,
		Logger:                 logger,
		ServerFeatureGate:      features.NewDefaultServerFeatureGate(name, logger),
		Metrics:                "basic",
	}
}
