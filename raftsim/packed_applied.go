package raftsim

import (
	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// appliedEntry is an applied record of the log. Its request is nil if it equals that of its
// operation.
type appliedEntry struct {
	linearize.AppliedEntry
	// stamp is the number of stamps at that time.
	stamp int64
}

// appliedCodec encodes applied records in a few bytes each.
type appliedCodec struct{}

func (appliedCodec) Pack(list []appliedEntry) cow.Block {
	p := packer{bytes: make([]byte, 0, 256)}
	var before appliedEntry
	for _, a := range list {
		p.int(int64(a.Index - before.Index))
		p.int(int64(a.Revision - before.Revision))
		p.int(int64(a.Op - before.Op))
		p.flag(a.Changed)
		p.int(a.stamp - before.stamp)
		p.flag(a.Request != nil)
		if a.Request != nil {
			p.request(a.Request)
		}
		before = a
	}
	return p.block()
}

func (appliedCodec) Unpack(b cow.Block) (list []appliedEntry) {
	u := unpacker{b.Bytes, b.Rest}
	var a appliedEntry
	for len(u.bytes) > 0 {
		a.Index += uint64(u.int())
		a.Revision += kv.Revision(u.int())
		a.Op += int(u.int())
		a.Changed = u.flag()
		a.stamp += u.int()
		a.Request = nil
		if u.flag() {
			a.Request = u.request()
		}
		list = append(list, a)
	}
	return list
}
