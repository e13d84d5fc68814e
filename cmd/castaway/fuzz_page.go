package main

import (
	"bytes"
	"path/filepath"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/report"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// findingPage returns an HTML page with diagrams of a case that breaks a property.
func findingPage(c *fuzz.Case, o *fuzz.Outcome, title string) ([]byte, error) {
	s, err := scenario.Parse(c.Annotated())
	if err != nil {
		return nil, err
	}
	recorder := report.New()
	result, err := scenario.Run(s, scenario.Options{Look: recorder.Look})
	if err != nil {
		return nil, err
	}
	var file bytes.Buffer
	about := report.Page{
		Title: title, Engine: version(), Broken: &report.Broken{Property: o.Property, Detail: o.Detail, Excuse: o.Excuse},
		Again: []string{"castaway run " + title + ".scenario"},
	}
	err = recorder.HTML(&file, about, s, result)
	return file.Bytes(), err
}

// savePage writes the page of a case next to its scenario. A run that panics has none.
func savePage(write func(name string, data []byte) error, c *fuzz.Case, o *fuzz.Outcome, name string) error {
	if o.Property == fuzz.NoPanic {
		return nil
	}
	text, err := findingPage(c, o, filepath.Base(name))
	if err != nil {
		return err
	}
	return write(name+".html", text)
}
