package safety

import (
	"encoding/binary"
	"slices"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// recentDigests is how many digests of each list stay in memory. Only a member that lags far behind needs older ones.
const recentDigests = 4096

// PageOut moves the digests of old entries to store. That changes no result.
func (c *Checker) PageOut(store cow.Store) {
	c.seen.PageOut(store, recentDigests)
	c.committed.PageOut(store, recentDigests)
	c.commits.PageOut(store, recentDigests)
	c.applied.PageOut(store, recentDigests)
}

// digestCodec packs digests as eight bytes each.
type digestCodec struct{}

// Pack implements cow.Codec.
func (digestCodec) Pack(digests []uint64) cow.Block {
	b := make([]byte, 0, 8*len(digests))
	for _, d := range digests {
		b = binary.LittleEndian.AppendUint64(b, d)
	}
	return cow.Block{Bytes: string(b)}
}

// Unpack implements cow.Codec.
func (digestCodec) Unpack(block cow.Block) []uint64 {
	b := []byte(block.Bytes)
	digests := make([]uint64, len(b)/8)
	for i := range digests {
		digests[i] = binary.LittleEndian.Uint64(b[8*i:])
	}
	return digests
}

// termDigestsCodec packs each list as its length, followed by the terms and digests.
type termDigestsCodec struct{}

// Pack implements cow.Codec.
func (termDigestsCodec) Pack(lists [][]termDigest) cow.Block {
	var words []uint64
	for _, list := range lists {
		words = append(words, uint64(len(list)))
		for _, d := range list {
			words = append(words, uint64(d.term), d.digest)
		}
	}
	return digestCodec{}.Pack(words)
}

// Unpack implements cow.Codec.
func (termDigestsCodec) Unpack(block cow.Block) (lists [][]termDigest) {
	for words := (digestCodec{}).Unpack(block); len(words) > 0; {
		list := make([]termDigest, words[0])
		for i := range list {
			list[i] = termDigest{raft.Term(words[1+2*i]), words[2+2*i]}
		}
		lists = append(lists, list)
		words = words[1+2*len(list):]
	}
	return lists
}

// commitCodec packs each commit as four words.
type commitCodec struct{}

// Pack implements cow.Codec.
func (commitCodec) Pack(commits []Commit) cow.Block {
	words := make([]uint64, 0, 4*len(commits))
	for _, c := range commits {
		words = append(words, uint64(c.Member), uint64(c.Term), uint64(c.Time), uint64(c.EntryTerm))
	}
	return digestCodec{}.Pack(words)
}

// Unpack implements cow.Codec.
func (commitCodec) Unpack(block cow.Block) (commits []Commit) {
	for w := range slices.Chunk(digestCodec{}.Unpack(block), 4) {
		commits = append(commits, Commit{raft.ID(w[0]), raft.Term(w[1]), unit.Time(w[2]), raft.Term(w[3])})
	}
	return commits
}
