package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"
)

// An interrupt cancels the command's context. Shrinking then ends with the smallest scenario so far.
func TestShrinkInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	endsItself.Store(false)
	name := filepath.Join(t.TempDir(), "shrunk.scenario")
	var out bytes.Buffer
	args := []string{"fuzz", "shrink", "../../examples/bugs/commit-old-term.scenario", "--out", name}
	if status := run(ctx, args, nil, &out, t.Output()); status != statusOK {
		t.Fatalf("exit status %d", status)
	}
	if !endsItself.Load() {
		t.Error("an interrupt would end the process instead of canceling the context")
	}
	saved, err := os.ReadFile(name)
	if err != nil || !bytes.Equal(saved, out.Bytes()) || !bytes.Contains(saved, []byte("\nbug commit-old-term\n")) {
		t.Errorf("printed\n%s\nand saved (%v)\n%s", &out, err, saved)
	}
}
