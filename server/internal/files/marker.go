package files

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
)

// ErrChecksum is returned when a small file is malformed, or its checksum is wrong.
var ErrChecksum = errors.New("wrong checksum")

// Marker says what the log must contain. In the log alone, a missing end looks like writes that never happened, and
// the log of another directory looks intact.
//
// It is written before anything else in a directory, and before each new volume. So a marker that is missing or older
// than the newest volume is itself evidence of damage.
type Marker struct {
	// Record is the number of a record that the log must reach. Later ones may have been synced too.
	Record uint64 `json:"record"`
	// RecordCRC is the checksum of that record, which depends on those before it.
	RecordCRC uint32 `json:"record_crc"`
	// Volume is the number of the newest volume that may exist.
	Volume uint64 `json:"volume"`
	// Cluster is the cluster ID that IdentityFile must hold.
	Cluster uint64 `json:"cluster_id,string"`
	// HadAuth is set once authentication has been enabled, so that a repair knows that even if the log is gone. The
	// checksum doesn't cover it.
	HadAuth bool `json:"had_auth,omitzero"`
}

func (m Marker) checksum() uint32 {
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%d %d %d %d", m.Record, m.Volume, m.RecordCRC, m.Cluster))
}

// savedMarker is the content of MarkerFile.
type savedMarker struct {
	Marker
	Checksum uint32 `json:"checksum"`
}

// readMarker reads the marker of the directory at path. The error matches fs.ErrNotExist if there is none.
func readMarker(path string) (Marker, error) {
	path = filepath.Join(path, MarkerFile)
	m, err := readMarkerFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		// A browser may replace a file by removing it first, and be killed in between.
		if next, err := readMarkerFile(path + partSuffix); !errors.Is(err, ErrChecksum) {
			return next, err
		}
	}
	return m, err
}

func readMarkerFile(path string) (Marker, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return Marker{}, err
	}

	var saved savedMarker
	if json.Unmarshal(data, &saved) != nil || saved.Checksum != saved.checksum() {
		return Marker{}, ErrChecksum
	}
	return saved.Marker, nil
}

// keepMarker gives the marker its final name if readMarker has found it under the temporary one, which the next write
// would truncate.
func (d *Dir) keepMarker() error {
	path := filepath.Join(d.path, MarkerFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return d.publish(path+partSuffix, path)
	}
	return nil
}

// Mark durably notes that the log must contain m.Record, which the caller has synced. The caller need not set m.Volume.
func (d *Dir) Mark(m Marker) error {
	return d.mutateAllowingRefusal("writing "+MarkerFile, func() error { return d.advanceMarker(m) })
}

// advanceMarker writes m if it adds to the current marker, whose numbers never decrease.
func (d *Dir) advanceMarker(m Marker) error {
	if m.Record < d.marker.Record {
		m.Record = d.marker.Record
		m.RecordCRC = d.marker.RecordCRC
	}
	m.Volume = max(m.Volume, d.marker.Volume, 1)
	m.Cluster = cmp.Or(m.Cluster, d.marker.Cluster)
	m.HadAuth = m.HadAuth || d.marker.HadAuth
	if m == d.marker {
		return nil
	}

	data, _ := json.Marshal(savedMarker{m, m.checksum()}) // can't fail
	if err := d.writeFile(MarkerFile, append(data, '\n')); err != nil {
		return err
	}
	d.marker = m
	return nil
}
