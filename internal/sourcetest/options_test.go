package sourcetest

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Each row of the table of shared options has one name, and each of its spellings is declared in the code.
func TestSharedOptions(t *testing.T) {
	columns := []struct {
		prefix, declaration string
		dirs                []string
	}{
		{"--", `Var\(.*, "%s",`, []string{"cmd/castaway/internal/cluster"}},
		{"-castaway.", `flag\..*"castaway\.%s",`, []string{
			"internal/seedtest/gotest", "etcdtest/internal/config", "etcdtest/internal/search", "rafttest",
		}},
		{"CASTAWAY_", `("|env\.)CASTAWAY_%s\b`, []string{"internal/seedtest", "wasm/npm/src/test"}},
		{"", `func %s\(.*\) Option`, []string{"etcdtest"}},
		{"", `checkKeys\(options, \[[^]]*"%s"`, []string{"wasm/npm/src/test"}},
	}
	files := repositoryFiles(t)
	separators := strings.NewReplacer("-", "", "_", "")

	_, section, _ := strings.Cut(read(t, "docs/reference/cli.md"), "\n## Shared options\n")
	_, table, found := strings.Cut(section, "---|\n")
	if !found {
		t.Fatal("docs/reference/cli.md has no table of shared options")
	}
	table, _, _ = strings.Cut(table, "\n\n")

	for row := range strings.Lines(table) {
		cells := strings.Split(row, "|")[2:] // after the meaning
		var names []string
		for i, column := range columns {
			name := strings.TrimPrefix(strings.Trim(cells[i], " `"), column.prefix)
			if name == "" {
				continue
			}
			names = append(names, strings.ToLower(separators.Replace(name)))

			declaration := regexp.MustCompile(fmt.Sprintf(column.declaration, name))
			declares := func(file string) bool {
				isSource := slices.Contains(column.dirs, path.Dir(file)) && !strings.HasSuffix(file, "_test.go")
				return isSource && declaration.MatchString(read(t, file))
			}
			if !slices.ContainsFunc(files, declares) {
				t.Errorf("%s%s is not declared in %v", column.prefix, name, column.dirs)
			}
		}

		if names = slices.Compact(names); len(names) != 1 {
			t.Errorf("one option has the names %q", names)
		}
	}
}
