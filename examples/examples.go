// Package examples embeds the example scenarios, including one for each bug in the catalogue. It exists for Castaway's
// own command and playground. [github.com/castaway-kv/castaway/raftsim/scenario.Parse] reads their text.
package examples

import (
	"embed"
	"io/fs"
	"path"
	"strings"
)

//go:embed bugs/*.scenario
var bugFiles embed.FS

//go:embed *.scenario
var exampleFiles embed.FS

const suffix = ".scenario"

// Bug returns the scenario that demonstrates the named bug, or false if there is none.
func Bug(name string) (string, bool) {
	text, err := bugFiles.ReadFile(path.Join("bugs", name+suffix))
	return string(text), err == nil
}

// Bugs returns the scenarios of all bugs, by name.
func Bugs() map[string]string { return readScenarios(bugFiles, "bugs") }

// All returns the example scenarios by name, except for those of bugs.
func All() map[string]string { return readScenarios(exampleFiles, ".") }

func readScenarios(files embed.FS, dir string) map[string]string {
	list, err := fs.ReadDir(files, dir)
	if err != nil {
		panic(err) // reading embedded files can't fail
	}
	texts := map[string]string{}
	for _, file := range list {
		text, err := files.ReadFile(path.Join(dir, file.Name()))
		if err != nil {
			panic(err)
		}
		texts[strings.TrimSuffix(file.Name(), suffix)] = string(text)
	}
	return texts
}
