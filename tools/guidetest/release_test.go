//go:build unix

package guidetest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The dry run of a release must catch the mistakes that can't be corrected after tagging. Here, the release script runs
// in a small repository whose Makefile only reports that the build has begun.
func TestReleaseChecksTheCloneBeforeBuilding(t *testing.T) {
	const (
		building = "the build has begun"
		source   = "web/src/shared/source.ts"
		commit   = "git add . && git -c user.name=t -c user.email=t@example.com commit -qm release"
		tag      = commit + " && git tag v1.2.3"
	)
	public := strings.Replace(read(t, source), "= false", "= true", 1)
	private := strings.Replace(public, "= true", "= false", 1)

	for _, test := range []struct{ name, source, date, prepare, argument, want string }{
		{"ready", public, "2030-01-31", tag, "v1.2.3", building},
		{"no version", public, "2030-01-31", tag, "main", "pass a tag"},
		{"no tag", public, "2030-01-31", commit, "v1.2.3", "check out the tag"},
		{"another tag", public, "2030-01-31", tag, "v1.2.4", "check out the tag"},
		{"uncommitted file", public, "2030-01-31", tag + " && touch new", "v1.2.3", "uncommitted changes"},
		{"private source", private, "2030-01-31", tag, "v1.2.3", "set isSourcePublic"},
		{"no date", public, "not tagged yet", tag, "v1.2.3", "CHANGELOG.md needs"},
	} {
		t.Run(test.name, func(t *testing.T) {
			owner := shell{t.TempDir(), []string{"GIT_CONFIG_GLOBAL=" + os.DevNull}}
			for name, content := range map[string]string{
				"tools/scripts/release": read(t, "tools/scripts/release"),
				source:                  test.source,
				"CHANGELOG.md":          "## 1.2.3 (" + test.date + ")\n",
				"Makefile":              "$(error " + building + ")\n",
			} {
				write(t, filepath.Join(owner.dir, name), content)
			}
			owner.succeed(t, "git init -q && "+test.prepare)

			out, err := owner.run(t, "bash tools/scripts/release "+test.argument)
			hasBuilt := strings.Contains(out, building)
			if err == nil || !strings.Contains(out, test.want) || hasBuilt != (test.want == building) {
				t.Errorf("want %q, got %v:\n%s", test.want, err, out)
			}
		})
	}
}
