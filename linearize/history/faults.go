package history

import (
	"cmp"
	"slices"
	"strings"
)

// faultEvent is an event of Jepsen's fault injector, the nemesis.
type faultEvent struct {
	f    string
	time int64
}

// givenBand is a band from a line of its own.
type givenBand struct {
	from, to stamp
	label    string
}

// isNemesis reports whether process, the value of Jepsen's field, is no client. Another keyword than :nemesis counts
// only if its event stands alone, as opposed to being a call or a return.
func isNemesis(process any, standsAlone bool) bool {
	switch p := process.(type) {
	case Keyword:
		return standsAlone || strings.HasPrefix(string(p), "nemesis")
	case string:
		return strings.TrimPrefix(p, ":") == "nemesis"
	}
	return false
}

// addFault records an event of the nemesis. Faults are only drawn, so its other fields don't matter.
func (b *fileBuilder) addFault(r *record, kind eventType) {
	if kind == eventOK {
		b.Assumptions.Add("nemesis", r.line, "the nemesis only injects faults, and never reads or changes the data")
	}

	b.events = append(b.events, -1)
	b.faults = append(b.faults, faultEvent{r.takeText("f"), int64(len(b.events))})
	b.takeTimes(r, 0)
}

// placeBands sets b.Bands. timeOf returns the time of an event, and end is the last of those times.
func (b *fileBuilder) placeBands(timeOf func(event int64) int64, end int64) {
	faults := convert(b.faults, func(e faultEvent) faultEvent { return faultEvent{e.f, timeOf(e.time)} })
	slices.SortStableFunc(faults, func(x, y faultEvent) int { return cmp.Compare(x.time, y.time) })

	b.Bands = convert(b.bands, func(g givenBand) Band { return Band{b.rank(g.from), b.rank(g.to), g.label} })
	b.Bands = append(b.Bands, findBands(faults, end)...)
}

// findBands returns the period of each fault. Faults of different kinds can overlap, and last until end if nothing
// repairs them.
func findBands(events []faultEvent, end int64) (bands []Band) {
	// A test has a handful of names, and this limit keeps the work linear if a file has many more.
	const maxNames = 200
	var names []string
	for _, e := range events {
		if len(names) < maxNames && !slices.Contains(names, e.f) {
			names = append(names, e.f)
		}
	}
	repairs := map[string][]string{}
	for _, f := range names {
		repairs[f] = repairedBy(f, names)
	}

	open := map[string]int{} // the index of each fault's current band
	previous := ""
	for _, e := range events {
		wasRepair := false
		for _, fault := range repairs[e.f] {
			if i, ok := open[fault]; ok {
				bands[i].To = e.time
				delete(open, fault)
				wasRepair = true
			}
		}

		// Jepsen logs each event twice, when it begins and when it's done.
		if _, isOpen := open[e.f]; !isOpen && !wasRepair && e.f != previous && isFault(e.f, names) {
			open[e.f] = len(bands)
			bands = append(bands, Band{From: e.time, To: end, Label: e.f})
		}
		previous = e.f
	}
	return bands
}

// repairVerbs maps each word that ends a fault to those that begin it, as in jepsen.nemesis.combined. A word without
// any can end every kind of fault.
var repairVerbs = map[string][]string{
	"start": {"kill"}, "restart": {"kill", "crash"}, "resume": {"pause", "suspend"}, "reset": {"bump", "strobe"},
	"stop": nil, "heal": nil, "end": nil, "recover": nil,
}

// splitVerb splits a name such as "stop-partition" or "partition-stop" into its verb and the rest. The verb is the
// first word, unless only the last one starts or ends a fault.
func splitVerb(f string) (verb, subject string) {
	verb, subject, _ = strings.Cut(f, "-")
	if _, ok := repairVerbs[verb]; ok {
		return verb, subject
	}
	if before, last, ok := strings.CutLast(f, "-"); ok {
		if _, ok := repairVerbs[last]; ok {
			return last, before
		}
	}
	return verb, subject
}

// isFault reports whether f begins a fault in a history whose nemesis uses the given names.
func isFault(f string, names []string) bool {
	verb, subject := splitVerb(f)
	if verb != "start" {
		_, isRepair := repairVerbs[verb]
		return !isRepair && verb != "check" // check-clock-offsets only measures
	}

	// "start" either starts a fault that "stop" ends, or restarts a process that was killed.
	has := func(verb string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			v, s := splitVerb(name)
			return v == verb && s == subject
		})
	}
	if subject == "" {
		return has("stop") || len(names) == 1
	}
	return !has("kill")
}

// repairedBy returns the faults among names that f ends.
func repairedBy(f string, names []string) (faults []string) {
	verb, subject := splitVerb(f)
	causes, isRepair := repairVerbs[verb]
	if !isRepair {
		return nil
	}

	for _, name := range names {
		v, s := splitVerb(name)
		isCause := slices.Contains(causes, v) || (causes == nil && (subject != "" || v == "start"))
		if isCause && (s == subject || name == subject) && isFault(name, names) {
			faults = append(faults, name)
		}
	}
	if faults == nil && verb != "start" && verb != "reset" {
		return names // without a fault of its own, it's a general repair
	}
	return faults
}
