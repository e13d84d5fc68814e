package link

import (
	"hash/crc32"
	"slices"
	"testing"
)

// A link that somebody has shared still opens, and reproduces its run. No flag updates it; see "Formats that users keep"
// in testdata/stored/README.md. The test does not compare the result of String, which depends on Go's compressor.
func TestSavedLink(t *testing.T) {
	const (
		saved = "#s=2.YtdISS1LzdHkPDD9xSZGPf0DNWBG2DRGXTBj_r-DoQcuPlR-m3dEq-FYWz_jwbQbcmCZzisOi8GM_bPKy8EMtwmzeMCMi6LT3LGkTmPkREF6koBFOVqQG-oZFSvkJhZlQ2RSU6CRixbsuIMHEAAA__82VAhX"
		text  = `castaway 1
members 3
client A B cas-counter counter increments 20 think 20ms..80ms
at 1s crash leader
at 1.2s mark crashed
at 2s restart
run 3s
expect increments counter
`
	)

	l, err := Parse(saved)
	if err != nil {
		t.Fatal(err)
	}
	if l.Scenario.String() != text || l.Engine != "(devel)" {
		t.Errorf("the link has the engine %q and the scenario\n%v", l.Engine, l.Scenario)
	}
	if marks := mustMake(t, text).Marks; !slices.Equal(marks, l.Marks) {
		t.Errorf("the run has the marks %v, but the link has %v", marks, l.Marks)
	}

	// This link refers to only a part of the dictionary, and others refer to the rest.
	if crc32.ChecksumIEEE([]byte(dictionary)) != 0x85b5044a {
		t.Error("the dictionary has changed, so existing links no longer open")
	}
}
