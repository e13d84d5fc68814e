package raft_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
)

// samples are messages of all kinds from member 1 to member 2, with their encoding after the header.
// Members of different versions exchange these bytes: if one has to change, so does the version.
var samples = []struct {
	message raft.Message
	body    string
}{
	{&raft.RequestVote{Term: 300, Last: raft.Position{Term: 2, Index: 3}, Transfer: true}, "\x01\x01\x02" + "\xac\x02" + "\x02\x03" + "\x01"},
	{&raft.RequestVoteReply{Term: 4, Granted: true}, "\x02\x01\x02" + "\x04" + "\x01"},
	{&raft.RequestPreVote{Term: 4, Last: raft.Position{Term: 2, Index: 3}}, "\x03\x01\x02" + "\x04" + "\x02\x03"},
	{&raft.RequestPreVoteReply{Term: 4}, "\x04\x01\x02" + "\x04" + "\x00"},
	{
		&raft.AppendEntries{
			Term: 4, Prev: raft.Position{Term: 2, Index: 3}, Commit: 5, Round: 6, Sent: 7,
			Entries: []raft.Entry{
				{Term: 4, Index: 4, Request: raft.RequestID{Member: 3, Incarnation: 2, Sequence: 1}, Data: "x"},
				{Term: 4, Index: 5, Kind: raft.NoOp},
			},
		},
		"\x05\x01\x02" + "\x04" + "\x02\x03" + "\x05\x06\x07" + "\x02" + "\x04\x04\x00\x03\x02\x01\x01x" + "\x04\x05\x01\x00\x00\x00\x00",
	},
	{
		&raft.AppendEntriesReply{
			Term: 4, Success: true, Prev: 5, Match: 6, Conflict: raft.Position{Term: 2, Index: 3},
			ReplyHeader: raft.ReplyHeader{Round: 7, Sent: 8, Incarnation: 9, Lost: true},
		},
		"\x06\x01\x02" + "\x04\x01\x05\x06" + "\x02\x03" + "\x07\x08\x09\x01",
	},
	{
		&raft.InstallSnapshot{
			Term: 4, Offset: 5, Length: 1, Data: "x", Round: 7, Sent: 8,
			Snapshot: raft.Snapshot{
				Last: raft.Position{Term: 2, Index: 3}, Size: 10, Checksum: 11,
				Members: raft.Configuration{Voters: []raft.ID{1, 2}, Learners: []raft.ID{3}},
			},
		},
		"\x07\x01\x02" + "\x04" + "\x02\x03\x0a\x0b" + "\x08\x02\x01\x02\x00\x01\x03\x00\x00" + "\x05\x01\x07\x08" + "\x01x",
	},
	{
		&raft.InstallSnapshotReply{Term: 4, Checksum: 5, Offset: 6, Match: 7, ReplyHeader: raft.ReplyHeader{Round: 8}},
		"\x08\x01\x02" + "\x04\x05\x06\x07" + "\x08\x00\x00\x00",
	},
	{&raft.TimeoutNow{Term: 4}, "\x09\x01\x02" + "\x04"},
	{
		&raft.ForwardProposal{Term: 4, Leader: 2, Request: raft.RequestID{Member: 1, Incarnation: 2, Sequence: 3}, Data: "x", Number: 5},
		"\x0a\x01\x02" + "\x04\x02" + "\x01\x02\x03" + "\x01x" + "\x05",
	},
	{
		&raft.ReadIndex{Term: 4, Request: raft.RequestID{Member: 1, Incarnation: 2, Sequence: 3}, Query: "x"},
		"\x0b\x01\x02" + "\x04" + "\x01\x02\x03" + "\x01x",
	},
	{
		&raft.ReadIndexReply{Term: 4, Request: raft.RequestID{Member: 1, Incarnation: 2, Sequence: 3}, Index: 5, Result: "x"},
		"\x0c\x01\x02" + "\x04" + "\x01\x02\x03" + "\x05" + "\x01x",
	},
}

// framed returns a message in the first version of the format.
func framed(body string) []byte {
	b := binary.LittleEndian.AppendUint32([]byte{1}, uint32(len(body)))
	table := crc32.MakeTable(crc32.Castagnoli)
	b = binary.LittleEndian.AppendUint32(b, crc32.Update(crc32.Checksum(b, table), table, []byte(body)))
	return append(b, body...)
}

func TestMessageEncoding(t *testing.T) {
	for _, s := range samples {
		data := raft.AppendMessage([]byte("before"), 1, 2, s.message)
		if want := append([]byte("before"), framed(s.body)...); !bytes.Equal(data, want) {
			t.Errorf("%T\ngot  %q\nwant %q", s.message, data, want)
		}
		in, err := raft.DecodeMessage(data[len("before"):], 2)
		if want := (raft.Receive{From: 1, Message: s.message}); err != nil || !reflect.DeepEqual(in, want) {
			t.Errorf("%T: decoded to %+v, %v", s.message, in.Message, err)
		}
	}
}

