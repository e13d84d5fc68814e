package grade

import (
	"fmt"
	"slices"
	"strconv"

	"golang.org/x/text/unicode/norm"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/teach/lessons"
	"github.com/castaway-kv/castaway/teach/logtable"
)

var seedPattern = intake.LazyRegexp(`^(` + logtable.BalancedPrefix + `?[0-9]{1,9})(?:$|[^[:alnum:]])`)

// homeworkSeed returns the seed in a link from a lesson's page or a table of logs. Only a table's can be balanced.
func homeworkSeed(a intake.Address) (seed logtable.Seed, ok bool) {
	m := seedPattern().FindStringSubmatch(a.Param("homework"))
	if m == nil {
		return seed, false
	}
	seed, err := logtable.ParseSeed(m[1])
	return seed, err == nil
}

// seedMatch says whose seed an attempt has. It's 0 for a classmate's seed, or if the seed doesn't matter.
type seedMatch int

const (
	// seedAssigned is the seed that the student was given.
	seedAssigned seedMatch = iota + 1
	// seedNeedsFlag is the student's own seed, although --seed-from-id is missing.
	seedNeedsFlag
	// seedUnknown belongs to nobody in the class.
	seedUnknown
)

// seedIndex finds the students to whom a seed belongs.
type seedIndex struct {
	// task is nil if it has no seeds.
	task         seededAssignment
	isPerStudent bool
	// spellings holds every spelling of every ID under its lessons.SeedFor.
	spellings map[uint64][]spelling
	// cache holds the results of task.studentSeed, which can run simulations.
	cache map[string]uint64
}

// spelling is one way to write a student's ID. The same name has two Unicode forms with different seeds, and macOS
// converts file names from one to the other.
type spelling struct {
	id      string
	student *intake.Student
}

func newSeedIndex(task seededAssignment, students []*intake.Student, isPerStudent bool) *seedIndex {
	x := &seedIndex{task, isPerStudent, map[uint64][]spelling{}, map[string]uint64{}}
	for _, s := range students {
		for _, id := range slices.Compact([]string{norm.NFC.String(s.ID), s.ID, norm.NFD.String(s.ID)}) {
			first := lessons.SeedFor(id)
			x.spellings[first] = append(x.spellings[first], spelling{id, s})
		}
	}
	return x
}

// seedOf returns the seed for id, or 0 if the task works with none of that student's seeds.
func (x *seedIndex) seedOf(id string) uint64 {
	if _, ok := x.cache[id]; !ok {
		x.cache[id], _ = x.task.studentSeed(id)
	}
	return x.cache[id]
}

// owners returns the students who get seed with --seed-from-id.
func (x *seedIndex) owners(seed uint64) (owners []*intake.Student) {
	for skipped := range min(seed, lessons.SeedsPerStudent) {
		for _, s := range x.spellings[seed-skipped] {
			if x.seedOf(s.id) == seed {
				owners = append(owners, s.student)
			}
		}
	}
	return owners
}

// hasOwnSeed reports whether an answer in d has the seed that s gets with --seed-from-id.
func (x *seedIndex) hasOwnSeed(s *intake.Student, d intake.Document) bool {
	if x.task == nil {
		return false
	}

	isOwn := seedCheck{x, s}.isOwn
	for _, a := range slices.Concat(d.Links...) {
		if seed, ok := homeworkSeed(a); ok && !a.IsBlankTask() && isOwn(seed.Number) {
			return true
		}
	}
	for _, r := range slices.Concat(findRuns(d.Links, d)...) {
		if l, err := r.parse(); err == nil && isOwn(l.Scenario.Config().Seed) {
			return true
		}
	}
	return false
}

// seedCheck checks the seeds of one student's attempts.
type seedCheck struct {
	*seedIndex
	student *intake.Student
}

func (c seedCheck) isOwn(seed uint64) bool { return slices.Contains(c.owners(seed), c.student) }

// apply takes the result that an attempt would have if seed were the student's, and returns the one that counts.
// subject introduces the seed in a reason, as in "this run has".
//
// Only a classmate's seed shows that a link was copied. With any other, the cause is as likely to be a mistyped ID, so
// an attempt that would earn something goes to review.
func (c seedCheck) apply(r result, seed uint64, subject string) result {
	isAssigned := seed == c.task.commonSeed()
	mismatch := fmt.Sprintf("the task's seed is %d, but %s seed %d", c.task.commonSeed(), subject, seed)
	if c.isPerStudent {
		isAssigned = c.isOwn(seed)
		mismatch = fmt.Sprintf("the student's seed is %d, but %s seed %d", c.seedOf(c.student.ID), subject, seed)
	}

	switch {
	case isAssigned:
		r.seedMatch = seedAssigned
	case !c.isPerStudent && c.isOwn(seed):
		r = review("%s, which is the student's own: grade with --seed-from-id", mismatch)
		r.seedMatch = seedNeedsFlag
	case c.isPerStudent && len(c.owners(seed)) > 0:
		r = result{reason: mismatch}
	case r.goals > 0 && c.isPerStudent:
		r = review("%s, which belongs to none of these students: check that the link was made for this ID", mismatch)
		r.seedMatch = seedUnknown
	case r.goals > 0:
		r = review("%s: if you made the links with --seed-from-id, grade with that flag too", mismatch)
	}
	r.seed = strconv.FormatUint(seed, 10)
	return r
}
