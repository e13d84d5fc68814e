package files

import (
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

// Marker says how much the log must contain. In the log alone, a missing end looks like writes that never happened.
//
// It is written before anything else in a directory, and before each new volume. So a marker that is missing or older
// than the newest volume is itself evidence of damage.
type Marker struct {
	// Record is the number of a record that the log must reach. Later ones may have been synced too.
	Record uint64 `json:"record"`
	// Volume is the number of the newest volume that may exist. It is 0 in directories from before this field.
	Volume uint64 `json:"volume,omitempty"`
}

func (m Marker) checksum() uint32 {
	text := fmt.Append(nil, m.Record)
	if m.Volume != 0 {
		text = fmt.Append(text, " ", m.Volume)
	}
	return crc32.ChecksumIEEE(text)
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
		if next, err := readMarkerFile(path + partSuffix); err == nil {
			return next, nil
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

// Mark durably notes that the log must reach the given record, which the caller has synced.
func (d *Dir) Mark(record uint64) error {
	return d.mutate("writing "+MarkerFile, func() error { return d.advanceMarker(Marker{Record: record, Volume: 1}) })
}

// advanceMarker raises each field of the marker to that of m, and writes the marker if it has changed.
func (d *Dir) advanceMarker(m Marker) error {
	m = Marker{Record: max(m.Record, d.marker.Record), Volume: max(m.Volume, d.marker.Volume)}
	if m == d.marker {
		return nil
	}

	data, _ := json.Marshal(savedMarker{m, m.checksum()}) // can't fail
	d.marker = m
	return d.writeFile(MarkerFile, append(data, '\n'))
}
