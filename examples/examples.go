// Package examples embeds the example scenarios, including one for each bug in the catalogue and for each question of
// the lab. It exists for Castaway's own command and playground.
// [github.com/castaway-kv/castaway/raftsim/scenario.Parse] reads their text.
//
// This package is not a supported API, and may change in any release.
package examples

import (
	"embed"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

//go:embed bugs/*.scenario
var bugFiles embed.FS

//go:embed questions/*.scenario
var questionFiles embed.FS

//go:embed *.scenario
var exampleFiles embed.FS

const suffix = ".scenario"

// Bug returns the scenario that demonstrates the named bug, or false if there is none.
func Bug(name string) (string, bool) {
	text, err := bugFiles.ReadFile(path.Join("bugs", name+suffix))
	return string(text), err == nil
}

// Find returns the scenario of the example, the question or the bug with the given name, or false if there is none. No
// two scenarios have the same name.
func Find(name string) (string, bool) {
	if strings.Contains(name, "/") {
		return "", false
	}
	if text, err := exampleFiles.ReadFile(name + suffix); err == nil {
		return string(text), true
	}
	if text, err := questionFiles.ReadFile(path.Join("questions", name+suffix)); err == nil {
		return string(text), true
	}
	return Bug(name)
}

// Names returns all names that Find knows, in alphabetical order.
func Names() []string {
	var names []string
	for _, group := range []map[string]string{All(), Questions(), Bugs()} {
		names = slices.AppendSeq(names, maps.Keys(group))
	}
	slices.Sort(names)
	return names
}

// Histories holds the example histories for castaway check, in the folder "histories".
//
//go:embed histories/*.jsonl histories/*.edn
var Histories embed.FS

// Bugs returns the scenarios of all bugs, by name.
func Bugs() map[string]string { return readScenarios(bugFiles, "bugs") }

// Questions returns the scenarios of the lab's questions, by name. Each is a run from the lab. Its opening comment is
// the question, and its last caption the answer.
func Questions() map[string]string { return readScenarios(questionFiles, "questions") }

// All returns the example scenarios by name, except for those of bugs and questions.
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
