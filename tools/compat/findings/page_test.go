package findings

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

var row = regexp.MustCompile("(?m)^\\| \\[`(\\w+)`\\].*")

// The page must have a row for each finding and no others, and must link to the version that is tested.
func TestPage(t *testing.T) {
	page, err := os.ReadFile("../../../docs/findings.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]string{}
	for _, match := range row.FindAllStringSubmatch(string(page), -1) {
		rows[match[1]] = match[0]
	}
	if len(rows) != len(findings) {
		t.Errorf("the page has %d rows, but %d findings have tests", len(rows), len(findings))
	}

	for _, f := range findings {
		for _, dir := range f.dirs() {
			version := goList(t, dir, "-m", "-f", "{{.Version}}", f.module)
			if !strings.Contains(rows[f.name], " "+version+" |") || !strings.Contains(rows[f.name], "/"+version+"/") {
				t.Errorf("%s tests %s %s, but the row for %s doesn't name and link that version", dir, f.module, version, f.name)
			}
		}
	}
}

func TestDirectDoesNotUseCastaway(t *testing.T) {
	if paths := goList(t, "direct", "-deps", "-test", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}"); strings.Contains(paths, "castaway") {
		t.Errorf("the module direct depends on Castaway:\n%s", paths)
	}
}

func goList(t *testing.T, dir string, args ...string) string {
	output, err := exec.Command("go", append([]string{"-C", dir, "list"}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("go list in %s: %v\n%s", dir, err, output)
	}
	return strings.TrimSpace(string(output))
}
