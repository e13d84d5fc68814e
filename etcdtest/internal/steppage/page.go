// Package steppage draws a report as a page. It is separate from package steps, so that the npm package does not
// contain html/template.
package steppage

import (
	"bytes"
	_ "embed" // for the page's files
	"html/template"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/kv/figure"
)

var (
	//go:embed page.css
	pageStyle string
	// pageBody has the markup of web/src/shared/figure/history.tsx, for which figure.HistoryStyle is made.
	//
	//go:embed page.html
	pageBody string
)

// sidesOf returns the clients in the left and in the right column, which they take alternately by their names.
func sidesOf(list steps.List) (sides [2][]string) {
	var names []string
	for _, s := range list {
		if s.Client != "" {
			names = append(names, s.Client)
		}
	}

	slices.Sort(names)
	for i, name := range slices.Compact(names) {
		sides[i%2] = append(sides[i%2], name)
	}
	return sides
}

// HTML returns a document that loads nothing else.
func HTML(p steps.Report) []byte {
	functions := template.FuncMap{
		"sides": sidesOf, "contains": slices.Contains[[]string], "join": strings.Join,
		"count": english.Count, "number": func(i int) int { return i + 1 },
	}
	page := bytes.NewBufferString(markup.NewPage(p.Test, figure.HistoryStyle+pageStyle).String())
	if err := template.Must(template.New("").Funcs(functions).Parse(pageBody)).Execute(page, p); err != nil {
		panic(err) // the template is a constant
	}
	return page.Bytes()
}
