package runpage

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// pageOf runs a scenario and draws it.
func pageOf(t interface{ Fatalf(string, ...any) }, title, text string) string {
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}

	r := New()
	result, err := scenario.Run(s, scenario.Options{AfterStep: r.Observe})
	if err != nil {
		t.Fatalf("%v", err)
	}

	var page bytes.Buffer
	if err := r.HTML(&page, Page{
		Title: title, Engine: "test", RerunCommands: []string{"castaway run " + title},
	}, s, result); err != nil {
		t.Fatalf("%v", err)
	}
	return page.String()
}

// The report of a finding starts with the violation and its steps, all escaped.
func TestFindingReport(t *testing.T) {
	text := "castaway 1\nbug quorum-miscounted\nat 1s client you put '<b># no comment' '</table>" +
		"<script>' # <i>it\nrun 2s # the end\n"
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}

	for _, b := range []*Violation{
		{Property: "CommittedIsDurable", Detail: "S1 </p><script>alert(1)</script>"}, {Property: "<x>", Excuse: "<y>"},
	} {
		r := New()
		result, err := scenario.Run(s, scenario.Options{AfterStep: r.Observe})
		if err != nil {
			t.Fatal(err)
		}

		var page bytes.Buffer
		if err := r.HTML(&page, Page{Title: "<found>", Violation: b}, s, result); err != nil {
			t.Fatal(err)
		}
		checkPage(t, page.String())

		for _, want := range []string{
			markup.Escape(b.Property) + " is violated", markup.Escape(b.Detail), markup.Escape(b.Excuse),
			"<td><code>at 1s client you@leader put &#34;&lt;b&gt;# no comment&#34; " +
				"&lt;/table&gt;&lt;script&gt;</code></td><td>&lt;i&gt;it</td>",
			"<td><code>run 2s</code></td><td>the end</td>",
		} {
			if !strings.Contains(page.String(), want) {
				t.Errorf("%s is missing", want)
			}
		}
	}
}

// tags matches the only elements that a report may contain.
var tags = regexp.MustCompile(`^<(/?(html|title|style|h1|h2|h3|p|span|b|ul|li|dl|dt|dd|code|pre|div|svg|text|g|rect|line|path|circle|table|colgroup|col|tr|th|td)|meta|!doctype)[ >/]`)

// checkPage checks that a page is complete, contains only its own markup, and loads
// nothing.
func checkPage(t interface{ Errorf(string, ...any) }, page string) {
	for i := strings.IndexByte(page, '<'); i >= 0; {
		if !tags.MatchString(page[i:min(i+20, len(page))]) {
			t.Errorf("foreign markup: %q", page[i:min(i+60, len(page))])
			return
		}
		next := strings.IndexByte(page[i+1:], '<')
		if next < 0 {
			break
		}
		i += 1 + next
	}

	for _, tag := range []string{"svg", "g", "div", "p", "ul", "table", "tr", "td", "pre", "text", "title", "span"} {
		if opened, closed := strings.Count(page, "<"+tag+">")+strings.Count(page, "<"+tag+" "),
			strings.Count(page, "</"+tag+">"); opened != closed {
			t.Errorf("%d of <%s>, %d of </%s>", opened, tag, closed, tag)
		}
	}

	for _, forbidden := range []string{"http:", "https:", "src=", "href=", "url(", "@import", "<script", "%!"} {
		if strings.Contains(page, forbidden) {
			t.Errorf("the report contains %s", forbidden)
		}
	}
}

func TestExamples(t *testing.T) {
	for name, text := range examples.All() {
		page := pageOf(t, name, text)
		checkPage(t, page)
		if again := pageOf(t, name, text); again != page {
			t.Errorf("%s: the report is not deterministic", name)
		}
	}
}

// A report contains the verdict, expectations, faults, messages, operations and the scenario.
func TestPage(t *testing.T) {
	page := pageOf(t, "x.scenario", `castaway 1
members 3
seed 4
client A cas-counter n increments 40 think 10ms..20ms timeout 300ms
at 1s isolate leader
at 2s heal
at 2.5s crash S1
at 3s restart
run 5s
expect verdict linearizable
expect value n 7
`)
	checkPage(t, page)

	for _, want := range []string{
		`<span class="chip violation">✗ FAIL</span>`, `<li class="yes">expect verdict linearizable`,
		`<li class="no">expect value n 7`,
		"leads · term 1", " is partitioned from S", "all partitions are healed", "✕<title>", "▲<title>",
		"place 1 in the linearization order", `class="unknown"`,
		`class="entries" d="M`, `class="lost" d="M`, "castaway run x.scenario", "at 2.5s crash S1",
		"<dt>hash</dt><dd><code>",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the report lacks %s", want)
		}
	}
}

// A violation stands out.
func TestViolationPage(t *testing.T) {
	page := pageOf(t, "x", `castaway 1
bug local-leader-read
rules paper noop
benign
timing election 10s heartbeat 50ms
client A B manual timeout 100ms
at 1ms timeout S1
at 20ms client A@S1 put x old
at 60ms isolate S1
at 70ms timeout S2
at 90ms client A@S2 put x <new
at 110ms client B@S1 get x
run 250ms
`)
	checkPage(t, page)
	for _, want := range []string{
		`class="chip violation"`, "&lt;new", "conflict", "the operations that contradict each other",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the report lacks %s", want)
		}
	}
}

