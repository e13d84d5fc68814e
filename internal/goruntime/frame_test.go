package goruntime

import (
	"slices"
	"testing"
)

func TestNames(t *testing.T) {
	for function, want := range map[string]string{
		"6.5840/raft1.(*Raft).ticker":                               "(*Raft).ticker",
		"6.5840/raft1.(*Raft).ticker.func1.2":                       "(*Raft).ticker",
		"6.5840/raft1.(*Raft).ticker.(*Raft).startElection.func3":   "(*Raft).startElection",
		"6.5840/raft1.(*Raft).ticker.func1.(*Raft).startElection.2": "(*Raft).startElection",
		"example.com/raft.Make":                                     "Make",
		"example.com/raft.call[...]":                                "call",
		"example.com/raft.call[...].func1":                          "call",
		"example.com/raft.Log[...].Last":                            "Last",
		"example.com/raft.(*Log[...]).Append-range1":                "(*Log[...]).Append",
		"example.com/raft.sum[go.shape.[]int].func1":                "sum",
		"main.(*T[go.shape.int]).M[go.shape.string]":                "(*T[...]).M",
		"main.(*T[...]).M[...].func1":                               "(*T[...]).M",
		"main.(*T).M[go.shape.map[string]func(a.B)]":                "(*T).M",
		"main.T[go.shape.[2]int].M[go.shape.[]a.B]":                 "M",
		"main.f[go.shape.int].(*T[go.shape.int]).M.func2":           "(*T[...]).M",
		"github.com/somebody/some.thing/raft.(*Raft).sendHeartbeat": "(*Raft).sendHeartbeat",
	} {
		if got := (Frame{Function: function}).FuncName(); got != want {
			t.Errorf("%s is called %s, want %s", function, got, want)
		}
	}
}

// With -trimpath, only the list of modules tells a module without a dot from the standard library.
func TestIsStandardWithTrimpath(t *testing.T) {
	if !slices.Contains(modules, "github.com/castaway-kv/castaway") {
		t.Errorf("the modules of this test are %q", modules)
	}
	defer func(dir string, paths []string) {
		stdlibDir = dir
		modules = paths
	}(stdlibDir, modules)
	stdlibDir = ""
	modules = []string{"raft", "run"}

	for file, want := range map[string]bool{
		"runtime/proc.go": true, "sync/mutex.go": true,
		"raft/raft.go": false, "run/kv/server.go": false, "example.com/raft@v1.0.0/raft.go": false,
	} {
		if got := (Frame{File: file}).IsStandard(); got != want {
			t.Errorf("%s: got %t, want %t", file, got, want)
		}
	}
}