// A truncated message, or one with a flipped bit, is always rejected.
func TestDamagedMessageIsRefused(t *testing.T) {
	refused := func(data []byte) {
		t.Helper()
		if in, err := raft.DecodeMessage(data, 2); !errors.Is(err, raft.ErrMalformed) {
			t.Errorf("%q: decoded to %+v, %v", data, in.Message, err)
		}
	}

	for _, s := range samples {
		data := framed(s.body)
		for i := range data {
			refused(data[:i])
			for bit := range 8 {
				data[i] ^= 1 << bit
				refused(data)
				data[i] ^= 1 << bit
			}
		}
		refused(append(data, 0))
	}
}

func TestDecodeMessageRefuses(t *testing.T) {
	newer := framed("\x09\x01\x02\x04")
	newer[0] = 2
	table := crc32.MakeTable(crc32.Castagnoli)
	binary.LittleEndian.PutUint32(newer[5:], crc32.Update(crc32.Checksum(newer[:5], table), table, newer[9:]))
	huge := "\x80\x80\x80\x80\x80\x80\x01"
	for _, test := range []struct {
		data []byte
		why  string
	}{
		{nil, "0 bytes are too short for a message"},
		{framed("\x09\x01\x02\x04")[:12], "a message of 13 bytes arrived as 12 bytes"},
		{append(framed("\x09\x01\x02\x04"), 0), "a message of 13 bytes arrived as 14 bytes"},
		{[]byte("\x01\x01\x00\x00\x00\x00\x00\x00\x00\x09"), "its checksum is wrong"},
		{newer, "version 2 of the format, this program reads version 1"},
		{framed(""), "ends too early"},
		{framed("\x0d\x01\x02\x04"), "unknown kind of message 13"},
		{framed("\x09\x01\x02"), "ends too early"},
		{framed("\x09\x01\x02\x04\x00"), "1 bytes after its end"},
		{framed("\x09\x01\x03\x04"), "from 1 to 3"},
		{framed("\x02\x01\x02\x04\x02"), "2 instead of 0 or 1"},
		{framed("\x05\x01\x02\x04\x02\x03\x05\x06\x07" + huge), "ends too early"},
		{framed("\x05\x01\x02\x04\x02\x03\x05\x06\x07\x01\x04\x04\x03\x00\x00\x00\x00"), "unknown kind of entry 3"},
		{framed("\x07\x01\x02\x04\x02\x03\x0a\x0b" + huge), "a string of"},
		{framed("\x07\x01\x02\x04\x02\x03\x0a\x0b\x07" + huge), "ends too early"},
		{framed("\x07\x01\x02\x04\x02\x03\x0a\x0b\x05\x00\x00\x00\x00\x00"), "needs a voter"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		in, err := raft.DecodeMessage(test.data, 2)
		runtime.ReadMemStats(&after)
		if in.Message != nil || err == nil || !strings.Contains(err.Error(), test.why) {
			t.Errorf("%q: got %v, %v; want an error with %q", test.data, in.Message, err, test.why)
		}
		if n := after.TotalAlloc - before.TotalAlloc; n > 1<<20 {
			t.Errorf("%q: takes %d bytes of memory", test.data, n)
		}
	}
}

// Every message survives a round trip, except that an unknown entry kind or an invalid configuration is rejected.
func TestAnyMessageIsEncoded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := &fuzzBytes{data: rapid.SliceOfN(rapid.Byte(), 0, 100).Draw(t, "data"), anyTerm: true}
		m := b.message()
		in, err := raft.DecodeMessage(raft.AppendMessage(nil, 1, 2, m), 2)
		switch {
		case err != nil && isWellFormed(m):
			t.Fatalf("%+v: %v", m, err)
		case err == nil && !reflect.DeepEqual(in, raft.Receive{From: 1, Message: m}):
			t.Fatalf("%+v becomes %+v", m, in.Message)
		}
	})
}

func isWellFormed(m raft.Message) bool {
	switch m := m.(type) {
	case *raft.AppendEntries:
		for i := range m.Entries {
			if m.Entries[i].Kind > raft.ConfigChange {
				return false
			}
		}
	case *raft.InstallSnapshot:
		return m.Snapshot.Members.Validate() == nil
	}
	return true
}

// FuzzDecodeMessage decodes any bytes, with the right header so that they get past the checksum.
// What is accepted has no other encoding.
func FuzzDecodeMessage(f *testing.F) {
	for _, s := range samples {
		f.Add([]byte(s.body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		_, _ = raft.DecodeMessage(body, 2)
		data := framed(string(body))
		in, err := raft.DecodeMessage(data, 2)
		if err != nil {
			return
		}
		if again := raft.AppendMessage(nil, in.From, 2, in.Message); !bytes.Equal(again, data) {
			t.Fatalf("%x and %x both mean %+v", again, data, in.Message)
		}
	})
}
