package steps

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
)

func TestFold(t *testing.T) {
	for titles, want := range map[string]string{
		"a a a":             "a×3",
		"a b a b a b a":     "a×1 b×3 a×3",
		"a a new a a":       "a×2 new×1 a×2",
		"a fault a fault a": "a×1 fault×1 a×1 fault×1 a×1",
		"1 2 3 4 5":         "1×1 2×1 3×1 4×1 5×1",

		numbers(1, 50) + "fault " + numbers(51, 99): "1×48 49×1 50×1 fault×1 51×1 52×1 53×45 98×1 99×1",
		numbers(1, 50) + "0 " + numbers(51, 99):     "1×50 0×1 51×47 98×1 99×1",
	} {
		var list List
		for title := range strings.FieldsSeq(titles) {
			list = append(list, Step{Title: title, IsFault: title == "fault"})
		}

		var got []string
		for _, s := range list.Fold() {
			got = append(got, fmt.Sprint(s.Title, "×", 1+s.Repeats))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", titles, got, want)
		}
	}
}

func TestFoldedStepsShowTheirLastValues(t *testing.T) {
	for values, want := range map[string]string{
		"7 7 7":               "put n 7 (and 2 more times)",
		numbers(1, 50):        "put n 1 (and 47 more times, ending with put n 48)",
		numbers(1, 50) + "1 ": "put n 1 (and 48 more times, ending with put n 49)",
	} {
		var list List
		for value := range strings.FieldsSeq(values) {
			list = append(list, Step{Kind: figure.EventRow, Title: "put", Request: "n " + value})
		}
		if got := list.Fold().Fold()[0].String(); got != want {
			t.Errorf("%s: got %q, want %q", values, got, want)
		}
	}
}

func numbers(first, last int) (text string) {
	for n := first; n <= last; n++ {
		text += fmt.Sprint(n, " ")
	}
	return text
}

// Among thousands of steps that can't be folded, a fault, the step after it and that of a rare line remain.
func TestLongRun(t *testing.T) {
	var now time.Duration
	r := NewRecorder(func() time.Duration { return now })
	put := func(source, key string) {
		now += time.Millisecond
		r.Begin(Origin{Client: "c1", Source: source}, kv.PutRequest{Key: key}).End(nil, nil)
	}
	for i := range 10_000 {
		put("busy.go:1", strings.Map(func(digit rune) rune { return digit - '0' + 'a' }, fmt.Sprint(i)))
		switch i {
		case 3000:
			now++
			r.Add(Fault("the fault"))
			put("busy.go:1", "afterwards")
		case 6000:
			put("rare.go:1", "once")
		}
	}

	text := r.Steps().String()
	for _, want := range []string{"the fault", "put afterwards", "put once", "put jjjj", " steps\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
	if lines := strings.Count(text, ". "); lines > maxLines || cap(r.narrator.list) > 6*maxSteps {
		t.Errorf("%d steps are shown, and there is room for %d in memory", lines, cap(r.narrator.list))
	}
}

func TestBriefSteps(t *testing.T) {
	// Each word is a step from the line that its letters name. Faults begin with *.
	for _, c := range []struct{ name, steps, want string }{
		{"few", "a1 *f a2", "a1 *f a2"},
		{"no fault", series(1, 40), series(29, 40)},
		{
			"around a fault", series(1, 20) + "*f " + series(21, 40),
			series(18, 20) + "*f " + series(21, 23) + series(36, 40),
		},
		{"a rare line", series(1, 20) + "b1 " + series(21, 40), "b1 " + series(30, 40)},
		{
			"faults among many lines", "*f a b *g c *h d *i e *j f g h i j k l m n o p q r s t",
			"*f b *g c *h d *i e *j f s t",
		},
		{"a fault that repeats", "*f b1 " + strings.Repeat("*g ", 20) + "a1", "*f b1 " + strings.Repeat("*g ", 9) + "a1"},
	} {
		var list List
		for word := range strings.FieldsSeq(c.steps) {
			s := Step{Kind: figure.EventRow, Source: strings.TrimRight(word, "0123456789"), Request: word}
			if word[0] == '*' {
				s = Fault(word)
			}
			list = append(list, s)
		}

		var got []string
		for line := range strings.Lines(list.brief()) {
			_, text, _ := strings.Cut(line, ". ")
			got = append(got, strings.Fields(text)[0])
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: got %v, want %s", c.name, got, c.want)
		}
	}
}

func series(first, last int) (text string) {
	for n := range strings.FieldsSeq(numbers(first, last)) {
		text += "a" + n + " "
	}
	return text
}

func TestClip(t *testing.T) {
	words := []string{"if", "mod(key)", "then", "put", "else", "get", "…"}
	for n := range 20 {
		text := strings.Repeat("if mod(key) then put else get ", n)
		clipped := Clip(text)
		isCut := func(word string) bool { return !slices.Contains(words, word) }
		if slices.ContainsFunc(strings.Fields(clipped), isCut) || (clipped == text) != (len(text) <= maxTextBytes) {
			t.Errorf("%d bytes become %q", len(text), clipped)
		}
	}

	got := Clip("put k " + strings.Repeat("é", 1000) + " --lease=c1")
	if len(got) > maxTextBytes || !strings.HasSuffix(got, "é --lease=c1") {
		t.Error(got)
	}
}
