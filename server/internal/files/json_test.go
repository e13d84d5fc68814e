package files

import (
	"encoding/json"
	"testing"

	"pgregory.net/rapid"
)

// The marker is read and written as package encoding/json would.
func TestMarkerIsJSON(t *testing.T) {
	type saved struct {
		Record    uint64 `json:"record"`
		RecordCRC uint32 `json:"record_crc"`
		Volume    uint64 `json:"volume"`
		Cluster   uint64 `json:"cluster_id,string"`
		HadAuth   bool   `json:"had_auth,omitzero"`
		Checksum  uint32 `json:"checksum"`
	}
	rapid.Check(t, func(t *rapid.T) {
		m := rapid.Make[Marker]().Draw(t, "marker")
		s := saved{m.Record, m.RecordCRC, m.Volume, m.Cluster, m.HadAuth, m.checksum()}
		if want, _ := json.Marshal(s); string(m.encode()) != string(want)+"\n" {
			t.Errorf("%s, want %s", m.encode(), want)
		}

		indented, _ := json.MarshalIndent(s, "\r", "\t ")
		if got, err := decodeMarker(indented); got != m || err != nil {
			t.Errorf("%s is read as %+v, %v", indented, got, err)
		}
	})
}

func TestMalformedJSON(t *testing.T) {
	for _, text := range []string{
		``, `{`, `[]`, `{"n":1`, `{"n":1,}`, `{,"n":1}`, `{"n" 1}`, `{n:1}`, `{"n":}`, `{"n":1 "s":""}`, `{"n":1}{}`,
		`{"n":"1"}`, `{"n":1.5}`, `{"n":9223372036854775808}`, `{"n":{}}`, `{"s":1}`, `{"s":"a}`, `{"s":"\n"}`, `{"b":1}`,
	} {
		o := ParseObject([]byte(text))
		n, s, b := o.Int("n"), o.Text("s"), o.Bool("b")
		if o.IsValid() {
			t.Errorf("%s is read as %d, %q, and %t", text, n, s, b)
		}
	}
	for _, text := range []string{``, `{}`, `[{}`, `[{},]`, `[{}{}]`, `[1]`, `[{}]]`} {
		if objects := ParseObjects([]byte(text)); objects != nil {
			t.Errorf("%s is read as %d objects", text, len(objects))
		}
	}
}

func TestArrayOfObjects(t *testing.T) {
	objects := ParseObjects([]byte(` [ {"s": "a, b: {c}", "n": -2} , {"n": null, "other": true} ]` + "\n"))
	if len(objects) != 2 {
		t.Fatalf("%d objects", len(objects))
	}
	if o := objects[0]; o.Text("s") != "a, b: {c}" || o.Int("n") != -2 || o.Bool("absent") || !o.IsValid() || o.HasUnread() {
		t.Errorf("the first is %+v", o)
	}
	if o := objects[1]; o.Int("n") != 0 || !o.IsValid() || !o.HasUnread() {
		t.Errorf("the second is %+v", o)
	}
}
