package grade

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/teach/exercises"
)

// A folder with answers in several files is either one student's attempts or a whole section, and only the names of
// those files can tell us which. Since the best answer counts, a section would pass on the work of its best student.

// sectionDoubts says for each path why it might hold the work of several students, or has "" if nothing suggests that.
func sectionDoubts(paths, ids []string) []string {
	authors := make([][]string, len(paths))
	numFolders := map[string]int{}
	for i, path := range paths {
		if !isNamedByPlatform(path) {
			authors[i] = findAuthors(path, ids[i])
		}
		for _, name := range authors[i] {
			numFolders[name]++
		}
	}

	// Two sections might have namesakes, but a name that more folders share comes from the assignment.
	isAssigned := func(name string) bool { return numFolders[name] > 2 }
	doubts := make([]string, len(paths))
	for i, path := range paths {
		names, isSection := authors[i], sectionName().MatchString(ids[i])
		if !isSection && !describesAttempt(idKey(ids[i]), "") { // folders like hw1 and hw2 share their students' names
			names = slices.DeleteFunc(names, isAssigned)
		}
		if len(names) > 1 || (len(names) == 1 && isSection) {
			doubts[i] = fmt.Sprintf("%s might hold several students (%s): if it's a section, grade it by itself, "+
				`or else give its files names such as "try1" and "try2"`, path, formatList(names))
		}
	}
	return doubts
}

// checkSections returns an error if so many students might be sections that the command is probably at fault. Any fewer
// are marked for review, so that one student's choice of names can't stop the grading.
func (c *class) checkSections() error {
	var doubts []string
	for _, s := range c.students {
		if i := slices.IndexFunc(s.parts, func(p part) bool { return p.doubt != "" }); i >= 0 {
			doubts = append(doubts, s.parts[i].doubt)
		}
	}
	if 2*len(doubts) < len(c.students) {
		return nil
	}
	return errors.New(doubts[0])
}

var sectionName = lazyRegexp(
	`(?i)^(section|class|cohort|period|recitation|tutorial|lab|week)[^\pL\pN]*(\pL|\pL?[0-9]+\pL?)$`)

// findAuthors returns the first few names that could be those of different students with an answer below dir.
func findAuthors(dir, id string) (authors []string) {
	const maxAuthors, maxVisited = 3, 10 * maxSubmissionFiles
	visited := 0
	_ = walkSubmission(dir, func(path string, e fs.DirEntry) error { // grading reports what can't be read
		if visited++; visited > maxVisited || len(authors) == maxAuthors {
			return fs.SkipAll
		}
		if e.IsDir() {
			return nil
		}

		author := authorOf(path, dir, id)
		isNew := author != "" && !slices.Contains(authors, author)
		if isNew && slices.ContainsFunc(readFile(path), document.mightBeGraded) {
			authors = append(authors, author)
		}
		return nil
	})
	return authors
}

// authorOf returns the parts of path below dir that could name a person, or "" if there are none.
func authorOf(path, dir, id string) string {
	var names []string
	for dir = filepath.Clean(dir); filepath.Clean(path) != dir; path = filepath.Dir(path) {
		name := copySuffix().ReplaceAllString(idKey(fileIDs([]string{path})[0]), "")
		if !describesAttempt(name, idKey(id)) {
			names = append(names, name)
		}
	}
	slices.Reverse(names)
	return strings.Join(names, "/")
}

var (
	// copySuffix is what browsers and file managers add to the name of a second download.
	copySuffix = lazyRegexp(` ?\([0-9]+\)$|[ -]+copy( [0-9]+)?$`)
	// nameWord matches the words and numbers in a file's name, except for numbers that are too short to be an ID.
	nameWord = lazyRegexp(`\pL+|[0-9]{3,}`)
)

// attemptWords are the usual words in the names of a student's own files.
var attemptWords = strings.Fields(`answer answers assignment attempt backup bad castaway comments correct draft exercise
	file files final first fixed good homework hw last late latest lesson link links my new notes old part q question
	readme response resubmission revised right rule rules run runs scenario second solution submission task third try
	updated v version wrong`)

// describesAttempt reports whether a name is that of a task, or consists of the student's ID and words
// such as "final answer".
func describesAttempt(name, id string) bool {
	if slices.Contains(exercises.Names(), name) || slices.Contains(rule.Names(), name) {
		return true
	}

	own := nameWord().FindAllString(id, -1)
	words := nameWord().FindAllString(name, -1)
	return len(words) > 0 && !slices.ContainsFunc(words, func(w string) bool {
		return !slices.Contains(own, w) && !slices.Contains(attemptWords, w)
	})
}
