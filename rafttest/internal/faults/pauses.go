package faults

// LockGroups is the number of groups into which the lines that take a lock are divided. A Pauses fault affects one
// group, which in most Rafts is one line, so shrinking finds the line that matters.
const LockGroups = 16

// IsPause reports whether f pauses goroutines.
func (f Fault) IsPause() bool {
	return f.Action == Pauses || f.Action == SlowDisk || f.Action == SlowApply
}

// pauses generates the faults that pause goroutines. They have their own random source and come last, so the other
// faults of a seed don't depend on them.
func pauses(seed uint64) (list []Fault) {
	r := newRNG(seed, 2)
	if r.oneIn(3) {
		for _, group := range r.Perm(LockGroups)[:LockGroups/3] {
			list = append(list, Fault{Action: Pauses, Strength: float64(group)})
		}
	}
	if r.oneIn(8) {
		list = append(list, Fault{Action: SlowDisk})
	}
	return list
}
