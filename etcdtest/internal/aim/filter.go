package aim

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

// Filter is an etcdtest.Fault. In a Search, an empty At or In matches all sites.
type Filter struct {
	Kind   faults.Kind
	At, In string
}

// Filters describes the faults of a run without line numbers, keys or counts, so that it survives edits. It can be the
// value of a flag.
type Filters []Filter

// AreAimed reports whether the filters name sites. Otherwise they only select the kinds of the seeds' faults.
func (list Filters) AreAimed() bool { return len(list) > 0 && list[0].At != "" }

// CanBeAimed reports whether a Search can inject these faults: there are at most two, and their kinds can be aimed.
func (list Filters) CanBeAimed() bool {
	return len(list) <= 2 && !slices.ContainsFunc(list, func(f Filter) bool { return kindOf(f.Kind) == nil })
}

// Validate returns an error if no run could match.
func (list Filters) Validate() error {
	for _, f := range list {
		if err := f.Validate(); err != nil {
			return err
		}
		switch {
		case (f.At != "") != list.AreAimed():
			return errors.New("set At in all faults or in none")
		case f.Kind == faults.LongOutage && f.At == "": // no seed has this kind
			return f.unknownClass()
		}
	}
	if len(list) == 0 || (list.AreAimed() && !list.CanBeAimed()) {
		return errors.New("expected one or two faults")
	}
	return nil
}

var classes = []string{read, write, watcher, renewal, touch, other}

// Validate returns an error if no fault could match.
func (f Filter) Validate() error {
	_, err := faults.ParseKind(string(f.Kind))
	switch {
	case err != nil:
		return err
	case f.At+f.In != "" && !slices.Contains(classes, f.At):
		return f.unknownClass()
	case f.At != "" && kindOf(f.Kind) == nil:
		return fmt.Errorf("%s can't be aimed at a call site: set only Kind", f.Kind)
	}
	return nil
}

func (f Filter) unknownClass() error {
	return fmt.Errorf("%s: expected one of %q for At, found %q", f.Kind, classes, f.At)
}

// allow reports whether the fault with the given index in a plan may be of a kind, and at a site.
func (list Filters) allow(index int, kind faults.Kind, u *Usage) bool {
	return len(list) == 0 || (index < len(list) && list[index].Kind == kind && list[index].matches(u))
}

// Matches reports whether a filter describes a shot of this search. A lease outage also describes a pause or a long
// outage that hits the holder of a lease.
func (s *Search) Matches(f Filter, shot Shot) bool {
	expiresLeases := shot.NeedsLease && (shot.Kind == faults.LongOutage || shot.Kind == faults.ProgramPause)
	hasKind := f.Kind == shot.Kind || (f.Kind == faults.LeaseOutage && expiresLeases)
	return hasKind && f.matches(&s.bySite[shot.Site].Usage)
}

func (f Filter) matches(u *Usage) bool {
	return (f.At == "" || f.At == u.Class) && (f.In == "" || slices.Contains(u.functions(), f.In))
}

// FiltersFor returns a filter for each kind that matches it anywhere.
func FiltersFor(kinds []faults.Kind) (list Filters) {
	for _, kind := range kinds {
		list = append(list, Filter{Kind: kind})
	}
	return list
}

// Kinds returns the set that turns on the kinds in the list, and turns off all others. Because they are in Set.With,
// the test fails if one of them happens in no seed.
func (list Filters) Kinds() (set faults.Set) {
	for _, f := range list {
		set.With = append(set.With, f.Kind)
	}
	set.Without = slices.DeleteFunc(faults.Kinds(), func(k faults.Kind) bool { return slices.Contains(set.With, k) })
	return set
}

// String returns a text such as "lease-outage:write:register,lost-request:write:register".
func (list Filters) String() string {
	var parts []string
	for _, f := range list {
		parts = append(parts, strings.TrimRight(fmt.Sprintf("%s:%s:%s", f.Kind, f.At, f.In), ":"))
	}
	return strings.Join(parts, ",")
}

