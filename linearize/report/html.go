package report

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/linearize"
)

// pageStyle is the style sheet of a page. That of its pictures is part of them.
const pageStyle = `
:root{color-scheme:light dark;--bg:#fff;--ink:#1b1f24;--soft:#5a6472;--line:#dde2e8;--ok:#18794e;--bad:#c1121f;--open:#8a6100}
@media(prefers-color-scheme:dark){:root{--bg:#12161c;--ink:#e6eaf0;--soft:#98a3b3;--line:#2a323d;--ok:#4cc38a;--bad:#ff6b70;--open:#e0b64f}}
body{margin:0 auto;padding:1.5rem;max-width:1140px;background:var(--bg);color:var(--ink);font:15px/1.5 system-ui,sans-serif}
h1{font-size:1.3rem;margin:0 0 .75rem;overflow-wrap:anywhere}h2{font-size:1rem;margin:1.5rem 0 .5rem}
.chip{display:inline-block;padding:.1rem .7rem;border:2px solid;border-radius:1rem;font-weight:600}
.linearizable{color:var(--ok)}.violation{color:var(--bad)}.undecided{color:var(--open)}
p{margin:.4rem 0;max-width:75ch;overflow-wrap:anywhere}.soft{color:var(--soft)}
ul{margin:.4rem 0;padding-left:1.2rem}li{overflow-wrap:anywhere}code{font-family:ui-monospace,Menlo,Consolas,monospace;font-size:.92em}
.picture{overflow-x:auto;border:1px solid var(--line);border-radius:6px}svg{display:block}
`

// HTML writes a page about a verdict: the explanation in words, the picture, and the
// explanation as JSON in a separate element. The page loads nothing and runs no script.
// HTML returns the first error of out.
func HTML(out io.Writer, name string, e linearize.Explanation, p *Picture) error {
	w := &markup.Writer{}
	w.Put(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>%s</title>
`, name)
	w.Style(pageStyle)
	w.Put("<h1>%s</h1>\n", name)
	sign := map[string]string{"linearizable": "✓", "violation": "✗"}[e.Result]
	if sign == "" {
		sign = "?"
	}
	judged := ""
	if e.Rationale != "" {
		judged = fmt.Sprintf(" judged by %s, because %s", e.Algorithm, e.Rationale)
	}
	w.Put("<p><span class=\"chip %s\">%s %s</span> <span class=\"soft\">%d operations%s</span></p>\n", e.Result, sign, e.Result, e.Operations, judged)
	paragraph := func(title, text string) {
		if text != "" {
			w.Put("<p><b>%s</b> %s</p>\n", title, text)
		}
	}
	paragraph("Model:", e.FormatModel())
	paragraph("Rule:", e.Rule)
	paragraph("Reason:", e.Reason)
	if len(e.Core) > 0 {
		w.Put("<h2>%s</h2>\n<ul>\n", upper(e.CoreHeading()))
		for _, o := range e.Core {
			w.Put("<li><code>%s</code></li>\n", o)
		}
		w.Put("</ul>\n<div class=\"picture\" tabindex=\"0\">\n")
		p.closeUp().draw(w)
		w.Put("</div>\n")
	}
	for _, hint := range e.Hints {
		paragraph("Hint:", hint)
	}
	paragraph("The values alone:", e.ValuesResult)
	for _, property := range e.Guarantees {
		if property.Result != linearize.NotChecked {
			paragraph("Beyond linearizability:", property.String())
		}
	}
	w.Put("<h2>The history</h2>\n<p class=\"soft\">A row is a client, time goes to the right and then on to the next rows, by events. " +
		"A number and a dot are the place in the order of effect; a dashed bar has no answer. Point at a bar to read all of it.</p>\n<div class=\"picture\" tabindex=\"0\">\n")
	p.draw(w)
	w.Put("</div>\n")
	if err := w.JSON("explanation", e); err != nil {
		return err
	}
	w.Put("</html>\n")
	_, err := w.WriteTo(out)
	return err
}

// closeUp returns a picture of only the core.
func (p *Picture) closeUp() *Picture {
	core := &Picture{Bands: p.Bands, Core: p.Core}
	for _, b := range p.Bars {
		if slices.Contains(p.Core, b.Op) {
			core.Bars = append(core.Bars, b)
		}
	}
	return core
}

func upper(s string) string {
	if s == "" {
		return s
	}
	return string(bytes.ToUpper([]byte(s[:1]))) + s[1:]
}
