package disk

import (
	"strings"

	"github.com/castaway-kv/castaway/internal/cow"
)

// image is the contents of a file.
type image struct {
	// sectors are immutable; all but the last are full.
	sectors cow.List[string]
	size    int64
}

// at returns the contents of a sector, or "" after the end.
func (m *image) at(index int) string {
	if index >= m.sectors.Len() {
		return ""
	}
	return m.sectors.At(index)
}

// put sets a sector. A gap between the end of the file and the sector is filled with zeros.
func (m *image) put(index int, contents string) {
	last := m.sectors.Len() - 1
	if index > last && last >= 0 {
		m.set(last, pad(m.sectors.At(last)))
	}
	for m.sectors.Len() < index {
		m.sectors.Append(pad(""))
	}
	switch {
	case index > last:
		m.sectors.Append(contents)
	case index < last:
		m.set(index, pad(contents))
	default:
		m.set(index, contents)
	}
	m.updateSize()
}

// set replaces an existing sector. If nothing changes, memory stays shared.
func (m *image) set(index int, contents string) {
	if m.sectors.At(index) != contents {
		m.sectors.Set(index, contents)
	}
}

// truncate keeps the first size bytes. The image must not be shorter.
func (m *image) truncate(size int64) {
	n := int((size + SectorSize - 1) / SectorSize)
	m.sectors.Truncate(n)
	if rest := size % SectorSize; rest > 0 {
		m.sectors.Set(n-1, m.sectors.At(n - 1)[:rest])
	}
	m.size = size
}

func (m *image) updateSize() {
	last := m.sectors.Len() - 1
	m.size = int64(last)*SectorSize + int64(len(m.sectors.At(last)))
}

// bytes returns a copy of the contents.
func (m *image) bytes() []byte {
	data := make([]byte, 0, m.size)
	for i := range m.sectors.Len() {
		data = append(data, m.sectors.At(i)...)
	}
	return data
}

func (m *image) clone() image { return image{m.sectors.Clone(), m.size} }

func pad(contents string) string {
	return contents + strings.Repeat("\x00", SectorSize-len(contents))
}
