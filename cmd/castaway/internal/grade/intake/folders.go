package intake

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/lists"
)

func (c *Class) addDirectory(dir string) error {
	paths, err := listDirectory(dir)
	if err != nil {
		return cli.FileError(dir, err)
	}
	if len(paths) == 0 {
		return fmt.Errorf("%s: the directory contains no submissions", dir)
	}
	folders := lists.Filter(paths, isFolder)
	if len(folders) == 1 && c.options.Folders == "sections" {
		c.wrapper = folders[0]
	}
	c.addFiles(paths, dir, c.options.Folders)
	return nil
}

func listDirectory(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !isClutter(e.Name()) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}

// isClutter reports whether a file is hidden, or was added by an operating system or by Gradescope.
func isClutter(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$") ||
		slices.Contains([]string{"__MACOSX", "desktop.ini", "Thumbs.db", "submission_metadata.yml"}, name)
}

// addFiles adds a student for each path, or for each entry of a folder if folders are sections. A student's section is
// the directory that contains the path, relative to root if there is one.
func (c *Class) addFiles(paths []string, root, folders string) {
	for i, id := range fileIDs(paths) {
		path := filepath.Clean(paths[i])
		section := filepath.Dir(path)
		if root != "" {
			section, _ = filepath.Rel(root, section) // path is below root
		}

		if folders == "sections" && mightBeSection(path) {
			// If the folder is empty or can't be listed, its own row will say so.
			if entries, _ := listDirectory(path); len(entries) > 0 {
				c.addFiles(entries, root, "students")
				continue
			}
		}
		c.add(section, id, part{path: path})
	}
}

// isFolder is false for a symbolic link, which could lead to another student's work.
func isFolder(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.IsDir()
}

func mightBeSection(path string) bool {
	return isFolder(path) && !platformName().MatchString(filepath.Base(path))
}

// CheckFolders returns an error that asks for --folders if a folder has answers in several files, unless all of them
// have the seed of the student that the folder is named after. Otherwise, since the best answer counts, a section would
// pass on the work of its best student.
func (c *Class) CheckFolders(hasOwnSeed func(*Student, Document) bool) error {
	remedy := "pass --folders students if each folder is one student's work, " +
		"or --folders sections if it has a file or folder for each student"
	if c.wrapper != "" {
		remedy = "grade " + c.wrapper + " instead, and " + remedy
	} else if c.options.Folders != "" {
		return nil
	}

	for _, s := range c.Students {
		for _, p := range s.parts {
			if !mightBeSection(p.path) {
				continue
			}

			var folder Submission
			folder.addFiles(p.path)
			isUnclaimed := func(place string) bool {
				return !slices.ContainsFunc(folder.Documents,
					func(d Document) bool { return d.place == place && hasOwnSeed(s, d) })
			}
			if len(folder.Places) > 1 && slices.ContainsFunc(folder.Places, isUnclaimed) {
				return fmt.Errorf("%s has answers in several files (%s): %s", p.path, FormatList(folder.Places), remedy)
			}
		}
	}
	return nil
}

// knownExtensions are removed from a file's name to get the ID. Any other ending may belong to it, as in ben@uni.edu.
const knownExtensions = `.answer .csv .doc .docx .eml .htm .html .jpeg .jpg .link .md .msg .ods .odt .pdf .png .rtf
	.scenario .tsv .txt .url .webloc .xlsx .zip`

// platformName matches the names that Moodle (first group) and Blackboard (second group) give to a student's files.
var platformName = LazyRegexp(`^(?:(.+_[0-9]+)_assignsubmission_|(.+?)_attempt_[0-9]{4}(?:-[0-9]{2}){5})`)

// fileIDs returns the student's ID for each path.
func fileIDs(paths []string) []string {
	ids := make([]string, len(paths))
	var titled []int
	for i, path := range paths {
		ids[i] = filepath.Base(path)
		if m := platformName().FindStringSubmatch(ids[i]); m != nil {
			ids[i] = m[1] + m[2]
			if m[2] != "" {
				titled = append(titled, i)
			}
		} else if hasExtension(path, knownExtensions) && !isFolder(path) {
			ids[i] = strings.TrimSuffix(ids[i], filepath.Ext(path))
		}
	}

	// Blackboard writes TITLE_USERNAME, and both can contain underscores. The title is the part that all names share.
	for len(titled) > 0 {
		title, _, _ := strings.Cut(ids[titled[0]], "_")
		if slices.ContainsFunc(titled, func(i int) bool { return !strings.HasPrefix(ids[i], title+"_") }) {
			break
		}
		for _, i := range titled {
			ids[i] = ids[i][len(title)+1:]
		}
	}
	return ids
}
