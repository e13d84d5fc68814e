package etcddb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
)

// Crafted pages that would make bbolt loop, or return more data than the file has, are rejected.
func TestCraftedPages(t *testing.T) {
	original := withoutChecksum(saved(t, someState(t, 300)))
	for name, c := range map[string]struct {
		kind uint16
		edit func(page []byte)
	}{
		"a page is its own child":   {branchPage, func(p []byte) { copy(p[24:32], p[:8]) }},
		"two children are one page": {branchPage, func(p []byte) { copy(p[24:32], p[40:48]) }},
		"a child beyond the end":    {branchPage, func(p []byte) { p[30] = 1 }},
		"a branch without children": {branchPage, func(p []byte) { clear(p[10:12]); copy(p[24:32], p[:8]) }},
		"overflow beyond the end":   {leafPage, func(p []byte) { p[14] = 1 }},
		"more elements than fit":    {leafPage, func(p []byte) { p[11] = 0xff }},
		"a value overlaps the next": {leafPage, func(p []byte) { p[29]++ }},
		"a page of an unknown kind": {leafPage, func(p []byte) { p[8] = 3 }},
		"an inline page is a branch": {leafPage, func(p []byte) {
			if i := bytes.Index(p, slices.Concat(metaBucket, make([]byte, 24))); i >= 0 {
				p[i+len(metaBucket)+24] = branchPage
			}
		}},
	} {
		db := bytes.Clone(original)
		for page := range slices.Chunk(db, os.Getpagesize()) {
			if binary.NativeEndian.Uint16(page[8:]) == c.kind {
				c.edit(page)
			}
		}
		if _, err := Load(file(t, db), Options{NoChecksum: true}); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "page ") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Whatever bytes of a database are changed, Load returns, and a state that it accepts can be saved and loaded again.
func FuzzLoad(f *testing.F) {
	original := withoutChecksum(saved(f, someState(f, 30)))
	f.Add(uint32(0), []byte{}, uint32(0), []byte{})
	f.Add(uint32(3*os.Getpagesize()+8), []byte{1}, uint32(3*os.Getpagesize()+24), []byte{3})
	f.Fuzz(func(t *testing.T, at1 uint32, data1 []byte, at2 uint32, data2 []byte) {
		db := bytes.Clone(original)
		copy(db[at1%uint32(len(db)):], data1)
		copy(db[at2%uint32(len(db)):], data2)
		state, err := Load(file(t, db), Options{NoChecksum: true})
		if err != nil {
			return
		}
		var snapshot bytes.Buffer
		if err := errors.Join(state.Save(&snapshot), state.Restore(&snapshot)); err != nil {
			t.Fatal(err)
		}
	})
}