// A run needs no scenario for its page: it may have a state machine of the user's own.
func TestWorldPage(t *testing.T) {
	c := raftsim.DefaultConfig(3)
	c.Machine = echo{}
	c.Clients = []raftsim.Client{{Name: "ann", Manual: true, Timeout: unit.Second}}
	c.Schedule = []action.Scheduled{
		{
			At: unit.Second, Action: action.Invoke{
				Client: "ann", Member: action.Leader, Request: kv.CommandRequest{Command: "<hello>"},
			},
		},
		{At: 2 * unit.Second, Action: action.Crash{Member: action.Leader}},
	}

	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}

	r := New()
	for w.Now() < 3*unit.Second {
		w.Step()
		r.Observe(w)
	}

	var page bytes.Buffer
	info := Page{
		Title: "mine", Steps: "at 1s hello # <b>", RerunCommands: []string{"go test"}, Violation: &Violation{
			Property: "politeness", Detail: "no response",
		},
	}
	if err := r.WorldHTML(&page, info, w); err != nil {
		t.Fatal(err)
	}
	checkPage(t, page.String())

	for _, want := range []string{
		"politeness is violated", "at 1s hello # &lt;b&gt;", "linearizable: 1 operation<", "&lt;hello&gt; → &lt;hello&gt;",
		"<dd>2 won</dd>", "<pre>go test</pre>", "place 1 in the linearization order",
	} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the report lacks %s", want)
		}
	}
}

// echo is a state machine without a state.
type echo struct{}

func (echo) Apply(command string) string                  { return command }
func (echo) Query(query string) string                    { return query }
func (echo) Clone() machine.StateMachine                  { return echo{} }
func (echo) Save() string                                 { return "" }
func (echo) Restore(string) (machine.StateMachine, error) { return echo{}, nil }

// Text from a scenario never becomes markup.
func TestTextIsEscaped(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nasty := rapid.SampledFrom([]string{
			"<script>alert(1)</script>", `"><img src=x onerror=alert(1)>`, "</pre>", "]]>", "<!--", "&lt;",
			"\x00\x1b[31m", "\u202e", "</title><p>", "%s%d",
		})
		key := "k" + nasty.Draw(t, "key")
		value := nasty.Draw(t, "value")
		title := nasty.Draw(t, "title")
		page := pageOf(t, title, fmt.Sprintf("castaway 1\nmembers 3\n# %s\nclient A manual\nat 1s client A@S1 put "+
			"%q %q\nat 1.5s client A@S1 get %q\nrun 2s\n",
			clean(value), key, value, key))
		checkPage(rapidT{t}, strings.NewReplacer("src=x", "").Replace(page))
	})
}

// clean returns text that a scenario may hold in a comment.
func clean(s string) string {
	return strings.NewReplacer("\x00", "", "\x1b", "", "\u202e", "").Replace(s)
}

type rapidT struct{ *rapid.T }

// A report of a thousand operations is at most 1.5 MB.
func TestSize(t *testing.T) {
	page := pageOf(t, "thousand", thousandOpsScenario)
	checkPage(t, page)
	if limit := 1_500_000; len(page) > limit {
		t.Errorf("%d bytes, more than %d", len(page), limit)
	}
	if n := strings.Count(page, "in the linearization order</title>"); n < 1000 {
		t.Errorf("only %d operations", n)
	}
}

// thousandOpsScenario is a scenario of more than a thousand operations.
const thousandOpsScenario = `castaway 1
members 5
seed 7
client A B C D cas-counter counter increments 100 think 20ms..60ms timeout 500ms
at 3s isolate leader
at 5s heal
at 8s crash leader
at 9s restart
at 12s partition S1 S2 | S3 S4 S5
at 14s heal
run 22s
`

// The report of a long run is truncated, and says what it omits.
func TestLongRun(t *testing.T) {
	names := ""
	for i := range 40 {
		names += fmt.Sprint(" c", i)
	}

	page := pageOf(t, "long",
		"castaway 1\nmembers 5\nclient"+names+" cas-counter n think 100ms..200ms\nat 50s crash leader\nrun 80s\n")
	checkPage(t, page)
	if limit := 5_000_000; len(page) > limit {
		t.Errorf("%d bytes", len(page))
	}

	for _, want := range []string{"Too many to draw", "strips are omitted", "more lines are omitted"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page does not say %q", want)
		}
	}
}

func BenchmarkHTML(b *testing.B) {
	s, err := scenario.Parse(thousandOpsScenario)
	if err != nil {
		b.Fatal(err)
	}

	for b.Loop() {
		r := New()
		result, err := scenario.Run(s, scenario.Options{AfterStep: r.Observe})
		if err != nil {
			b.Fatal(err)
		}
		var page bytes.Buffer
		if err := r.HTML(&page, Page{}, s, result); err != nil {
			b.Fatal(err)
		}
		b.SetBytes(int64(page.Len()))
	}
}

// The heading of a close-up has the time of its event, as the trace does.
func TestCloseUpHeading(t *testing.T) {
	page := pageOf(t, "calm", "castaway 1\nrun 1s\n")
	m := regexp.MustCompile(`<h3>(\S+ s): (S\d leads term \d)</h3>`).FindStringSubmatch(page)
	if m == nil || !strings.Contains(page, "<td>"+m[1]+"</td><td>"+m[2]) {
		t.Errorf("the trace lacks the heading %q", m)
	}
}
