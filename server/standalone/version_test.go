package standalone

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// snapshotHeaders are the beginnings of a snapshot's two streams. The format version follows each.
var snapshotHeaders = []string{"castaway machine\n", "castaway store\n"}

// futureExport returns the fixture's export, with a higher version after header.
func futureExport(t *testing.T, header string) []byte {
	t.Helper()
	data, err := os.ReadFile(fixtureDir + ".export")
	if err != nil {
		t.Fatal(err)
	}
	data[bytes.Index(data, []byte(header))+len(header)] = 99
	return data
}

// writeStore writes a directory whose checksums all match, whatever its snapshot and entries contain.
func writeStore(t *testing.T, dir string, snapshot []byte, entries ...raft.Entry) {
	t.Helper()
	checksum, _ := replica.SnapshotChecksum(bytes.NewReader(snapshot))
	base := raft.Base{Term: 1, Entries: entries, Snapshot: raft.Snapshot{
		Last: raft.Position{Term: 1, Index: 1}, Members: raft.Configuration{Voters: []raft.ID{core.MemberID}},
		Size: uint64(len(snapshot)), Checksum: checksum,
	}}
	identity := core.NewIdentity(rand.Uint64)
	writer := wal.NewWriter(identity.Checksum())

	d, err := files.OpenWith(dir, files.Options{Disk: osdisk.Disk{}})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(
		d.Load(func(files.Log) error { return nil }),
		core.WriteSmallFiles(d, identity),
		d.SaveSnapshot(func(w io.Writer) (string, error) {
			_, err := w.Write(snapshot)
			return core.SnapshotName(&base.Snapshot), err
		}),
		d.Append([]wal.Encoded{writer.Append(base), writer.AppendStart(1)}),
		d.Close(),
	); err != nil {
		t.Fatal(err)
	}
}

// futureLog returns the fixture, with a higher version in the last record of its log.
func futureLog(t *testing.T) image {
	const crcOffset, versionOffset = 8, 12
	m := readImage(t, fixtureDir)
	for name, data := range m {
		if strings.HasPrefix(name, "log") {
			record := data[bytes.LastIndex(data, []byte("cast")):]
			record[versionOffset]++
			covered := append(bytes.Clone(record[4:crcOffset]), record[versionOffset:]...)
			binary.LittleEndian.PutUint32(record[crcOffset:], crc32.Checksum(covered, crc32.MakeTable(crc32.Castagnoli)))
		}
	}
	return m
}

// fingerprint describes every file and folder in dir, including when it was last written.
func fingerprint(t *testing.T, dir string) map[string][]any {
	t.Helper()
	all := map[string][]any{}
	if err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			all[path] = []any{info.Mode(), info.Size(), info.ModTime()}
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestUnknownVersionIsRefusedUntouched(t *testing.T) {
	cases := map[string]func(t *testing.T, dir string){
		"log": func(t *testing.T, dir string) { futureLog(t).write(t, dir) },
		"log and small files": func(t *testing.T, dir string) {
			m := futureLog(t)
			m[files.MarkerFile] = []byte("another format")
			delete(m, files.IdentityFile)
			m.write(t, dir)
		},
		"request": func(t *testing.T, dir string) {
			const ticket, unknownKind = "\x01", "\x63"
			entry := raft.Entry{Index: 2, Term: 1, Kind: raft.Normal, Data: ticket + unknownKind + "\x00"}
			writeStore(t, dir, export(t, open(t, Config{})), entry)
		},
	}
	for _, header := range snapshotHeaders {
		cases[strings.TrimSpace(header)] = func(t *testing.T, dir string) { writeStore(t, dir, futureExport(t, header)) }
	}

	for name, write := range cases {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			write(t, dir)
			// A start would remove, truncate, or restrict these.
			for _, name := range []string{"snapshot/own.part", "ballast", "restore.part", "lock"} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte("keep"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			for path := range fingerprint(t, dir) {
				if err := os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)); err != nil {
					t.Fatal(err)
				}
			}

			before := fingerprint(t, dir)
			for command, err := range tryCommands(dir) {
				expectUnknownVersion(t, command, err)
			}
			if after := fingerprint(t, dir); !reflect.DeepEqual(after, before) {
				t.Errorf("the directory has changed from\n%v\nto\n%v", before, after)
			}
		})
	}
}

func expectUnknownVersion(t *testing.T, command string, err error) {
	t.Helper()
	if !errors.Is(err, ErrUnknownVersion) || strings.Contains(err.Error(), "damaged") {
		t.Errorf("%s: %v", command, err)
	}
}

func TestInterruptedRestoreOfUnknownVersionIsLeftAlone(t *testing.T) {
	dir := t.TempDir()
	futureLog(t).write(t, filepath.Join(dir, "restore.swap/new"))
	if err := os.WriteFile(filepath.Join(dir, "lock"), nil, 0o600); err != nil {
		t.Fatal(err)
	}

	before := fingerprint(t, dir)
	_, err := Open(Config{Dir: dir})
	expectUnknownVersion(t, "Open", err)
	if !reflect.DeepEqual(fingerprint(t, dir), before) {
		t.Error("the directory has changed")
	}
}

func TestExportOfUnknownVersionIsRefused(t *testing.T) {
	for _, header := range snapshotHeaders {
		n := open(t, Config{Dir: t.TempDir()})
		expectUnknownVersion(t, header, n.Import(WithFullAccess(t.Context()), bytes.NewReader(futureExport(t, header)), core.CopyExactly))
		if _, err := n.Do(t.Context(), kv.PutRequest{Key: "k"}); err != nil || n.Status().Revision != 2 {
			t.Errorf("after the refusal: revision %d, %v", n.Status().Revision, err)
		}
	}
}

// In a directory, the log's checksum of the snapshot shows that the version number itself is damaged.
func TestDamagedVersionNumberIsRepaired(t *testing.T) {
	for _, header := range snapshotHeaders {
		dir := t.TempDir()
		m := readImage(t, fixtureDir)
		for name, data := range m {
			if strings.HasPrefix(name, "snapshot") {
				data[bytes.Index(data, []byte(header))+len(header)]++
			}
		}
		m.write(t, dir)

		plan, err := PlanRepair(dir)
		if err != nil || plan == nil || !plan.CorrectsByte {
			t.Fatalf("%q: %+v, %v", header, plan, err)
		}
		if err := plan.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
