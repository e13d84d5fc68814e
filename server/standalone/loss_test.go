package standalone

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// image is a copy of the files of a data directory, by their paths in it.
type image map[string][]byte

func readImage(t *testing.T, dir string) image {
	t.Helper()
	copied := image{}
	if err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		if len(data) == files.SegmentSize { // a sector of the allocated zeros stands for all of them
			data = slices.Clone(data[:min(writtenBytes(data)+512, files.SegmentSize)])
		}
		copied[name] = data
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return copied
}

// write replaces the contents of dir by the image.
func (m image) write(t *testing.T, dir string) {
	t.Helper()
	err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700))
	for name, data := range m {
		file := filepath.Join(dir, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, data, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (m image) newestVolume() (newest string) {
	for name := range m {
		if strings.HasPrefix(name, "log/") {
			newest = max(newest, path.Dir(name))
		}
	}
	return newest
}

// usedDirectory is the past of a data directory: its files and its keys after each step.
type usedDirectory struct {
	identity Identity
	images   []image
	states   [][]kv.KeyValue
}

// useDirectory lets a node take random steps in dir. Each put gives a state that there has not been before, in this or
// another directory.
func useDirectory(t *testing.T, rt *rapid.T, dir string) (u usedDirectory) {
	t.Helper()
	config := Config{Dir: dir, MarkerDelay: time.Hour}
	n := open(t, config)
	u.identity = n.Identity()
	record := func() { u.images = append(u.images, readImage(t, dir)) }
	record()
	u.states = append(u.states, nil)

	steps := []string{"put", "put", "put", "large put", "snapshot", "restart", "crash"}
	for i, step := range rapid.SliceOfN(rapid.SampledFrom(steps), 1, 8).Draw(rt, "steps") {
		var err error
		key := fmt.Sprint(filepath.Base(dir), i)
		switch step {
		case "put":
			put(t, n, key, "v")
		case "large put": // it fills a file of the log
			put(t, n, key, strings.Repeat("v", files.SegmentSize))
		case "snapshot":
			err = n.Defragment(t.Context())
		case "restart":
			err = n.Close()
			record()
			u.states = append(u.states, u.states[len(u.states)-1])
			n = open(t, config)
		case "crash":
			err = n.Close()
			u.images[len(u.images)-1].write(t, dir)
			n = open(t, config)
		}
		if err != nil {
			rt.Fatal(err)
		}
		record()
		u.states = append(u.states, allPairs(t, n))
	}

	if err := n.Close(); err != nil {
		rt.Fatal(err)
	}
	if rapid.Bool().Draw(rt, "stops cleanly") {
		record()
		u.states = append(u.states, u.states[len(u.states)-1])
	}
	return u
}

// damage returns the last image, with any files deleted, emptied, truncated, extended or replaced by an older copy.
func (u *usedDirectory) damage(rt *rapid.T) image {
	damaged := maps.Clone(u.images[len(u.images)-1])
	all := image{}
	for _, m := range u.images {
		maps.Copy(all, m)
	}

	// Old copies from one moment fit together best, and so are hardest to detect.
	backup := u.images[rapid.IntRange(0, len(u.images)-1).Draw(rt, "backup")]
	changes := []string{"backup", "backup", "delete", "empty", "truncate", "extend", "older"}
	changes = append(changes, slices.Repeat([]string{"keep"}, rapid.IntRange(1, 20).Draw(rt, "weight of keep"))...)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		data, exists := damaged[name]
		switch rapid.SampledFrom(changes).Draw(rt, name) {
		case "backup":
			data, exists = backup[name]
		case "older":
			data, exists = u.images[rapid.IntRange(0, len(u.images)-1).Draw(rt, "image")][name]
		case "delete":
			exists = false
		case "empty":
			data = nil
		case "truncate":
			data = data[:rapid.IntRange(0, len(data)).Draw(rt, "size")]
		case "extend":
			data = slices.Concat(data, make([]byte, rapid.IntRange(1, 1000).Draw(rt, "zeros")))
		}

		damaged[name] = data
		if !exists {
			delete(damaged, name)
		}
	}
	return damaged
}

// findEvidence returns what shows that damaged is not from a crash during the given step or before it, or "".
func (u *usedDirectory) findEvidence(damaged image, step int) string {
	past := u.images[:step+1]
	if !slices.ContainsFunc(past, func(m image) bool {
		// A marker that has lost only its newline is still intact.
		isSame := bytes.Equal(bytes.TrimSpace(m[files.MarkerFile]), bytes.TrimSpace(damaged[files.MarkerFile]))
		return isSame && m.newestVolume() >= damaged.newestVolume()
	}) {
		return files.MarkerFile
	}

	for name, data := range damaged {
		// After a crash, any file of a volume may exist, with a part of a record.
		length, n := binary.Uvarint(data)
		if strings.HasPrefix(name, "log/") && (length == 0 || uint64(len(data)-n) < length) {
			continue
		}
		if !slices.ContainsFunc(past, func(m image) bool {
			old, exists := m[name]
			return exists && bytes.HasPrefix(old, bytes.TrimRight(data, "\x00"))
		}) {
			return name
		}
	}
	return ""
}

// Whatever happens to the files of a directory, the node serves all that it has acknowledged, or refuses to start.
// Verify agrees, and a repair helps. The exception is a directory that is empty, or as it may have been earlier.
func TestAnyLossOfFiles(t *testing.T) {
	depth.FewerChecks(t)
	useTmpfs(t)
	base := t.TempDir()
	outcomes := map[string]int{}
	rapid.Check(t, func(rt *rapid.T) {
		dir := filepath.Join(base, "data")
		image{}.write(t, dir)
		u := useDirectory(t, rt, dir)
		outcomes[u.check(t, rt, dir, u.images[len(u.images)-1])+" without damage"]++
		for range 5 {
			outcomes[u.check(t, rt, dir, u.damage(rt))]++
		}
	})

	t.Log(outcomes)
	if outcomes["complete"] == 0 || outcomes["refused"] == 0 || outcomes["refused without damage"] > 0 {
		t.Error("expected both outcomes after damage, and no refusal without it")
	}
}

// check starts a node on a damaged image, and returns the outcome.
func (u *usedDirectory) check(t *testing.T, rt *rapid.T, dir string, damaged image) string {
	t.Helper()
	damaged.write(t, dir)
	report, verifyErr := Verify(dir)
	n, err := Open(Config{Dir: dir})
	if err != nil {
		if !errors.As(err, new(*DamagedError)) || !errors.As(verifyErr, new(*DamagedError)) {
			rt.Fatalf("Open: %v\nVerify: %v", err, verifyErr)
		}
		if state, reusesRevision := checkRepair(t, err.Error(), dir, u.states); reusesRevision {
			// That is only right if the log and its marker look exactly as they did before the lost write.
			firstLost := slices.IndexFunc(u.states, func(s []kv.KeyValue) bool { return len(s) > len(u.states[state]) })
			log := maps.Clone(damaged)
			maps.DeleteFunc(log, func(name string, _ []byte) bool {
				return name != files.MarkerFile && !strings.HasPrefix(name, "log/")
			})
			if evidence := u.findEvidence(log, firstLost); evidence != "" {
				rt.Fatalf("the repair reuses the revision of step %d, although %s shows the loss", firstLost, evidence)
			}
		}
		return "refused"
	}

	served := allPairs(t, n)
	if err := n.Close(); err != nil {
		rt.Fatal(err)
	}
	_, hasIdentity := damaged[files.IdentityFile]
	if !hasIdentity && damaged.newestVolume() == "" && errors.Is(verifyErr, fs.ErrNotExist) && len(served) == 0 {
		return "new"
	}
	if verifyErr != nil || report.Keys != int64(len(served)) || n.Identity() != u.identity {
		rt.Fatalf("the node %v, which was %v, serves %d keys; Verify: %+v, %v", n.Identity(), u.identity, len(served), report, verifyErr)
	}

	firstLost := slices.IndexFunc(u.states, func(state []kv.KeyValue) bool { return len(state) > len(served) })
	if !slices.ContainsFunc(u.states, func(state []kv.KeyValue) bool { return reflect.DeepEqual(state, served) }) {
		rt.Fatalf("the node serves %d keys that it never had together", len(served))
	}
	if firstLost < 0 {
		return "complete"
	}
	if evidence := u.findEvidence(damaged, firstLost); evidence != "" {
		rt.Fatalf("the node has lost the put of step %d, although %s shows that", firstLost, evidence)
	}
	return "earlier"
}

// With any mixture of the files of two directories, the node refuses to start, or serves only keys that belong to its
// identity. A repair may combine the data of both, but the node starts afterward.
func TestAnyMixtureOfDirectories(t *testing.T) {
	useTmpfs(t)
	base := t.TempDir()
	refused := 0
	depth.FewerChecks(t)
	rapid.Check(t, func(rt *rapid.T) {
		var images []image
		states := map[Identity][][]kv.KeyValue{}
		for _, name := range []string{"first", "second"} {
			dir := filepath.Join(base, name)
			image{}.write(t, dir)
			u := useDirectory(t, rt, dir)
			images = append(images, u.images[len(u.images)-1])
			states[u.identity] = u.states
		}

		dir := filepath.Join(base, "mixed")
		images[0].write(t, dir)
		if isRefused(t, rt, dir, states) {
			rt.Fatal("an unmixed directory is refused")
		}
		for range 4 {
			mix(rt, images).write(t, dir)
			if isRefused(t, rt, dir, states) {
				refused++
				repairMixture(rt, dir)
			}
		}
	})

	if refused == 0 {
		t.Error("no mixture was refused")
	}
}

// isRefused reports whether Open and Verify call dir damaged. Otherwise the node must serve a state of its identity.
func isRefused(t *testing.T, rt *rapid.T, dir string, states map[Identity][][]kv.KeyValue) bool {
	t.Helper()
	_, verifyErr := Verify(dir)
	n, err := Open(Config{Dir: dir})
	if errors.As(err, new(*DamagedError)) && errors.As(verifyErr, new(*DamagedError)) {
		return true
	}
	if err != nil || verifyErr != nil {
		rt.Fatalf("Open: %v\nVerify: %v", err, verifyErr)
	}

	served := allPairs(t, n)
	if err := n.Close(); err != nil {
		rt.Fatal(err)
	}
	if !slices.ContainsFunc(states[n.Identity()], func(s []kv.KeyValue) bool { return reflect.DeepEqual(s, served) }) {
		rt.Fatalf("the node serves %d keys that it never had together", len(served))
	}
	return false
}

// repairMixture checks that dir can be repaired and opened.
func repairMixture(rt *rapid.T, dir string) {
	plan, err := PlanRepair(dir)
	if err != nil {
		rt.Fatal(err)
	}
	if err := errors.Join(plan.Apply(), plan.Close()); err != nil {
		rt.Fatal(err)
	}

	n, err := Open(Config{Dir: dir})
	if err != nil {
		rt.Fatal("after the repair: ", err)
	}
	if err := n.Close(); err != nil {
		rt.Fatal(err)
	}
}

// mix takes each file, or its absence, from one of the images.
func mix(rt *rapid.T, images []image) image {
	mixed := image{}
	for _, m := range images {
		maps.Copy(mixed, m)
	}

	for _, name := range slices.Sorted(maps.Keys(mixed)) {
		data, exists := images[rapid.IntRange(0, len(images)-1).Draw(rt, name)][name]
		mixed[name] = data
		if !exists {
			delete(mixed, name)
		}
	}
	return mixed
}

// Two directories can have the same past, and logs of the same length. The log of one is still refused in the other.
func TestLogOfRelatedDirectory(t *testing.T) {
	original := withSnapshot(t)
	n := open(t, Config{Dir: original})
	state, err := n.State(t.Context())
	if err := errors.Join(err, n.Close()); err != nil {
		t.Fatal(err)
	}

	for name, create := range map[string]func(dir string) error{
		"copied":   func(dir string) error { return os.CopyFS(dir, os.DirFS(original)) },
		"restored": func(dir string) error { return Restore(dir, state.Clone(), 0) },
	} {
		t.Run(name, func(t *testing.T) {
			ours, theirs := t.TempDir(), t.TempDir()
			for _, dir := range []string{ours, theirs} {
				if err := create(dir); err != nil {
					t.Fatal(err)
				}
				n := open(t, Config{Dir: dir})
				put(t, n, "k1", dir)
				if err := n.Close(); err != nil {
					t.Fatal(err)
				}
			}

			log := filepath.Join(ours, "log")
			if err := errors.Join(os.RemoveAll(log), os.Rename(filepath.Join(theirs, "log"), log)); err != nil {
				t.Fatal(err)
			}
			if _, err := Verify(ours); !strings.Contains(fmt.Sprint(err), "its log is not the one that synced.json describes") {
				t.Errorf("Verify: %v", err)
			}
			expectRepaired(t, ours)
		})
	}
}
