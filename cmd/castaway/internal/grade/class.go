package grade

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/castaway-kv/castaway/internal/english"
)

// class is the students to grade, in the order in which they first appear.
type class struct {
	students []*student
	byKey    map[string]*student
	// isFromTable is set if the students are the rows of a table, and not files.
	isFromTable bool
	notes       []string
}

// student becomes exactly one row of the results.
type student struct {
	id    string
	parts []part
}

// part is one file, folder, or table row.
type part struct {
	// place names the part in the summary, such as "line 7".
	place string
	// person has the row's names and email address, if the table has columns for them.
	person map[personDetail]string
	// idScope is the path of the part's table, if the same ID could mean somebody else in another one.
	idScope string
	// doubt says why the part might contain somebody else's work.
	doubt string
	// read is called for one student at a time, which bounds memory. Its error ends the command.
	read func() ([]document, error)
}

// idKey is equal for IDs that get the same seed, apart from their Unicode form.
func idKey(id string) string { return norm.NFC.String(strings.ToLower(strings.TrimSpace(id))) }

func (c *class) add(id string, p part) {
	key := idKey(id)
	s := c.byKey[key]
	if s == nil {
		s = &student{id: strings.TrimSpace(id)}
		c.byKey[key] = s
		c.students = append(c.students, s)
	}
	s.parts = append(s.parts, p)
}

// The values of the column "all", which says whether a student has reached every goal.
const (
	allReached    = "yes"
	notAllReached = "no"
	needsReview   = "review"
)

// maxReasonLength limits the column "reason", which can quote what a student wrote.
const maxReasonLength = 400

func gradeClass(task assignment, c *class, seeds *seedIndex) (*report, error) {
	out := &report{notes: c.notes}
	out.addRow("id", "goals", "all", "hash", "seed", "reason")
	verdicts := map[string]int{}
	matches := map[seedMatch]int{}
	var merged []string

	for _, s := range c.students {
		documents, err := s.read()
		if err != nil {
			return nil, err
		}
		r := gradeStudent(task, documents, seedCheck{seeds, s})

		all := notAllReached
		if r.goals == task.goals() {
			all = allReached
		} else if r.needsReview {
			all = needsReview
		}
		verdicts[all]++
		matches[r.seedMatch]++
		if places := s.mergedPlaces(documents); len(places) > 1 {
			merged = append(merged, fmt.Sprintf("%s (%s)", s.id, formatList(places)))
		}

		reason := fmt.Sprintf("%.*s", maxReasonLength, strings.Join(strings.Fields(r.reason), " "))
		out.addRow(s.id, strconv.Itoa(r.goals), all, r.hash, r.seed, reason)
	}

	out.summary = formatSummary(verdicts, len(c.students))
	if len(merged) > 0 {
		out.notes = append(out.notes, fmt.Sprintf("Merged the submissions of %s: %s.",
			english.Count(len(merged), "student"), formatList(merged)))
	}
	return out, c.checkSeeds(matches)
}

// checkSeeds returns an error if the seeds show that the command is at fault, and not individual students.
func (c *class) checkSeeds(matches map[seedMatch]int) error {
	switch {
	case matches[seedAssigned] > 0:
		return nil
	case matches[seedNeedsFlag] > 0:
		return errors.New("these students have their own seeds: grade with --seed-from-id")
	case matches[seedUnknown] > 1 && c.isFromTable:
		return fmt.Errorf("none of the seeds matches its row's ID, such as %.60q: use --id-column to choose "+
			"the IDs that the links were made for, or omit --seed-from-id", c.students[0].id)
	}
	return nil
}

func formatSummary(verdicts map[string]int, students int) string {
	summary := fmt.Sprintf("%d of %s reached all goals.", verdicts[allReached], english.Count(students, "student"))
	if n := verdicts[needsReview]; n > 0 {
		summary += fmt.Sprintf(" Review %d more by hand.", n)
	}
	if verdicts[allReached] < students {
		summary += ` The column "reason" says what is missing.`
	}
	return summary
}

