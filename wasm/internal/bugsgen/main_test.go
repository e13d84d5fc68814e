package main

import (
	"bytes"
	"os"
	"testing"
)

// The committed TypeScript files match the Go source.
func TestTextsAreCurrent(t *testing.T) {
	for name, want := range map[string][]byte{
		"bugs.ts": generateCatalogue(), "properties.ts": generateProperties(), "sources.ts": generateSources(),
	} {
		got, err := os.ReadFile("../../../web/src/engine/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s is out of date: run go generate ./tools/... and commit it", name)
		}
	}
}
