package display

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func TestTruncate(t *testing.T) {
	for in, want := range map[string]string{"": "", "äöü": "äöü", "äöüß": "äö…", "a\xff": "a\ufffd"} {
		if got := Truncate(in, 3); got != want {
			t.Errorf("Truncate(%q, 3) = %q, want %q", in, got, want)
		}
	}
}

func TestSentence(t *testing.T) {
	sc, err := scenario.Parse("castaway 1\nclient anna manual\nrun 1s\n")
	if err != nil {
		t.Fatal(err)
	}

	w, err := raftsim.New(sc.Config())
	if err != nil {
		t.Fatal(err)
	}

	for in, want := range map[string]string{"anna reads": "anna reads.", "it is 'client 0'.": "It is 'client 0'."} {
		if got := Sentence(w, in); got != want {
			t.Errorf("Sentence(%q) = %q, want %q", in, got, want)
		}
	}
}
