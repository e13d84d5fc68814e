package main

import (
	"bytes"
	"os"
	"testing"
)

// The committed texts of the page are those of the Go source.
func TestTextsAreCurrent(t *testing.T) {
	for name, want := range map[string][]byte{"bugs.ts": catalogue(), "properties.ts": properties()} {
		got, err := os.ReadFile("../../web/src/engine/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s is out of date: run go generate ./tools/... and commit it", name)
		}
	}
}
