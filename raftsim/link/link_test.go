package link

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func mustParse(t interface{ Fatalf(string, ...any) }, text string) *scenario.Scenario {
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return s
}

func mustMake(t interface{ Fatalf(string, ...any) }, text string) *Link {
	l, err := Make(mustParse(t, text), "v1.2.3")
	if err != nil {
		t.Fatalf("%v", err)
	}
	return l
}

// Parse restores a link from a full URL, a fragment, or a fragment without its prefix.
func TestRoundTrip(t *testing.T) {
	for name, text := range examples.All() {
		l := mustMake(t, text)
		for _, form := range []string{l.String(), "https://example.org/play/" + l.String() + "&at=3s", strings.TrimPrefix(l.String(), "#s="), " " + l.String() + "\n"} {
			again, err := Parse(form)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if again.Scenario.String() != text || again.Engine != "v1.2.3" || !slices.Equal(again.Marks, l.Marks) || len(l.Marks) < evenMarks {
				t.Errorf("%s: %+v came back as %+v", name, l, again)
			}
		}
	}
}

// A link of a scenario of thirty lines has at most 1,200 characters.
func TestLength(t *testing.T) {
	for name, text := range examples.All() {
		lines := strings.Count(text, "\n")
		link := mustMake(t, text).String()
		t.Logf("%s: %d lines, %d bytes: a link of %d characters", name, lines, len(text), len(link))
		if len(link) > 1200*max(lines, 30)/30 {
			t.Errorf("%s: a link of %d characters for %d lines", name, len(link), lines)
		}
	}
}

// A run of the same engine passes all marks. A different run fails at the first mark after the
// difference.
func TestReplay(t *testing.T) {
	const text = "castaway 1\nmembers 3\nclient A cas-counter n think 10ms..20ms\nrun 4s\n"
	l := mustMake(t, text)
	other := mustParse(t, strings.Replace(text, "run 4s", "at 1.7s crash leader\nrun 4s", 1))
	for _, test := range []struct {
		s      *scenario.Scenario
		passed int
		want   string
	}{
		{l.Scenario, evenMarks, "exactly the run that was shared"},
		{other, 3, "they differ before 2.000000000 s. The link was made by castaway "},
		{l.Scenario.WithSeed(9), 0, "they differ before 0.500000000 s"},
	} {
		r := NewReplay(l)
		if _, err := scenario.Run(test.s, scenario.Options{AfterStep: r.Observe}); err != nil {
			t.Fatal(err)
		}
		if r.Passed != test.passed || r.Differs != (test.passed < evenMarks) || !strings.Contains(r.Describe("castaway v9"), test.want) {
			t.Errorf("%+v: %s", r, r.Describe("castaway v9"))
		}
	}
}

// encodePayload encodes an arbitrary payload as a link with a valid checksum.
func encodePayload(payload []byte) string {
	var out bytes.Buffer
	w, _ := flate.NewWriterDict(&out, flate.BestCompression, []byte(dictionary))
	_, _ = w.Write(payload)
	_ = w.Close()
	return "#s=2." + base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint32(out.Bytes(), crc32.Checksum(payload, crcTable)))
}

func TestBadLinks(t *testing.T) {
	good := mustMake(t, "castaway 1\nrun 1s\n").String()
	for name, test := range map[string]struct {
		text string
		want error
	}{
		"empty":           {"", ErrNoLink},
		"an address":      {"https://example.org/", ErrNoLink},
		"a scenario":      {"castaway 1\nrun 1.5s\n", ErrNoLink},
		"older":           {strings.Replace(good, "#s=2.", "#s=1.", 1), ErrVersion},
		"newer":           {"#s=3.AAAA", ErrVersion},
		"cut short":       {good[:len(good)-5], ErrDamaged},
		"another letter":  {good[:20] + "A" + good[21:], ErrDamaged},
		"no base64":       {"#s=2.!!!!", ErrDamaged},
		"nothing":         {"#s=2.", ErrDamaged},
		"empty payload":   {encodePayload(nil), ErrDamaged},
		"a bomb":          {encodePayload(make([]byte, 30<<20)), ErrTooLarge},
		"too long":        {strings.Repeat("A", MaxText+1), ErrTooLarge},
		"too many marks":  {encodePayload(append([]byte{0, 255, 255, 3}, make([]byte, 100)...)), ErrDamaged},
		"a mark too late": {encodePayload([]byte{0, 2, 255, 255, 255, 255, 255, 255, 255, 255, 127, 1, 1, 1, 1, 1, 1, 1, 1, 1}), ErrDamaged},
	} {
		if _, err := Parse(test.text); !errors.Is(err, test.want) {
			t.Errorf("%s: %v, want %v", name, err, test.want)
		}
	}

	var problem *scenario.Error
	if _, err := Parse(encodePayload([]byte("\x00\x00castaway 1\nmembers 77\nrun 1s\n"))); !errors.As(err, &problem) || problem.Line != 2 {
		t.Errorf("a bad scenario: %v", err)
	}
	if _, err := Make(mustParse(t, "castaway 1\nrun 1s\n"), strings.Repeat("v", MaxEngine+1)); err == nil {
		t.Error("Make accepted a version longer than MaxEngine")
	}
}

// Arbitrary comments and engine versions survive a round trip.
func TestAnyComment(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		comment := rapid.StringMatching(`[ -~äöü→]{0,300}`).Draw(t, "comment")
		l := &Link{Scenario: mustParse(t, "castaway 1\n# "+comment+"\nrun 1s\n"), Engine: rapid.StringN(0, 20, MaxEngine).Draw(t, "engine")}
		again, err := Parse(l.String())
		if err != nil || again.Scenario.String() != l.Scenario.String() || again.Engine != l.Engine {
			t.Fatalf("%v: %+v", err, again)
		}
	})
}

// Parse terminates on any input, and a link that it accepts survives a round trip.
func FuzzParse(f *testing.F) {
	for _, text := range examples.All() {
		f.Add(mustMake(f, text).String())
	}
	f.Add(encodePayload(make([]byte, 1<<20)))
	f.Add(encodePayload([]byte("\x03v1 \x01\x05abcdcastaway 1\nrun 1s\n")))
	f.Add("#s=2.")
	f.Fuzz(func(t *testing.T, text string) {
		l, err := Parse(text)
		if err != nil {
			return
		}
		again, err := Parse(l.String())
		if err != nil || again.Scenario.String() != l.Scenario.String() || !slices.Equal(again.Marks, l.Marks) {
			t.Errorf("%+v came back as %+v, %v", l, again, err)
		}
	})
}

func BenchmarkParse(b *testing.B) {
	text := mustMake(b, examples.All()["cas-counter"]).String()
	for b.Loop() {
		if _, err := Parse(text); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkBomb measures the rejection of a decompression bomb.
func BenchmarkBomb(b *testing.B) {
	bomb := encodePayload(make([]byte, 100<<20))
	b.ReportAllocs()
	for b.Loop() {
		if _, err := Parse(bomb); err == nil {
			b.Fatal("no error")
		}
	}
}
