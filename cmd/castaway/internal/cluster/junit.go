package cluster

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/syntax"
)

// junitSuite is the JUnit XML format that CI systems read, with a test case for each seed.
type junitSuite struct {
	Name      string      `xml:"name,attr"`
	Tests     int         `xml:"tests,attr"`
	Failures  int         `xml:"failures,attr"`
	Errors    int         `xml:"errors,attr"`
	Skipped   int         `xml:"skipped,attr"`
	Time      string      `xml:"time,attr"`
	Timestamp string      `xml:"timestamp,attr"`
	Cases     []junitCase `xml:"testcase"`
}

type junitCase struct {
	Name      string `xml:"name,attr"`
	ClassName string `xml:"classname,attr"`
	Time      string `xml:"time,attr"`
	// At most one of Failure, Error and Skipped is set. Only Failure blames the program.
	Failure *junitMessage `xml:"failure"`
	Error   *junitMessage `xml:"error"`
	Skipped *junitMessage `xml:"skipped"`
	Output  string        `xml:"system-out,omitempty"`
}

type junitMessage struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

func formatJUnitTime(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()) }

func (s *suite) writeJUnit(w io.Writer) error {
	suite := junitSuite{
		Name: syntax.ShellJoin(s.command), Tests: len(s.Results()), Time: formatJUnitTime(time.Since(s.started)),
		Timestamp: s.started.UTC().Format("2006-01-02T15:04:05"),
	}

	c := s.Conclude()
	for _, r := range s.Results() {
		test := junitCase{
			Name: fmt.Sprint("seed ", r.Seed), ClassName: "castaway",
			Time: formatJUnitTime(r.elapsed), Output: r.output,
		}
		verdict, reason := s.Assess(r)
		message := &junitMessage{Message: cmp.Or(reason, verdict.String())}
		// Only a run that did not pass has a name, which is that of its saved files.
		if r.name != "" {
			message.Text = r.text(reason) + "\n" + s.formatRepetition(r)
		}

		isSkipped := verdict == seedtest.NotRun || verdict == seedtest.Untested
		switch {
		case verdict == seedtest.Passed:
		case verdict == seedtest.Failed:
			test.Failure = message
			suite.Failures++
		case isSkipped && (len(c.Tested) > 0 || c.Verdict.IsFailure()): // only skipped cases would look like a success
			test.Skipped = message
			suite.Skipped++
		default:
			test.Error = message
			suite.Errors++
		}
		suite.Cases = append(suite.Cases, test)
	}

	text, err := xml.MarshalIndent(struct {
		XMLName xml.Name   `xml:"testsuites"`
		Suite   junitSuite `xml:"testsuite"`
	}{Suite: suite}, "", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, text)
	}
	return err
}
