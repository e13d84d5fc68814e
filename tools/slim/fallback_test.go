package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// A module that slim does not recognise is copied unchanged, with one line that says so, and it
// still runs.
func TestUnknownModulesAreCopied(t *testing.T) {
	module := buildTestProgram(t)
	for name, test := range map[string]struct {
		module []byte
		runs   bool
	}{
		// With another magic number, the runtime refuses to start.
		"another function table": {replaceOnce(t, module, tableMagic, "\xf2"+tableMagic[1:]), false},
		"other data segments":    {withExplicitMemory(t, module), true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			in, out := filepath.Join(dir, "in.wasm"), filepath.Join(dir, "out.wasm")
			if err := os.WriteFile(in, test.module, 0o600); err != nil {
				t.Fatal(err)
			}

			var log strings.Builder
			if err := run(in, out, &log); err != nil {
				t.Fatal(err)
			}
			if text := log.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, " MB to download: this version of Go writes ") {
				t.Errorf("the log is %q", text)
			}
			if got, err := os.ReadFile(out); err != nil || !bytes.Equal(got, test.module) {
				t.Errorf("the module has changed (%v)", err)
			}
			if test.runs {
				checkRuns(t, out)
			}
		})
	}
}

// With an unknown release of Go, even a module that looks familiar is copied.
func TestUnknownRelease(t *testing.T) {
	module := buildTestProgram(t)
	defer func(r string) { goruntime.Release = r }(goruntime.Release)
	goruntime.Release = "go1.99"
	t.Setenv("CASTAWAY_TRY_GO", "")
	name := filepath.Join(t.TempDir(), "engine.wasm")
	var log strings.Builder
	if err := errors.Join(os.WriteFile(name, module, 0o600), run(name, name, &log)); err != nil {
		t.Fatal(err)
	}
	if got, _ := os.ReadFile(name); !bytes.Equal(got, module) || !strings.Contains(log.String(), "go1.99 is not supported") {
		t.Errorf("got %d of %d bytes, and the log %q", len(got), len(module), log.String())
	}
}

// The modules of the installed Go are recognised, and the smaller ones run.
func TestInstalledGoIsSupported(t *testing.T) {
	module := buildTestProgram(t)
	slim, err := shrink(module)
	if err != nil {
		t.Fatalf("slim does not support the format of this version of Go: %v", err)
	}
	if before, after := gzipSize(module), gzipSize(slim); after >= before {
		t.Errorf("the download grew from %d to %d bytes", before, after)
	}

	out := filepath.Join(t.TempDir(), "slim.wasm")
	if err := os.WriteFile(out, slim, 0o600); err != nil {
		t.Fatal(err)
	}
	checkRuns(t, out)
}

// Damaged tables give an error or a smaller table, and never a panic.
func TestDamagedTables(t *testing.T) {
	whole := dataOf(t, buildTestProgram(t))
	at := bytes.Index(whole, []byte(tableMagic))
	if at < 0 {
		t.Fatal("there is no function table")
	}

	first := at + int(binary.LittleEndian.Uint64(whole[at+headerSize-8:]))
	for _, place := range []int{at + 8, first} { // the words of the header, and those of the functions
		for offset := 0; offset < 64; offset += 4 {
			for _, value := range []uint32{0, 1 << 20, 1<<32 - 1} {
				damaged := memory(bytes.Clone(whole))
				binary.LittleEndian.PutUint32(damaged[place+offset:], value)
				if table, err := stripTraceData(damaged); err == nil {
					_, _ = table.removeIndex()
				}
			}
		}
	}
}

// dataOf returns the initial memory of a module.
func dataOf(t *testing.T, module []byte) memory {
	t.Helper()
	sections, err := readSections(module)
	if err != nil {
		t.Fatal(err)
	}

	i := slices.IndexFunc(sections, func(s section) bool { return s.id == dataSection })
	m, err := readData(sections[i].body)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// buildTestProgram compiles the test program to WebAssembly.
func buildTestProgram(t *testing.T) []byte {
	t.Helper()
	goruntime.SkipIfUnknown(t)
	out := filepath.Join(t.TempDir(), "whole.wasm")
	build := exec.Command("../scripts/for-wasm", "go", "build", "-o", out, "./testdata/program")
	if text, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, text)
	}
	module, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	return module
}

// checkRuns runs the compiled test program under Node.
func checkRuns(t *testing.T, module string) {
	t.Helper()
	out, err := exec.Command("../scripts/in-node", module).CombinedOutput()
	if string(out) != "recovered: true 2000\n" {
		t.Errorf("under Node it prints %q (%v)", out, err)
	}
}

func replaceOnce(t *testing.T, module []byte, old, by string) []byte {
	t.Helper()
	if bytes.Count(module, []byte(old)) != 1 {
		t.Fatalf("%q occurs %d times", old, bytes.Count(module, []byte(old)))
	}
	return bytes.Replace(module, []byte(old), []byte(by), 1)
}

// withExplicitMemory returns the same module with another encoding of its data: each segment names
// the memory that it belongs to.
func withExplicitMemory(t *testing.T, module []byte) []byte {
	t.Helper()
	out := []byte(preamble)
	for rest := module[len(preamble):]; len(rest) > 0; {
		id := rest[0]
		r := reader{b: rest[1:]}
		body := r.bytes(r.uint())
		if id == dataSection {
			body = addMemoryIndexes(body)
		}
		out = binary.AppendUvarint(append(out, id), uint64(len(body)))
		out = append(out, body...)
		rest = r.b
		if r.err != nil {
			t.Fatal(r.err)
		}
	}
	return out
}

// addMemoryIndexes adds the number of the memory to each segment of a data section.
func addMemoryIndexes(section []byte) []byte {
	r := reader{b: section}
	n := r.uint()
	out := binary.AppendUvarint(nil, uint64(n))
	for range n {
		r.byte()
		begin := r.b
		r.byte()
		r.int()
		r.byte()
		r.bytes(r.uint())
		out = append(out, 2, 0) // mode 2: the number of the memory follows, which is 0
		out = append(out, begin[:len(begin)-len(r.b)]...)
	}
	return out
}
