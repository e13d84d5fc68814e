package generate

import (
	"flag"
	"math/bits"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/random"
)

// fuzzProfile is the profile of the cases that Go's fuzzer makes.
var fuzzProfile = &Profiles[len(Profiles)-1]

// FuzzWorld turns the bytes of Go's fuzzer into a case and all random choices of its
// simulation, so that code coverage guides the search. BUG=NAME injects a bug, and the test
// fails when the bug is found.
func FuzzWorld(f *testing.F) {
	bug := os.Getenv("BUG")
	if _, ok := bugs.Find(bug); !ok && bug != "" {
		f.Fatalf("BUG=%s: there is no such bug: castaway bugs lists them", bug)
	}

	f.Add([]byte(nil))
	f.Add([]byte("all the same: a short one"))
	f.Fuzz(func(t *testing.T, data []byte) {
		c := fromBytes(fuzzProfile, bug, data)
		o, err := fuzz.Run(&c)
		if err != nil {
			t.Fatalf("the bytes make an invalid case: %v", err)
		}
		b, injected := bugs.Find(bug)
		if o.Property == "" || o.Excuse != "" || (injected && (o.Property != b.Violates || !fuzz.PassesWithoutBug(&c))) {
			return
		}
		t.Fatalf("%s is violated in\n%s", o.Property, shrunkText(&c, o))
	})
}

// caseBytes is the number of bytes at the start of a fuzzer input from which fromBytes generates the case. It is
// fixed, so that mutating these bytes does not shift the later bytes, which decide the simulator's random choices.
const caseBytes = 512

// fromBytes converts data, an input from go test -fuzz, to a test case. The first 512 bytes are the random source for
// Case, and each later byte decides one random choice of the simulator. Fixed seeds take over when data is exhausted.
// bug names a bug to inject, or is "".
func fromBytes(p *Profile, bug string, data []byte) fuzz.Case {
	boundary := min(caseBytes, len(data))
	c := Case(p, bytesSource(data[:boundary]))
	c.Bug = bug
	c.Config.Choices = decodeChoices(&c, data[boundary:])
	return c
}

// bytesSource returns a source that reads its numbers from data, and from a fixed seed when the
// data is used up.
func bytesSource(data []byte) Source {
	rest := mix.NewSource(1)
	return func(label string, n int) int {
		if len(data) == 0 {
			return rest(label, n)
		}

		// Consume as many bytes as n-1 has.
		value := 0
		for limit := n - 1; limit > 0 && len(data) > 0; limit >>= 8 {
			value = value<<8 | int(data[0])
			data = data[1:]
		}
		return value % n
	}
}

// decodeChoices simulates c and uses one byte of data for each random choice, such as a message's latency, until data
// is exhausted. It returns these choices in order.
func decodeChoices(c *fuzz.Case, data []byte) []random.Choice {
	var list []random.Choice
	known := map[random.Key]uint64{}
	x := c.Clone()
	x.Config.Choose = func(k random.Key, n uint64) (uint64, bool) {
		if value, ok := known[k]; ok {
			return value, true
		}

		// Returning false leaves the choice to the seed.
		if len(data) == 0 || n < 2 {
			return 0, false
		}

		value, _ := bits.Mul64(n, uint64(data[0])<<56) // n * data[0] / 256, without overflow
		data = data[1:]
		known[k] = value
		list = append(list, random.Choice{Key: k, Value: value})
		return value, true
	}

	x.Replay(func(w *raftsim.World) {
		w.RunWhile(func(*raftsim.World) bool { return len(data) > 0 }, c.Length)
	})
	return list
}

// shrunkText returns the shortest scenario of a case. While Go's fuzzer is running it returns the
// case unchanged, because the fuzzer shortens its input first, in hundreds of runs.
func shrunkText(c *fuzz.Case, o fuzz.Outcome) string {
	if f := flag.Lookup("test.fuzzworker"); f != nil && f.Value.String() == "true" {
		return c.String()
	}
	s := shrink.New(c, o)
	s.RequireBug = c.Bug != ""
	s.Run()
	return s.Best.Annotated()
}

// Saved inputs of Go's fuzzer still expose their injected bug, and pass without it.
func TestFuzzWorldFinds(t *testing.T) {
	files, err := filepath.Glob("testdata/injected/*")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}

	for _, name := range files {
		data := readInput(t, name)
		b, ok := bugs.Find(filepath.Base(name))
		if !ok {
			t.Fatalf("%s: there is no such bug", name)
		}

		c := fromBytes(fuzzProfile, b.Name, data)
		if o, err := fuzz.Run(&c); err != nil || o.Property != b.Violates || !fuzz.PassesWithoutBug(&c) {
			t.Errorf("%s: %+v, %v: if the bytes now generate a different case, find new ones:\nBUG=%s go test ./fuzz/generate -run '^$' -fuzz FuzzWorld", name, o, err, b.Name)
		}

		right := fromBytes(fuzzProfile, "", data)
		if o, err := fuzz.Run(&right); err != nil || o.Property != "" {
			t.Errorf("%s without its bug: %+v, %v", name, o, err)
		}

		again, err := fuzz.Parse(c.String())
		if err != nil {
			t.Fatal(err)
		}

		before, _ := fuzz.Run(&c)
		if after, err := fuzz.Run(&again); err != nil || after != before {
			t.Errorf("%s: from bytes %+v, from the text %+v, %v", name, before, after, err)
		}
	}
}

// Random bytes find a bug within a few hundred inputs.
func TestRandomBytesFind(t *testing.T) {
	b, _ := bugs.Find("truncate-without-conflict")
	for seed := range uint64(300) {
		rng := mix.NewSource(seed)
		data := make([]byte, caseBytes+400)
		for i := range data {
			data[i] = byte(rng("byte", 256))
		}

		c := fromBytes(fuzzProfile, b.Name, data)
		o, err := fuzz.Run(&c)
		if err != nil {
			t.Fatal(err)
		}
		if o.Property == b.Violates {
			t.Logf("seed %d: %s", seed, shrunkText(&c, o))
			return
		}
	}
	t.Error("no bytes found anything")
}

// readInput reads an input file of Go's fuzzer.
func readInput(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	lines := strings.Split(string(text), "\n")
	if len(lines) < 2 || lines[0] != "go test fuzz v1" {
		t.Fatalf("%s is not an input of the fuzzer", name)
	}

	data, err := strconv.Unquote(strings.TrimSuffix(strings.TrimPrefix(lines[1], "[]byte("), ")"))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return []byte(data)
}

// Changing a byte changes the run.
func TestBytesAffectRun(t *testing.T) {
	data := make([]byte, caseBytes+400)
	for i := range data {
		data[i] = byte(i * 37)
	}

	before := hashOf(t, data)
	differ := 0
	for i := caseBytes; i < len(data); i += 20 {
		data[i] ^= 0x80
		if hashOf(t, data) != before {
			differ++
		}
		data[i] ^= 0x80
	}
	if differ < 5 { // a choice may have no effect, or come after the end
		t.Errorf("%d of 20 bytes made another run", differ)
	}
	if hashOf(t, data) != before {
		t.Error("the same bytes made another run")
	}
}

func hashOf(t *testing.T, data []byte) uint64 {
	t.Helper()
	c := fromBytes(fuzzProfile, "", data)
	o, err := fuzz.Run(&c)
	if err != nil || o.Property != "" {
		t.Fatalf("%+v, %v in\n%s", o, err, c.String())
	}
	return o.Hash
}
