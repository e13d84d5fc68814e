package markup_test

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/markup"
)

// Whatever an argument contains, it stays text: in an element, in an attribute, and in data.
func TestArgumentsAreText(t *testing.T) {
	evil := "</title><script>alert(1)</script>\"'&\x00\xff\u202e%d"
	w := &markup.Writer{}
	w.Printf(`<p title="%s">%s, %d times</p>`, evil, struct{ string }{evil}, 3)
	if err := w.JSON("data", evil); err != nil {
		t.Fatal(err)
	}

	var page strings.Builder
	if _, err := w.WriteTo(&page); err != nil {
		t.Fatal(err)
	}

	text := "&lt;/title&gt;&lt;script&gt;alert(1)&lt;/script&gt;&#34;&#39;&amp;\uFFFD\uFFFD\uFFFD%d"
	want := `<p title="` + text + `">{` + text + `}, 3 times</p>` + `<script type="application/json" id="data">`
	if !strings.HasPrefix(page.String(), want) || strings.Count(page.String(), "<") != 4 {
		t.Errorf("got  %s\nwant %s…", page.String(), want)
	}
}

func TestClip(t *testing.T) {
	for _, c := range []struct{ text, want string }{{"", ""}, {"äöü", "äöü"}, {"äöüß", "äöü…"}} {
		if got := markup.Clip(c.text, 3); got != c.want {
			t.Errorf("%q is shortened to %q, want %q", c.text, got, c.want)
		}
	}
}
