package search

import (
	"os"
	"regexp"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// What a run passes to t.ArtifactDir and t.Attr stays in its child process, except for the runs that a report shows.

// newArtifactDir returns a new directory for the artifacts of one child, or "" without go test -artifacts. It is
// removed when the test ends, unless keepArtifacts is called for the child's result.
func (r *runner) newArtifactDir() (dir string, err error) {
	root := gotest.ArtifactRoot()
	if root == "" {
		return "", nil
	}

	if dir, err = os.MkdirTemp(root, "etcdtest-"); err != nil {
		return "", err
	}
	r.t.Cleanup(func() {
		if _, isKept := r.keptArtifacts.Load(dir); !isKept {
			_ = os.RemoveAll(dir)
		}
	})
	return dir, nil
}

// publish is like Publish for a report on x, but also gives the test the attributes of x and keeps its artifacts.
func (r *runner) publish(report steps.Report, x *Run) string {
	text := Publish(r.t, report, x.scenario)
	for _, a := range x.attributes {
		r.t.Attr(a.key, a.value)
	}
	return text + r.keepArtifacts(x)
}

// keepArtifacts keeps the artifacts of x. It returns a line for the report that says where they are, or "".
func (r *runner) keepArtifacts(x *Run) (text string) {
	for _, dir := range x.artifacts {
		r.keptArtifacts.Store(x.artifactRoot, true)
		text += "Artifacts: " + dir + "\n"
	}
	return text
}

type attribute struct{ key, value string }

// These match the lines that go test -v prints for t.Attr and t.ArtifactDir.
var (
	attributeLine = regexp.MustCompile(`=== ATTR  \S+ (\S*) ([^\r\n]*)`)
	artifactsLine = regexp.MustCompile(`=== ARTIFACTS \S+ (.*)`)
)

// addAttachments adds the attributes and the artifact directories that the output of a run mentions.
func (x *Run) addAttachments(output string) {
	for _, match := range attributeLine.FindAllStringSubmatch(output, -1) {
		x.attributes = append(x.attributes, attribute{match[1], match[2]})
	}
	for _, match := range artifactsLine.FindAllStringSubmatch(output, -1) {
		x.artifacts = append(x.artifacts, match[1])
	}
}
