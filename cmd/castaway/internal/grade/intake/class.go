package intake

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Class is the students to grade, in the order in which they first appear.
type Class struct {
	Students []*Student
	// IsFromTable is set if the students are the rows of a table, and not files.
	IsFromTable bool
	// Notes tell the teacher how each table was read.
	Notes []string

	options Options
	// wrapper is the only section in a directory. It might be the folder into which an archive was unpacked, in which
	// case the real sections are inside it.
	wrapper string
	// byID holds the students under the idKey of their ID. Several can have the same one, in different sections.
	byID map[string][]*Student
}

// Student becomes exactly one row of the results.
type Student struct {
	// ID determines the student's seed.
	ID string
	// Label is the ID, preceded by the section if another section has the same ID.
	Label string

	section string
	parts   []part
}

// part is one file, folder, or table row.
type part struct {
	// path is set for a file or folder, which is read only when it's needed, so that memory stays bounded.
	path string
	// documents are a row's answers.
	documents []Document
	// place names the part for the teacher, such as "line 7".
	place string
	// person has whatever tells apart two people who gave the same ID, such as the cell under each heading for a name.
	person map[string]string
	// doubt says why the part might contain somebody else's work.
	doubt string
}

// idKey is equal for IDs that get the same seed, apart from their Unicode form.
func idKey(id string) string { return norm.NFC.String(strings.ToLower(strings.TrimSpace(id))) }

func (c *Class) add(section, id string, p part) {
	id = strings.TrimSpace(id)
	namesakes := c.byID[idKey(id)]
	if i := slices.IndexFunc(namesakes, func(s *Student) bool { return s.section == section }); i >= 0 {
		namesakes[i].parts = append(namesakes[i].parts, p)
		return
	}

	s := &Student{id, id, section, []part{p}}
	c.Students = append(c.Students, s)
	c.byID[idKey(id)] = append(namesakes, s)
	if len(namesakes) > 0 {
		s.Label = filepath.Join(section, id)
		namesakes[0].Label = filepath.Join(namesakes[0].section, namesakes[0].ID)
	}
}

// Submission is everything that one student handed in.
type Submission struct {
	Documents []Document
	// Unreadable is the problem with a file that isn't among the documents.
	Unreadable error
	// Doubt says why the documents mustn't be graded, usually because they might be somebody else's.
	Doubt string
	// Places lists the student's rows, or else the files with answers.
	Places []string
}

// Read returns what s handed in.
func (s *Student) Read() (all Submission) {
	person := map[string]string{}
	for _, p := range s.parts {
		all.Doubt = cmp.Or(all.Doubt, p.doubt)
		if p.path != "" {
			all.addFiles(p.path)
			continue
		}

		all.Documents = append(all.Documents, p.documents...)
		all.Places = append(all.Places, p.place)
		for detail, value := range p.person {
			if cmp.Or(person[detail], value) != value {
				all.Doubt = "the rows with this ID might be from different people: correct their IDs or names"
			}
			person[detail] = value
		}
	}
	return all
}

// FormatList joins items with commas, cutting the list short if it would flood the terminal.
func FormatList(items []string) string {
	const maxItems = 100
	if len(items) > maxItems {
		return fmt.Sprintf("%s, and %d more", strings.Join(items[:maxItems], ", "), len(items)-maxItems)
	}
	return strings.Join(items, ", ")
}
