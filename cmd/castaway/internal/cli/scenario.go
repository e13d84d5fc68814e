package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// ScenarioHelp is the paragraph of a command's help that explains an argument SCENARIO.
const ScenarioHelp = `SCENARIO is a file, "-" for standard input, or the name of an example or known
bug. See "castaway help scenario" and "castaway help examples".`

const scenarioSuffix = ".scenario"

// Source is the scenario that an argument of a command stands for.
type Source struct {
	*scenario.Scenario
	// Name is the argument with which other commands get the same scenario: a file, "-" or the name of an example.
	Name string
}

// FindScenario parses the scenario that arg stands for, which may be the name of an example. Files come first, even
// without their extension, so that a user's own scenario is never replaced by an example that happens to have its name.
func FindScenario(arg string, stdin io.Reader) (Source, error) {
	return findScenario(arg, stdin, ReadScenario)
}

// FindLongScenario is like FindScenario, but reads a file as ReadLongScenario does.
func FindLongScenario(arg string, stdin io.Reader) (Source, error) {
	return findScenario(arg, stdin, ReadLongScenario)
}

func findScenario(
	arg string, stdin io.Reader, read func(string, io.Reader) (*scenario.Scenario, error),
) (Source, error) {
	name := arg
	if !isFile(arg) && isFile(arg+scenarioSuffix) {
		name += scenarioSuffix
	}
	if text, isExample := examples.Find(name); isExample && !isFile(name) {
		s, err := scenario.Parse(text)
		return Source{s, name}, err
	}

	s, err := read(name, stdin)
	if errors.Is(err, fs.ErrNotExist) {
		err = SuggestExamples(err, name, examples.Names())
	}
	return Source{s, name}, err
}

// isFile reports whether name is "-", or exists and is no directory.
func isFile(name string) bool {
	info, err := os.Stat(name)
	return name == "-" || (err == nil && !info.IsDir())
}

// SuggestExamples adds advice to err, which says that there is no file arg. It names the examples that are similar to
// arg, if there are only a few.
func SuggestExamples(err error, arg string, exampleNames []string) error {
	const maxSuggestions = 5

	// A path from the guides, such as examples/calm.scenario, exists only in a clone of the repository. Reduce it to
	// "calm", which names the same example anywhere.
	word := strings.TrimSuffix(filepath.Base(arg), filepath.Ext(arg))
	if word == "" { // as for ".scenario"
		return err
	}
	similar := lists.Filter(exampleNames, func(name string) bool { return strings.Contains(name, word) })

	nearest := syntax.Nearest(word, exampleNames)
	isExactMatch := nearest == word
	mayBeTypo := nearest != "" && len(similar) == 0
	if isExactMatch || mayBeTypo {
		similar = []string{nearest}
	}

	switch n := len(similar); {
	case n > 0 && n <= maxSuggestions:
		noun := english.Plural(n, "example", "examples")
		return fmt.Errorf("%w: did you mean the %s %s?", err, noun, english.Alternatives(similar))
	case word == arg: // it does not look like the name of a file
		return fmt.Errorf("%w, and no such example: see castaway help examples", err)
	}
	return err
}

// Selection holds the flags --seed and --variant, which select one run of a scenario.
type Selection struct{ Seed, Variant string }

// Register adds the flags to cmd.
func (f *Selection) Register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.Seed, "seed", "", "run once, with this `seed` instead of the scenario's")
	cmd.Flags().StringVar(&f.Variant, "variant", "",
		"run only this `variant` of the scenario: its name, or its number (starting at 1)")
}

// Args returns the arguments with which another command selects the same run of the scenario with that name.
func (f Selection) Args(name string) []string {
	args := []string{name}
	if f.Variant != "" {
		args = append(args, "--variant", f.Variant)
	}
	if f.Seed != "" {
		args = append(args, "--seed", f.Seed)
	}
	return args
}

// Apply returns the scenario of the selected run.
func (f Selection) Apply(source Source) (*scenario.Scenario, error) {
	s := source.Scenario
	if f.Variant != "" {
		selected, err := f.Variants(source)
		if err != nil {
			return nil, err
		}
		s = selected[0].Scenario
	}
	if f.Seed == "" {
		return s, nil
	}

	n, err := strconv.ParseUint(f.Seed, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("--seed: expected a number from 0 to 18446744073709551615, found %q", f.Seed)
	}
	return s.WithSeed(n), nil
}

// Variant is a variant of a scenario, and the way to select it.
type Variant struct {
	scenario.Variant
	// Selector is the value of --variant for it: its number from 1, unless another variant has that as its name. It is
	// "" if the scenario has no variants.
	Selector string
}

// Variants returns all variants of a scenario, or the one that --variant names.
func (f Selection) Variants(source Source) ([]Variant, error) {
	variants, err := source.Variants()
	if err != nil {
		return nil, FileError(source.Name, err)
	}
	names := lists.Map(variants, func(v scenario.Variant) string { return v.Name })
	hasVariants := variants[0].Name != "" // a scenario without any has one that lacks a name

	var all []Variant
	for i, v := range variants {
		selector := strconv.Itoa(i + 1)
		if !hasVariants || slices.Contains(names, selector) {
			selector = v.Name
		}
		all = append(all, Variant{v, selector})
	}

	if f.Variant == "" {
		return all, nil
	}
	if !hasVariants {
		return nil, fmt.Errorf("--variant: %s has no line that begins with variant", DisplayName(source.Name))
	}

	i := slices.IndexFunc(all, func(v Variant) bool { return f.Variant == v.Name || f.Variant == v.Selector })
	if i < 0 {
		return nil, fmt.Errorf("--variant: expected a number from 1 to %d or one of %q, found %q",
			len(all), names, f.Variant)
	}
	return all[i : i+1], nil
}
