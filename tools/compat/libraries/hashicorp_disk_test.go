package libraries

import (
	"bytes"
	"encoding/gob"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/hashicorp/raft"
)

// disk implements the three stores of hashicorp/raft. It saves all its contents at each write.
type disk struct {
	m        *member
	Values   map[string][]byte
	Entries  map[uint64]raft.Log
	Metadata raft.SnapshotMeta
	Snapshot []byte
}

func openDisk(m *member) (d *disk, fresh bool) {
	d = &disk{m: m, Values: map[string][]byte{}, Entries: map[uint64]raft.Log{}}
	if state, _ := m.node.Saved(); state != nil {
		must(gob.NewDecoder(bytes.NewReader(state)).Decode(d))
	}
	return d, len(d.Entries) == 0 && d.Metadata.Index == 0
}

func (d *disk) write(change func()) error {
	var state bytes.Buffer
	d.m.mu.Lock()
	defer d.m.mu.Unlock() // a slow save must not overwrite a later one
	change()
	err := gob.NewEncoder(&state).Encode(d)
	d.m.node.Save(state.Bytes())
	return err
}

func read[T any](d *disk, get func() T) (T, error) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return get(), nil
}

func (d *disk) Set(key, value []byte) error { return d.write(func() { d.Values[string(key)] = value }) }

func (d *disk) Get(key []byte) ([]byte, error) {
	return read(d, func() []byte { return d.Values[string(key)] })
}

func (d *disk) SetUint64(key []byte, n uint64) error {
	return d.Set(key, strconv.AppendUint(nil, n, 10))
}

func (d *disk) GetUint64(key []byte) (uint64, error) {
	value, _ := d.Get(key)
	return strconv.ParseUint("0"+string(value), 10, 64)
}

func (d *disk) FirstIndex() (uint64, error) { return d.boundary(slices.Min) }
func (d *disk) LastIndex() (uint64, error)  { return d.boundary(slices.Max) }

func (d *disk) boundary(choose func([]uint64) uint64) (uint64, error) {
	return read(d, func() uint64 {
		if len(d.Entries) == 0 {
			return 0
		}
		return choose(slices.Collect(maps.Keys(d.Entries)))
	})
}

func (d *disk) GetLog(index uint64, entry *raft.Log) error {
	*entry, _ = read(d, func() raft.Log { return d.Entries[index] })
	if entry.Index == 0 {
		return raft.ErrLogNotFound
	}
	return nil
}

func (d *disk) StoreLog(entry *raft.Log) error { return d.StoreLogs([]*raft.Log{entry}) }

func (d *disk) StoreLogs(entries []*raft.Log) error {
	return d.write(func() {
		for _, entry := range entries {
			d.Entries[entry.Index] = *entry
			if appended, ok := d.m.appended[string(entry.Data)]; ok {
				appended <- entry
				delete(d.m.appended, string(entry.Data))
			}
		}
	})
}

func (d *disk) DeleteRange(first, last uint64) error {
	return d.write(func() {
		maps.DeleteFunc(d.Entries, func(index uint64, _ raft.Log) bool { return first <= index && index <= last })
	})
}

func (d *disk) List() ([]*raft.SnapshotMeta, error) {
	if meta, _, _ := d.Open(""); meta.Index > 0 {
		return []*raft.SnapshotMeta{meta}, nil
	}
	return nil, nil
}

func (d *disk) Open(string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	copied, _ := read(d, func() disk { return *d })
	return &copied.Metadata, io.NopCloser(bytes.NewReader(copied.Snapshot)), nil
}

func (d *disk) Create(version raft.SnapshotVersion, index, term uint64, cluster raft.Configuration, clusterIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	meta := raft.SnapshotMeta{Version: version, Index: index, Term: term, Configuration: cluster, ConfigurationIndex: clusterIndex}
	return &sink{disk: d, meta: meta}, nil
}

// sink receives a snapshot, which replaces the one on the disk.
type sink struct {
	bytes.Buffer
	disk *disk
	meta raft.SnapshotMeta
}

func (*sink) ID() string    { return "" }
func (*sink) Cancel() error { return nil }

func (s *sink) Close() error {
	s.meta.Size = int64(s.Len())
	return s.disk.write(func() { s.disk.Metadata, s.disk.Snapshot = s.meta, s.Bytes() })
}
