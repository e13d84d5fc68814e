package wire

import (
	"errors"
	"strings"
	"testing"
	"unsafe"
)

var errMalformed = errors.New("malformed")

func TestSharing(t *testing.T) {
	for _, c := range []struct {
		size, length int
		shared       bool
	}{{1000, 900, true}, {2000, 900, false}, {100, 90, false}} {
		data := strings.Repeat("0123456789", c.size/10)
		r := NewStringReader(data, errMalformed)
		r.Text(3)
		if s := r.Text(uint64(c.length)); s != data[3:][:c.length] || (unsafe.StringData(s) == unsafe.StringData(data[3:])) != c.shared {
			t.Errorf("%+v: wrong contents or sharing: %q", c, s)
		}
	}
}

func TestReader(t *testing.T) {
	r := NewReader([]byte("\xac\x02\x03keyrest"), errMalformed)
	if n, s := r.Uvarint(), r.Text(r.Uvarint()); n != 300 || s != "key" || r.Remaining() != 4 || r.Err() != nil {
		t.Errorf("got %d, %q, %d bytes left, %v", n, s, r.Remaining(), r.Err())
	}
	if s := r.Text(4); s != "rest" || r.End() != nil {
		t.Errorf("got %q, %v", s, r.End())
	}
}

func TestReaderFails(t *testing.T) {
	for _, tc := range []struct{ data, why string }{
		{"", "byte 0 of 0: ends too early"},
		{"\x80", "byte 0 of 1: ends too early"},
		{"\x81\x00", "longer than it needs to be"},
		{"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02", "more than 64 bits"},
		{"\x05key", "byte 1 of 4: a string of 5 bytes, only 3 left"},
		{"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", "a string of 18446744073709551615 bytes, only 0 left"},
		{"\x03key.", "byte 4 of 5: 1 bytes after its end"},
	} {
		r := NewReader([]byte(tc.data), errMalformed)
		r.Text(r.Uvarint())
		if err := r.End(); !errors.Is(err, errMalformed) || !strings.Contains(err.Error(), tc.why) {
			t.Errorf("%q: got %v, want an error with %q", tc.data, err, tc.why)
		}
		if n, s := r.Uvarint(), r.Text(1); n != 0 || s != "" {
			t.Errorf("%q: after the error came %d and %q", tc.data, n, s)
		}
	}
}
