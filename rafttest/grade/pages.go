package main

import (
	"bytes"
	"cmp"
	"fmt"
	"html/template"
	"os"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// summary counts the results: "passed: 131, broken: 48, timed out: 2".
func summary(rows []row) string {
	var parts []string
	for _, result := range []string{resultPassed, resultFailed, resultDeviates, resultBuildFailed, resultTimedOut} {
		n := 0
		for _, r := range rows {
			if r.Result == result {
				n++
			}
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%s: %d", result, n))
		}
	}
	return strings.Join(parts, ", ")
}

// topic is a mistake, and who made it.
type topic struct {
	Name string
	Rows []row
}

// topics returns what to explain again, the most frequent mistake first.
func topics(rows []row) []topic {
	byName := map[string][]row{}
	for _, r := range rows {
		if name := r.topic(); name != "" {
			byName[name] = append(byName[name], r)
		}
	}
	var list []topic
	for name, rows := range byName {
		list = append(list, topic{name, rows})
	}
	slices.SortFunc(list, func(a, b topic) int {
		return cmp.Or(cmp.Compare(len(b.Rows), len(a.Rows)), cmp.Compare(a.Name, b.Name))
	})
	return list
}

// writeIndex writes the overview.
func writeIndex(name string, rows []row) error {
	rows = slices.SortedFunc(slices.Values(rows), func(a, b row) int { return cmp.Compare(a.ID, b.ID) })
	var text bytes.Buffer
	err := pages.ExecuteTemplate(&text, "index", map[string]any{"Summary": summary(rows), "Topics": topics(rows), "Rows": rows})
	if err != nil {
		return err
	}
	return os.WriteFile(name, text.Bytes(), 0o644)
}

// mostShown is how much of a program's output a page shows.
const mostShown = 10_000

// notice returns a page about a submission whose test could not write one.
func notice(r row, f *trace.Finding, output []byte) []byte {
	if len(output) > mostShown {
		output = append([]byte("…"), output[len(output)-mostShown:]...)
	}
	var text bytes.Buffer
	if err := pages.ExecuteTemplate(&text, "notice", map[string]any{"Row": r, "Finding": f, "Output": string(output)}); err != nil {
		panic(err) // text takes everything, so it is the template
	}
	return text.Bytes()
}

var pages = template.Must(template.New("").Parse(`
{{define "head"}}<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<style>
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
body { max-width: 70rem; margin: 2rem auto; padding: 0 1rem }
table { border-collapse: collapse; width: 100% }
th, td { padding: .35rem 1rem .35rem 0; border-bottom: 1px solid #8884; text-align: left; vertical-align: top }
td:first-child { white-space: nowrap }
.number { text-align: right; width: 1% }
pre { overflow-x: auto; padding: 1rem; background: #8881 }
</style>
{{end}}

{{define "index"}}{{template "head"}}<title>Results</title>
<h1>{{len .Rows}} submissions</h1>
<p>{{.Summary}}</p>
{{with .Topics}}<h2>What to explain again</h2>
<table><tr><th class="number">Students<th>Mistake<th>Who
{{range .}}<tr><td class="number">{{len .Rows}}<td>{{.Name}}<td>{{range $i, $r := .Rows}}{{if $i}}, {{end}}<a href="{{.Page}}">{{.ID}}</a>{{end}}
{{end}}</table>{{end}}
<h2>All submissions</h2>
<table><tr><th>Submission<th>Result<th>Likely mistake<th>What happened
{{range .Rows}}<tr><td>{{if .Page}}<a href="{{.Page}}">{{.ID}}</a>{{else}}{{.ID}}{{end}}<td>{{.Result}}<td>{{.Mistake}}<td>{{.Sentence}}
{{end}}</table>
{{end}}

{{define "notice"}}{{template "head"}}<title>{{.Row.Result}}</title>
<p>{{.Row.Result}}</p>
<h1>{{.Finding.Summary}}</h1>
{{with .Finding}}{{with .Mistake}}<p>The likely mistake: <b>{{.}}</b>.</p>{{end}}
{{with .Locations}}<pre>{{range .}}{{.}}
{{end}}</pre>{{end}}
{{with .Rule}}<p>{{.}}</p>{{end}}
{{with .Consequence}}<p><b>Why it matters.</b> {{.}}</p>{{end}}{{end}}
{{with .Output}}<h2>Output</h2><pre>{{.}}</pre>{{end}}
{{end}}
`))