// Set parses a result of String.
func (list *Filters) Set(text string) error {
	*list = nil
	for part := range strings.SplitSeq(text, ",") {
		kind, site, _ := strings.Cut(part, ":")
		at, in, _ := strings.Cut(site, ":")
		*list = append(*list, Filter{faults.Kind(kind), at, in})
	}
	return list.Validate()
}

// Code returns the lines of a test with only these faults, or "" if there are none.
func (list Filters) Code() string {
	if len(list) == 0 {
		return ""
	}

	arguments := strings.Join(lists.Map(list, Filter.Code), ",\n    ")
	return "etcdtest.Run(t, test, etcdtest.Only( // and your other options\n    " + arguments + "))\n"
}

// Code returns f as a literal of the type etcdtest.Fault.
func (f Filter) Code() string {
	fields := "Kind: " + constantOf(f.Kind)
	if f.At != "" {
		fields += fmt.Sprintf(", At: %q, In: %q", f.At, f.In)
	}
	return "etcdtest.Fault{" + fields + "}"
}

// constantOf returns the name of a kind in Go, such as faults.LateWrite.
func constantOf(kind faults.Kind) string {
	name := "faults."
	for word := range strings.SplitSeq(string(kind), "-") {
		name += english.Capitalize(word)
	}
	return name
}

// FiltersOf returns the filters with which a search repeats the selected shots of p. If the second shot is selected,
// the first is included even if the failure does not need it, because a search finds the call for a second shot only by
// injecting the first.
func (s *Search) FiltersOf(p *Plan, selection seedtest.Selection) (list Filters) {
	for _, shot := range p.Shots {
		if selection.Includes(shot.ID) || selection.Includes(p.LastShot().ID) {
			list = append(list, s.FilterOf(shot))
		}
	}
	return list
}

// FilterOf returns the filter that describes a shot best.
func (s *Search) FilterOf(shot Shot) Filter {
	r := s.bySite[shot.Site]
	return Filter{shot.Kind, r.Class, functionName(s.frameOf(r))}
}

// FramesOf returns the line of each selected shot, in the function that its filter names.
func (s *Search) FramesOf(p *Plan, selection seedtest.Selection) (frames []goruntime.Frame) {
	for _, shot := range p.Shots {
		if selection.Includes(shot.ID) {
			frames = append(frames, s.frameOf(s.bySite[shot.Site]))
		}
	}
	return frames
}

// frameOf returns the frame on the stack of r that identifies the site best: the one whose function occurs in the
// fewest sites of the same class, and among those the innermost. This avoids shared helpers. A filter that named a
// helper would still match other calls after the code in question is gone, and the regression test would pass without
// testing it.
func (s *Search) frameOf(r *row) goruntime.Frame {
	countSites := func(f goruntime.Frame) (n int) {
		filter := Filter{At: r.Class, In: functionName(f)}
		for _, other := range s.rows {
			isCounted := other.isOriginal || other == r
			if isCounted && filter.matches(&other.Usage) {
				n++
			}
		}
		return n
	}
	if len(r.Frames) == 0 {
		return goruntime.Frame{}
	}
	return slices.MinFunc(r.Frames, func(a, b goruntime.Frame) int { return countSites(a) - countSites(b) })
}

// ExplainMiss says why no run has had the faults of Config.Only.
func (s *Search) ExplainMiss() string {
	for _, f := range s.config.Only {
		var functions []string
		for _, r := range s.rows {
			if r.Class == f.At {
				functions = append(functions, r.functions()...)
			}
		}
		slices.Sort(functions)

		if len(functions) == 0 {
			return "the program has no " + f.At
		} else if f.In != "" && !slices.Contains(functions, f.In) {
			others := strings.Join(slices.Compact(functions), ", ")
			return fmt.Sprintf("no %s in %s. These functions have one: %s", f.At, f.In, others)
		}
	}
	return strings.Join(append([]string{"no run had " + s.config.Only.String() + "."}, s.untested(s.rows)...), "\n")
}
