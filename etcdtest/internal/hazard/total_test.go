package hazard_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/etcdtest/internal/hazard"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
)

// A panic in a rule would fail a test that has passed, so the rules must accept any record, even an impossible one.
// Purely random facts would rarely get past a rule's first condition, so these tests damage runs that have hazards.

func scriptedRecords() (records []steps.Record) {
	for _, runs := range []map[string]func(*world){hazardous, harmless} {
		for _, name := range slices.Sorted(maps.Keys(runs)) {
			w := newWorld()
			runs[name](w)
			records = append(records, w.Record())
		}
	}
	return records
}

func analyze(record steps.Record) error {
	for _, h := range slices.Concat(hazard.Find(record), hazard.Warnings(record)) {
		if len(h.Steps) == 0 || len(h.Steps) > 6 || h.String() == "" {
			return fmt.Errorf("a hazard has %d steps: %v", len(h.Steps), h)
		}
	}
	return nil
}

func TestTruncatedRecords(t *testing.T) {
	for _, record := range scriptedRecords() {
		for end := range len(record.Facts) + 1 {
			for start := range end + 1 {
				if err := analyze(steps.Record{Facts: record.Facts[start:end], End: record.End}); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

func TestDamagedRecords(t *testing.T) {
	records := scriptedRecords()
	var all []steps.Fact
	for _, record := range records {
		all = append(all, record.Facts...)
	}

	rapid.Check(t, func(t *rapid.T) {
		var record steps.Record
		for _, part := range rapid.SliceOfN(rapid.SampledFrom(records), 1, 3).Draw(t, "runs") {
			record.Facts = append(record.Facts, part.Facts...)
			record.End = max(record.End, part.End)
		}

		for range rapid.IntRange(0, 20).Draw(t, "changes") {
			facts := record.Facts
			index := rapid.IntRange(0, len(facts)-1)
			i, j := index.Draw(t, "i"), index.Draw(t, "j")
			foreign := all[rapid.IntRange(0, len(all)-1).Draw(t, "foreign")]
			switch rapid.IntRange(0, 5).Draw(t, "change") {
			case 0:
				facts[i], facts[j] = facts[j], facts[i]
			case 1:
				facts[i] = facts[j]
			case 2:
				facts[i] = foreign
			case 3:
				facts[i].What = mix(facts[i].What, facts[j].What)
			case 4:
				facts[i].What = mix(facts[i].What, foreign.What)
			case 5:
				record.Facts = slices.Insert(facts, i, facts[j])
			}
			if err := analyze(record); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// mix returns a fact about the same request or lease as a, but with the response and the events of b.
func mix(a, b steps.Content) steps.Content {
	var response kv.Response
	var events []kv.Event
	var err error
	switch f := b.(type) {
	case steps.Applied:
		response, events = f.Response, f.Events
	case steps.Returned:
		response, err = f.Response, f.Err
	case steps.Expired:
		events = f.Events
	}

	switch f := a.(type) {
	case steps.Sent:
		return steps.Opened(f)
	case steps.Applied:
		return steps.Applied{Request: f.Request, Response: response, Events: events}
	case steps.Returned:
		return steps.Returned{Request: f.Request, Response: response, Err: err}
	case steps.Expired:
		return steps.Expired{Lease: f.Lease, Events: events}
	case steps.WatchResponded:
		f.Response.Events = events
		return f
	}
	return a
}