// formatList joins items with commas, cutting the list short if it would flood the terminal.
func formatList(items []string) string {
	const maxItems = 100
	if len(items) > maxItems {
		return fmt.Sprintf("%s, and %d more", strings.Join(items[:maxItems], ", "), len(items)-maxItems)
	}
	return strings.Join(items, ", ")
}

func (s *student) read() (documents []document, err error) {
	for _, p := range s.parts {
		more, err := p.read()
		if err != nil {
			return nil, err
		}
		documents = append(documents, more...)
	}
	return documents, nil
}

// mergedPlaces lists what went into the student's grade. For a single folder, it lists the files with answers.
func (s *student) mergedPlaces(documents []document) (places []string) {
	if len(s.parts) > 1 {
		for _, p := range s.parts {
			places = append(places, p.place)
		}
		return places
	}

	for _, d := range documents {
		if d.mightBeGraded() {
			places = append(places, d.name)
		}
	}
	return slices.Compact(places)
}

// placeholderID matches what forms, spreadsheets, and students write when they have no ID.
var placeholderID = lazyRegexp(`^(#\pL.*|[^\pL\pN]*|0+|x+|n\.?/?a\.?|nan|nil|null|none|no id|tb[ad]|unknown` +
	`|missing|guest|anon(ym(ous)?)?( user)?|not (applicable|available))$`)

// doubt says why the student's parts might be the work of several people. It's empty if nothing suggests that.
func (s *student) doubt() string {
	known := map[personDetail]string{}
	for _, p := range s.parts {
		if p.doubt != "" {
			return p.doubt
		}
		if p.idScope != s.parts[0].idScope {
			return "this ID might mean different students in different tables: " +
				"grade each table by itself, or confirm the column with --id-column"
		}
		for detail, value := range p.person {
			if other, ok := known[detail]; ok && other != value {
				return "the rows with this ID have different names or email addresses: " +
					"correct the IDs, or confirm the column with --id-column"
			}
			known[detail] = value
		}
	}

	if len(s.parts) > 1 && placeholderID().MatchString(idKey(s.id)) {
		return "several submissions have this placeholder instead of an ID: fill in the students' IDs"
	}
	return ""
}

// gradeStudent grades one student. Whatever goes wrong affects only that student's result.
func gradeStudent(task assignment, documents []document, seeds seedCheck) (r result) {
	defer func() {
		if p := recover(); p != nil {
			r = review("grade this one by hand: it hits a bug in castaway (panic: %v)", p)
		}
	}()
	if doubt := seeds.student.doubt(); doubt != "" {
		return review("%s", doubt)
	}

	s := submission{seeds: seeds}
	var unreadable error
	for _, d := range documents {
		if d.err != nil {
			unreadable = d.err
			continue
		}
		s.documents = append(s.documents, d)
		s.links = append(s.links, findLinks(d.source)...)
	}

	r = task.grade(s)
	switch {
	case r.goals == task.goals():
	case unreadable != nil && r.isMissing:
		r = review("%v", unreadable)
	case unreadable != nil:
		r.needsReview = true
		r.reason = unreadable.Error() + " | " + r.reason
	case r.isMissing && s.mightHoldAnswer():
		r.needsReview = true
		r.reason += ", but it has a link or other text that might be an answer"
	case !r.needsReview && slices.ContainsFunc(s.documents, func(d document) bool { return hasOtherLink(d.source) }):
		r.needsReview = true
		r.reason = "it has another link that might be an answer | " + r.reason
	}
	return r
}

// mightHoldAnswer reports whether a submission without a usable attempt could still be correct. For example, it might
// contain a shortened link or a mangled answer.
func (s submission) mightHoldAnswer() bool {
	links := 0
	for _, d := range s.documents {
		if answerHintPattern().MatchString(d.text) {
			return true
		}
		links += strings.Count(d.source, "://")
	}

	for _, l := range s.links {
		if !slices.ContainsFunc(l, address.isBlankTask) {
			return true
		}
	}
	return links > len(s.links)
}
