package raft_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raft"
)

// Logs on disk contain these bytes.
func TestEntryEncoding(t *testing.T) {
	entries := []raft.Entry{
		{Term: 4, Index: 4, Request: raft.RequestID{Member: 3, Incarnation: 2, Sequence: 1}, Data: "x"},
		{Term: 4, Index: 5, Kind: raft.NoOp},
	}
	const encoded = "\x02" + "\x04\x04\x00\x03\x02\x01\x01x" + "\x04\x05\x01\x00\x00\x00\x00"

	if got := raft.EncodeEntries([]byte("before"), entries); string(got) != "before"+encoded {
		t.Errorf("got %q, want %q", got, "before"+encoded)
	}
	if got, err := raft.DecodeEntries([]byte(encoded)); err != nil || !slices.Equal(got, entries) {
		t.Errorf("decoded to %+v, %v", got, err)
	}
}

func TestDecodeEntriesRefuses(t *testing.T) {
	const huge = "\x80\x80\x80\x80\x80\x80\x01" // allocating this much would crash the test
	for data, want := range map[string]string{
		"":                                    "ends too early",
		huge:                                  "ends too early",
		"\x00\x00":                            "1 bytes after its end",
		"\x01\x04\x04\x03\x00\x00\x00\x00":    "unknown kind of entry 3",
		"\x01\x04\x04\x00\x00\x00\x00" + huge: "a string of",
	} {
		got, err := raft.DecodeEntries([]byte(data))
		if got != nil || !errors.Is(err, raft.ErrMalformed) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, %v; want an error with %q", data, got, err, want)
		}
	}
}
