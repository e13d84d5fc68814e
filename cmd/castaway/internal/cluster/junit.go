package cluster

import (
	"encoding/xml"
	"fmt"
	"io"
	"time"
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
		Name: shellJoin(s.command), Tests: len(s.results), Time: formatJUnitTime(time.Since(s.started)),
		Timestamp: s.started.UTC().Format("2006-01-02T15:04:05"),
	}
	status, _ := s.conclude()
	for i, r := range s.results {
		c := junitCase{Name: fmt.Sprint("seed ", s.seed+uint64(i)), ClassName: "castaway", Time: formatJUnitTime(0)}
		if r != nil {
			c.Time, c.Output = formatJUnitTime(r.elapsed), r.output
		}
		switch {
		case r == nil && i == 0 && status == statusUntested:
			c.Error = &junitMessage{Message: labelNotRun}
			suite.Errors++
		case r == nil:
			c.Skipped = &junitMessage{Message: labelNotRun}
			suite.Skipped++
		case s.missedFaults(r) && status != statusUntested:
			c.Skipped = &junitMessage{Message: noFaultsReason}
			suite.Skipped++
		case s.missedFaults(r): // a suite of skipped cases would look like a success
			c.Error = &junitMessage{Message: noFaultsReason}
			suite.Errors++
		case r.status == statusFailed:
			c.Failure = s.junitMessage(r)
			suite.Failures++
		case r.status != statusPassed:
			c.Error = s.junitMessage(r)
			suite.Errors++
		}
		suite.Cases = append(suite.Cases, c)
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

func (s *suite) junitMessage(r *result) *junitMessage {
	return &junitMessage{r.reason, r.text() + "\n" + s.formatRepetition(r)}
}
