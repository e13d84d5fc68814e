package tail

import "testing"

func TestMemoryIsBounded(t *testing.T) {
	b := Buffer{Limit: 1 << 20}
	for range 50 {
		_, _ = b.Write(make([]byte, 100_000))
	}
	if cap(b.bytes) > 3*b.Limit || b.Omitted() != 5_000_000-int64(b.Limit) {
		t.Errorf("it holds %d bytes, and has omitted %d", cap(b.bytes), b.Omitted())
	}
}
