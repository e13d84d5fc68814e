package markup

import (
	"cmp"
	_ "embed" // for pageStyle
)

//go:embed page.css
var pageStyle string

// NewPage returns a writer that holds the start of a report: a self-contained HTML document that may neither run
// scripts nor load anything. style is a constant style sheet that extends the shared one. The caller adds the body,
// whose end tags HTML does not require.
func NewPage(title, style string) *Writer {
	w := &Writer{}
	w.Printf(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>%s</title>
`, title)
	w.Style(pageStyle + style)
	return w
}

// Verdict writes a colored badge with the text label, followed by the text detail. result selects the badge's color
// and icon: it is "linearizable", "violation" or "undecided".
func (w *Writer) Verdict(result, label, detail string) {
	sign := cmp.Or(map[string]string{"linearizable": "✓", "violation": "✗"}[result], "?")
	w.Printf(`<p><span class="chip %s">%s %s</span> <span class="soft">%s</span></p>`+"\n", result, sign, label, detail)
}
