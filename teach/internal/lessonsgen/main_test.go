package main

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/teach/internal/markdown"
)

func TestOutputIsCurrent(t *testing.T) {
	files, err := generate()
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range files {
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is out of date: run make generate and commit it (%v)", path, err)
		}
	}
}

func TestBugsAreChecked(t *testing.T) {
	for names, want := range map[string]string{
		"commit-old-trem":                 `did you mean "commit-old-term"?`,
		"commit-old-term commit-old-term": "commit-old-term belongs to 01-x already",
	} {
		text := &lessonText{Name: "01-x", Lesson: &markdown.Lesson{Bugs: strings.Fields(names)}}
		if _, err := formatBugLinks([]*lessonText{text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", names, err, want)
		}
	}
}
