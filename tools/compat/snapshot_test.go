package compat

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/server/etcddb"
)

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// After the same random program, both servers have the same hashes and the same records in their snapshots. etcd's
// snapshot gives the state that ours has.
func TestSnapshots(t *testing.T) {
	ourFile, theirFile := filepath.Join(t.TempDir(), "ours"), filepath.Join(t.TempDir(), "theirs")
	property := func(t *rapid.T) {
		ctx, p := t.Context(), deterministicWrites(Generate(t))
		etcd, err := StartEtcd(p)
		must(t, err)
		defer etcd.Close()
		theirs := NewRemote(etcd.Conn)
		defer theirs.Close()
		ours, err := NewServed(p)
		must(t, err)
		defer func() { must(t, ours.Close()) }()
		for _, step := range p {
			_, ourErr := ours.Do(step)
			_, theirErr := theirs.Do(step)
			must(t, errors.Join(ourErr, theirErr))
		}

		describe := func(conn grpc.ClientConnInterface, file string) string {
			saveSnapshot(ctx, t, conn, file)
			return hashes(ctx, conn, ours.Compacted(), ours.Revision()) + records(t, file)
		}
		if got, want := describe(ours.api.Conn(), ourFile), describe(etcd.Conn, theirFile); got != want {
			t.Fatalf("etcd has\n%s\nand castaway\n%s\nafter\n%s", indent(want), indent(got), p)
		}

		loaded, err := etcddb.Load(theirFile, etcddb.Options{})
		must(t, err)
		var got, want bytes.Buffer
		must(t, errors.Join(loaded.Save(&got), ours.machine.Save(&want)))
		if !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Fatalf("etcd's snapshot gives\n%q, want\n%q\nafter\n%s", &got, &want, p)
		}
	}
	rapid.Check(t, func(t *rapid.T) { rapid.SyncTest(t, property) })
}

// deterministicWrites returns the writes of a program, changed so that no lease expires and compactions are
// synchronous.
func deterministicWrites(p Program) (out Program) {
	for _, step := range p {
		switch r := step.Request.(type) {
		case *pb.LeaseGrantRequest:
			r.TTL = max(r.TTL, 1000)
		case *pb.CompactionRequest:
			r.Physical, r.Revision = true, max(r.Revision, 1) // a hash at 0 is to be that of the current revision
		case *pb.PutRequest, *pb.DeleteRangeRequest, *pb.TxnRequest, *pb.LeaseRevokeRequest:
		default:
			continue
		}
		out = append(out, step)
	}
	return out
}

func saveSnapshot(ctx context.Context, t rapid.TB, conn grpc.ClientConnInterface, file string) {
	stream, err := pb.NewMaintenanceClient(conn).Snapshot(ctx, &pb.SnapshotRequest{})
	must(t, err)
	var data []byte
	for part, err := stream.Recv(); !errors.Is(err, io.EOF); part, err = stream.Recv() {
		must(t, err)
		data = append(data, part.Blob...)
	}
	must(t, os.WriteFile(file, data, 0o600))
}

// hashes lists a server's hashes. For compaction revisions, etcd returns cached ones.
func hashes(ctx context.Context, conn grpc.ClientConnInterface, compacted, revision int64) string {
	var text strings.Builder
	for r := int64(-1); r <= revision+1; r++ {
		if r <= 0 || r > compacted {
			h, err := pb.NewMaintenanceClient(conn).HashKV(ctx, &pb.HashKVRequest{Revision: r})
			fmt.Fprintln(&text, "hash at", r, h.GetHash(), h.GetHashRevision(), h.GetCompactRevision(), err)
		}
	}
	return text.String()
}

// records lists the keys, leases and compactions of a snapshot.
func records(t rapid.TB, file string) string {
	db, err := bbolt.Open(file, 0, &bbolt.Options{ReadOnly: true})
	must(t, err)
	var text strings.Builder
	must(t, errors.Join(db.View(func(tx *bbolt.Tx) error {
		for _, bucket := range []string{"key", "lease", "meta"} {
			c := tx.Bucket([]byte(bucket)).Cursor()
			for key, value := c.First(); key != nil; key, value = c.Next() {
				if bucket != "meta" || bytes.HasSuffix(key, []byte("CompactRev")) {
					fmt.Fprintf(&text, "%s %x %q\n", bucket, key, value)
				}
			}
		}
		return nil
	}), db.Close()))
	return text.String()
}
