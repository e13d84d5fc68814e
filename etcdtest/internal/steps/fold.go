package steps

import (
	"hash/maphash"
	"slices"
)

// maxExact is the number of steps up to which only equal ones are merged.
const maxExact = 30

// Fold returns at most maxSteps steps that stand for all of l; see the package's comment.
func (l List) Fold() List { return slices.Clone(l).fold() }

// fold is like Fold, but overwrites l.
func (l List) fold() List {
	l = l.merge(l.keys((*Step).exactKey), make([]bool, len(l)))
	if len(l) > maxExact || slices.ContainsFunc(l, func(s Step) bool { return s.LastText != "" }) {
		shapes := l.keys((*Step).shapeKey)
		l = l.merge(shapes, l.nearTrouble(shapes))
	}

	kept := l[:0]
	omitted := 0
	for i, isKept := range l.choose(maxSteps) {
		if isKept {
			l[i].Omitted += omitted
			kept = append(kept, l[i])
			omitted = 0
		} else {
			omitted += 1 + l[i].Omitted
		}
	}
	return kept
}

// key is a hash that is equal for steps which count as the same.
type key uint64

var keySeed = maphash.MakeSeed()

func (k key) with(text string) key { return k*31 + key(maphash.String(keySeed, text)) }

// withShape is like with, but ignores each word with a digit, other than 0.
func (k key) withShape(text string) key {
	start := 0
	hasDigit := false
	for i := 0; i <= len(text); i++ {
		switch {
		case i < len(text) && '0' <= text[i] && text[i] <= '9':
			hasDigit = true
		case i < len(text) && text[i] >= 'A':
		default:
			if word := text[start:i]; !hasDigit || word == "0" {
				k = k.with(word)
			}
			start = i + 1
			hasDigit = false
		}
	}
	return k
}

// siteKey tells apart the lines of the program, and their kinds of results.
func (s *Step) siteKey() key { return key(0).with(s.Source).with(string(s.Kind)).with(s.Status) }

func (s *Step) shapeKey() key {
	k := s.siteKey().with(s.Client).withShape(s.Title).withShape(s.Request).withShape(s.Response)
	if s.IsTrouble() {
		k += key(s.Member)
	}
	return k
}

// exactKey ignores only times, and the revision at which a read has had the same result.
func (s *Step) exactKey() key {
	k := (s.siteKey() + key(s.Member)).with(s.Client).with(s.Title).with(s.Request).with(s.Response)
	if s.Mismatch != nil {
		k = k.with(s.Mismatch.Actual.Text)
	}
	return k + key(s.Revision)
}

func (l List) keys(of func(*Step) key) []key {
	keys := make([]key, len(l))
	for i := range l {
		keys[i] = of(&l[i])
	}
	return keys
}

// merge merges each step that is not exempt into the latest step with the same key, unless something new has happened
// since then: a fault, a gap, or a step with a new key. For example, A B A B A B becomes A B A, where B and the second
// A stand for their repetitions. So a loop is shown at most twice, and no step is lost that differs from those around
// it. merge overwrites l.
func (l List) merge(keys []key, isExempt []bool) List {
	merged := l[:0]
	// latest has the last index in merged of each key. lastNew is that of the last new step.
	latest := map[key]int{}
	lastNew := 0
	for i := range l {
		s := &l[i]
		j, isKnown := latest[keys[i]]
		if !isKnown || s.IsFault || s.Omitted > 0 {
			lastNew = len(merged)
		}
		if !isKnown || j < lastNew || isExempt[i] || s.IsCited {
			latest[keys[i]] = len(merged)
			merged = append(merged, *s)
			continue
		}

		first := &merged[j]
		first.Repeats += 1 + s.Repeats
		first.LastAt = max(first.LastAt, s.At, s.LastAt)
		if s.LastText != "" {
			first.LastText = s.LastText
		} else if first.LastText != "" || first.exactKey() != s.exactKey() {
			first.LastText = s.describe()
		}
	}
	return merged
}

// nearTrouble marks the steps whose numbers matter. These are the faults, the first error of each shape after a fault,
// a few steps of each client before and after those, and each client's last steps.
func (l List) nearTrouble(shapes []key) []bool {
	const before, after = 2, 3
	isTrouble := make([]bool, len(l))
	isKnown := map[key]bool{}
	for i := range l {
		if l[i].IsFault {
			clear(isKnown)
		}
		if l[i].IsTrouble() {
			isTrouble[i] = !isKnown[shapes[i]]
			isKnown[shapes[i]] = true
		}
	}

	isNear := slices.Clone(isTrouble)
	distances := map[string]int{}
	visit := func(i, maxDistance int) {
		if isTrouble[i] {
			clear(distances)
		} else if distances[l[i].Client] < maxDistance {
			distances[l[i].Client]++
			isNear[i] = true
		}
	}
	for i := range slices.Backward(l) {
		visit(i, before)
	}
	for i := slices.Index(isTrouble, true); 0 <= i && i < len(l); i++ {
		visit(i, after)
	}
	return isNear
}

// choose marks at most limit steps: those closest to a fault or to the end, with the lines of the program taking turns.
// The last step and those that a hazard cites are among them.
func (l List) choose(limit int) []bool {
	distances := make([]int, len(l))
	var order []int // indexes of l, with the best first
	next, previous := len(l)-1, -len(l)
	for i := range slices.Backward(l) {
		if l[i].IsFault {
			next = i
		}
		distances[i] = next - i
		order = append(order, i)
	}
	for i := range l {
		if l[i].IsFault {
			previous = i
		}
		distances[i] = min(distances[i], i-previous)
	}
	slices.SortStableFunc(order, func(i, j int) int { return distances[i] - distances[j] })

	turns := make([]int, len(l))
	taken := map[key]int{}
	for _, i := range order {
		if !l[i].IsCited {
			site := l[i].siteKey().with(l[i].Title) // each fault takes turns like a line of its own
			taken[site]++
			turns[i] = taken[site]
		}
	}
	slices.SortStableFunc(order, func(i, j int) int { return turns[i] - turns[j] })

	isKept := make([]bool, len(l))
	for _, i := range order[:min(limit, len(l))] {
		isKept[i] = true
	}
	return isKept
}
