package files

import (
	"cmp"
	"errors"
	"hash/crc32"
	"io/fs"

	"github.com/castaway-kv/castaway/internal/say"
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
	Record uint64
	// RecordCRC is the checksum of that record, which depends on those before it.
	RecordCRC uint32
	// Volume is the number of the newest volume that may exist.
	Volume uint64
	// Cluster is the cluster ID that IdentityFile must hold.
	Cluster uint64
	// HadAuth is set once authentication has been enabled, so that a repair knows that even if the log is gone. The
	// checksum doesn't cover it.
	HadAuth bool
}

func (m Marker) checksum() uint32 {
	return crc32.ChecksumIEEE([]byte(say.Sprintf("%d %d %d %d", m.Record, m.Volume, m.RecordCRC, m.Cluster)))
}

// encode returns the content of MarkerFile.
func (m Marker) encode() []byte {
	hadAuth := ""
	if m.HadAuth {
		hadAuth = `"had_auth":true,`
	}
	return []byte(say.Sprintf(`{"record":%d,"record_crc":%d,"volume":%d,"cluster_id":"%d",%s"checksum":%d}`+"\n",
		m.Record, m.RecordCRC, m.Volume, m.Cluster, hadAuth, m.checksum()))
}

// readMarker reads the marker. The error matches fs.ErrNotExist if there is none.
func (f *Folder) readMarker() (Marker, error) {
	m, err := f.readMarkerFile(MarkerFile)
	if errors.Is(err, fs.ErrNotExist) {
		// A browser may replace a file by removing it first, and be killed in between.
		if next, err := f.readMarkerFile(MarkerFile + partSuffix); !errors.Is(err, ErrChecksum) {
			return next, err
		}
	}
	return m, err
}

func (f *Folder) readMarkerFile(name string) (Marker, error) {
	data, err := f.ReadFile(name)
	if err != nil {
		return Marker{}, err
	}
	return decodeMarker(data)
}

func decodeMarker(data []byte) (Marker, error) {
	o := ParseObject(data)
	m := Marker{
		Record: o.Uint("record"), RecordCRC: o.Uint32("record_crc"), Volume: o.Uint("volume"),
		Cluster: o.QuotedUint("cluster_id"), HadAuth: o.Bool("had_auth"),
	}
	if o.Uint32("checksum") != m.checksum() || !o.IsValid() {
		return Marker{}, ErrChecksum
	}
	return m, nil
}

// keepMarker gives the marker its final name if readMarker has found it under the temporary one, which the next write
// would truncate.
func (d *Dir) keepMarker() error {
	path := d.join(MarkerFile)
	if !d.isMissing(path) {
		return nil
	}

	part := path + partSuffix
	data, err := d.disk.ReadFile(part, nil)
	if err == nil {
		err = d.rewrite(part, data) // its sync may have failed
	}
	if err != nil {
		return err
	}
	return d.edit(part, func(file Writer) error { return d.publish(file, part, path) })
}

// Mark durably notes that the log must contain m.Record, which the caller has synced. The caller need not set m.Volume.
// Because it's called regularly, it also restores the ballast after a full disk.
func (d *Dir) Mark(m Marker) error {
	return d.mutateAllowingRefusal("writing "+MarkerFile, func() error {
		if d.lacksBallast.Load() && d.Free() >= maxBallastBytes+minFreeBesideBallast {
			d.growBallast(minFreeBesideBallast)
		}
		return d.advanceMarker(m)
	})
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

	if d.traits.InBrowser && d.hasMarkerFailed { // then only the temporary file may be left
		if err := d.keepMarker(); err != nil {
			return err
		}
	}
	err := d.writeFile(MarkerFile, m.encode())
	d.hasMarkerFailed = err != nil && d.marker != (Marker{})
	if err != nil {
		return err
	}
	d.marker = m
	return nil
}
