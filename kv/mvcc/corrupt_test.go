package mvcc

import (
	"bytes"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

// A corrupt value differs from the right one wherever the store is read, and only hashes show it.
func TestCorrupt(t *testing.T) {
	s := New()
	for _, value := range []string{"old", "0"} {
		if _, err := s.Apply(kv.PutRequest{Key: "a", Value: value}); err != nil {
			t.Fatal(err)
		}
	}

	right := s.Clone()
	if s.Corrupt("b") || !s.Corrupt("a") {
		t.Fatal("b is corrupt, or a is not")
	}

	var file bytes.Buffer
	if err := s.Save(&file); err != nil {
		t.Fatal(err)
	}

	restored, err := Restore(&file)
	if err != nil {
		t.Fatal(err)
	}

	for _, x := range []struct {
		name  string
		store *Store
		want  string
	}{{"corrupt", s, "1"}, {"restored", restored, "1"}, {"clone", right, "0"}} {
		checkStore(t, x.store)
		got, err := x.store.Range(kv.RangeRequest{Key: "a"})
		if err != nil || got.KVs[0].Value != x.want || got.KVs[0].ModRevision != 3 || x.store.LatestEvents()[0].KV.Value != x.want {
			t.Errorf("%s: got %+v (%v), latest %+v; want the value %s", x.name, got, err, x.store.LatestEvents(), x.want)
		}
		if same := x.store.Hash() == right.Hash(); same != (x.want == "0") {
			t.Errorf("%s: the hash is that of the right store: %t", x.name, same)
		}
		before, _ := x.store.HashAt(2)
		if want, _ := right.HashAt(2); before != want {
			t.Errorf("%s: an earlier revision has changed", x.name)
		}
	}
}
