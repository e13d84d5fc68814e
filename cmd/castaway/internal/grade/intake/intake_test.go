package intake

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const answerLink = "https://example.org/lessons.html#lessons/02-lost-write&homework=1&moves=crash-S1"

// The bound is on all allocations, which unlike peak memory don't depend on when the garbage collector runs.
func TestLargeTables(t *testing.T) {
	// With the race detector, the same code exceeds these bounds, so only the errors are checked then.
	info, _ := debug.ReadBuildInfo()
	hasRaceDetector := slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})

	const mib = 1 << 20
	start := "id,link\nanna," + answerLink + "\n"
	for _, c := range []struct {
		name, table, wantErr string
		maxAllocated         uint64
	}{
		{"empty rows", start + strings.Repeat(",,,,,,,,,,\n", 1<<20), "", 200 * mib},
		{"empty lines", start + strings.Repeat("\n", 4*mib) + "ben,", "", 50 * mib},
		{"a long row", start + strings.Repeat(",", 8*mib), "line 3: the row is longer than 1 MiB", 250 * mib},
		{"many rows", start + strings.Repeat("a,b\n", maxRows), "more than 100,000 rows", 100 * mib},
	} {
		path := filepath.Join(t.TempDir(), "form.csv")
		if err := os.WriteFile(path, []byte(c.table), 0o644); err != nil {
			t.Fatal(err)
		}

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Collect([]string{path}, Options{})
		runtime.ReadMemStats(&after)

		if (err == nil) != (c.wantErr == "") || !strings.Contains(fmt.Sprint(err), c.wantErr) {
			t.Errorf("%s: %v", c.name, err)
		}
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > c.maxAllocated && !hasRaceDetector {
			t.Errorf("%s: allocated %d MiB", c.name, allocated/mib)
		}
	}
}

// Whatever the table, each row with an answer belongs to a student or is reported as skipped.
func FuzzTable(f *testing.F) {
	f.Add("Title\nExample,WIN\nid,link\nanna,WIN\n,WIN\nid,link\nTotal,2", "", "")
	f.Add("anna;WIN\nben;\"no\ncleo;WIN\"", "1", "2")
	f.Add("sep=|\nLink|Kennung|\nWIN|#N/A|x|y", "kennung", "link")

	f.Fuzz(func(t *testing.T, source, idColumn, answerColumn string) {
		source = strings.NewReplacer("WIN", answerLink, "\r", "\n").Replace(source) // as text.Read does
		newDocument("form", source).isTable()
		c := &Class{options: Options{IDColumn: idColumn, AnswerColumns: strings.Fields(answerColumn)}}
		parsed, err := parseTable(source, c.options)
		if err != nil {
			return
		}

		c.byID = map[string][]*Student{}
		c.addRows(parsed, "", false)
		var places []string
		for _, s := range c.Students {
			places = append(places, s.Read().Places...)
		}
		for r, err := range parsed.rows() {
			line := strconv.Itoa(r.line)
			isListed := slices.Contains(places, "line "+line) || slices.Contains(parsed.skipped, line)
			if err != nil || (!isListed && slices.ContainsFunc(r.cells, isStudentsAnswer)) {
				t.Fatalf("line %d was dropped: %v", r.line, err)
			}
		}
	})
}

// Whatever precedes a link, the link is found.
func FuzzFindLinks(f *testing.F) {
	f.Add([]byte("> " + answerLink[:40] + "\n> " + answerLink[40:]))
	f.Add([]byte(`<p><a href="https://x.example/?url=https%3A%2F%2Fy%23s%3D2.AA&amp;a=b">run</a></p>`))
	f.Add([]byte("https://urldefense.com/v3/__https://x/*s=2.A**A__;IyUl!!A$ /v2/url?u=https-3A__x_-23s-3D2.A"))
	f.Add([]byte("Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n" +
		"Content-Transfer-Encoding: quoted-printable\r\n\r\n#s=3D2.A=\r\nA\r\n--b--\r\n"))

	_, fragment, _ := strings.Cut(answerLink, "#")
	f.Fuzz(func(t *testing.T, data []byte) {
		documents, _ := decodeFile("file", data)
		for _, d := range documents {
			links := findLinks(d.source + " \n\n" + answerLink)
			if len(links) == 0 || !slices.Contains(links[len(links)-1], Address(fragment)) {
				t.Fatalf("found %q", links)
			}
		}
	})
}
