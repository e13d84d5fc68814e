package main

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
)

func TestOutputIsCurrent(t *testing.T) {
	want, err := generateTypeScript(examples.Questions())
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(outputFile); err != nil || !bytes.Equal(got, want) {
		t.Errorf("questions.ts is out of date: run make generate and commit it (%v)", err)
	}
}

func TestAnswerInAnyQuotes(t *testing.T) {
	for words, want := range map[string]string{
		`'It steps down.'`:       "It steps down.",
		`"It doesn't know."`:     "It doesn't know.",
		`"Say \"no\" # answer."`: `Say "no" # answer.`,
		`No`:                     "No",
	} {
		q, err := readQuestion("castaway 1\r\n# Why?\r\n# And how?\r\nat 1s say 'Watch.'\r\nat 2s  say " + words +
			"  #answer\r\nrun 2s\r\n")
		if err != nil || q != (question{"Why? And how?", want}) {
			t.Errorf("%s gives %+v, %v", words, q, err)
		}
	}
}

func TestIncompleteQuestion(t *testing.T) {
	for text, want := range map[string]string{
		"castaway 1\nat 1s say No # answer\nrun 1s\n":           "the question is missing",
		"castaway 1\n# Why?\nat 1s say No\nrun 1s\n":            "the answer is missing",
		"castaway 1\n# Why?\nat 1s crash S1 # answer\nrun 1s\n": "the answer is missing",
	} {
		if _, err := readQuestion(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q for\n%s", err, want, text)
		}
	}
}
