package scenario

import (
	"fmt"
	"slices"
)

// reader returns the words of a statement one by one.
type reader struct {
	remaining []word
	// sc is the scenario, as far as it has been read.
	sc *Scenario
	// at is where the word that was read last begins in the line, in bytes; errors refer to
	// it. end is where the last word of the line ends.
	at, end int
	// depth is the number of events that an action waits for.
	depth int
}

func newReader(words []word, sc *Scenario) *reader {
	r := &reader{remaining: words, sc: sc}
	if len(words) > 0 {
		r.at, r.end = words[0].at, words[len(words)-1].end
	}
	return r
}

func (r *reader) empty() bool { return len(r.remaining) == 0 }

// peek returns the next word, or "" at the end.
func (r *reader) peek() string {
	if r.empty() {
		return ""
	}
	return r.remaining[0].text
}

// next reads one word. If there is none, the error names what was expected.
func (r *reader) next(expected string) (string, error) {
	if r.empty() {
		r.at = r.end
		return "", fmt.Errorf("the line ends too early: expected %s", expected)
	}
	w := r.remaining[0]
	r.remaining, r.at = r.remaining[1:], w.at
	return w.text, nil
}

// take reads the next word only if it equals text.
func (r *reader) take(text string) bool {
	if r.empty() || r.remaining[0].literal || r.remaining[0].text != text {
		return false
	}
	r.at, r.remaining = r.remaining[0].at, r.remaining[1:]
	return true
}

// atEnd returns an error if there are more words.
func (r *reader) atEnd() error {
	if r.empty() {
		return nil
	}
	r.at = r.remaining[0].at
	return fmt.Errorf("unexpected %s: expected the end of the line", quote(r.peek()))
}

// choice reads one word, which must be in valid.
func (r *reader) choice(kind string, valid ...string) (string, error) {
	if r.empty() {
		return r.next(oneOf(valid))
	}
	text, _ := r.next("")
	if !slices.Contains(valid, text) {
		return "", unknown(kind, text, valid)
	}
	return text, nil
}

// value reads one word and parses it.
func value[T any](r *reader, expected string, parse func(string) (T, error)) (T, error) {
	text, err := r.next(expected)
	if err != nil {
		var none T
		return none, err
	}
	return parse(text)
}

// text reads one word that must not be empty.
func (r *reader) text(expected string) (string, error) {
	text, err := r.next(expected)
	if err == nil && text == "" {
		err = fmt.Errorf("expected %s, found an empty word", expected)
	}
	return text, err
}
