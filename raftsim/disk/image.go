package disk

import (
	"strings"

	"github.com/castaway-kv/castaway/internal/cow"
)

// image is one version of a file's contents, cached or persisted, as a copy-on-write list of sectors.
type image struct {
	// sectors holds the file's data. Every sector except the last is exactly SectorSize bytes long.
	sectors cow.List[string]
	size    int64
}

// at returns the contents of sector i, or "" if it is past the end of the file.
func (m *image) at(i int) string {
	if i >= m.sectors.Len() {
		return ""
	}
	return m.sectors.At(i)
}

// put writes contents to sector i. If that is past the end of the file, the space in between is filled with zeros.
func (m *image) put(i int, contents string) {
	last := m.sectors.Len() - 1
	if i > last && last >= 0 {
		m.set(last, padSector(m.sectors.At(last)))
	}
	for m.sectors.Len() < i {
		m.sectors.Append(padSector(""))
	}

	switch {
	case i > last:
		m.sectors.Append(contents)
	case i < last:
		m.set(i, padSector(contents))
	default:
		m.set(i, contents)
	}
	m.updateSize()
}

// set replaces the existing sector i. It skips an identical write, to avoid a needless copy-on-write.
func (m *image) set(i int, contents string) {
	if m.sectors.At(i) != contents {
		m.sectors.Set(i, contents)
	}
}

// truncate keeps the first size bytes. size must not exceed the current size.
func (m *image) truncate(size int64) {
	n := int((size + SectorSize - 1) / SectorSize)
	m.sectors.Truncate(n)
	if rest := size % SectorSize; rest > 0 {
		m.sectors.Set(n-1, m.sectors.At(n - 1)[:rest])
	}
	m.size = size
}

// updateSize recomputes m.size, in bytes, from the sectors. There must be at least one sector.
func (m *image) updateSize() {
	last := m.sectors.Len() - 1
	m.size = int64(last)*SectorSize + int64(len(m.sectors.At(last)))
}

// bytes returns a copy of the whole file's data.
func (m *image) bytes() []byte {
	data := make([]byte, 0, m.size)
	for i := range m.sectors.Len() {
		data = append(data, m.sectors.At(i)...)
	}
	return data
}

// since returns the bytes that follow the contents of earlier, or false if m doesn't start with them.
func (m *image) since(earlier *image) ([]byte, bool) {
	// Comparing whole sectors is fast because unchanged ones share their memory.
	whole := int(earlier.size / SectorSize)
	for i := range whole {
		if m.at(i) != earlier.at(i) {
			return nil, false
		}
	}

	rest, ok := strings.CutPrefix(m.at(whole), earlier.at(whole))
	data := []byte(rest)
	for i := whole + 1; i < m.sectors.Len(); i++ {
		data = append(data, m.at(i)...)
	}
	return data, ok
}

func (m *image) clone() image { return image{m.sectors.Clone(), m.size} }

// padSector extends contents with zero bytes to SectorSize.
func padSector(contents string) string {
	return contents + strings.Repeat("\x00", SectorSize-len(contents))
}
