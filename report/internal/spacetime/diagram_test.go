package spacetime

import (
	"encoding/xml"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
)

const ms = time.Millisecond

// element is a parsed SVG element.
type element struct {
	Class    string    `xml:"class,attr"`
	X        int       `xml:"x,attr"`
	Y        int       `xml:"y,attr"`
	Width    int       `xml:"width,attr"`
	Path     string    `xml:"d,attr"`
	Text     string    `xml:",chardata"`
	Children []element `xml:",any"`
}

func (e element) find(class string) (found []element) {
	if e.Class == class {
		found = append(found, e)
	}
	for _, child := range e.Children {
		found = append(found, child.find(class)...)
	}
	return found
}

// render draws members 1 and 2 from 1000 ms on, at one pixel per millisecond.
func render(t *testing.T, d Diagram) (root element) {
	t.Helper()
	d.End = 1500 * ms
	d.Members = []Member{{1, "S1"}, {2, "S2"}}
	var w markup.Writer
	d.Draw(&w, 1000*ms, (1000+stripWidth)*ms)
	if err := xml.Unmarshal([]byte(w.String()), &root); err != nil {
		t.Fatalf("%v in\n%s", err, &w)
	}
	return root
}

func TestSpansAreClippedToStripAndRun(t *testing.T) {
	root := render(t, Diagram{Spans: []Span{
		{Member: 2, From: 0, To: 500 * ms, State: Leader},
		{Member: 1, From: 900 * ms, To: 1100 * ms, State: Leader},
		{Member: 2, From: 1200 * ms, To: Forever, State: Leader},
	}})
	bars := root.find(fmt.Sprintf("s%d", Leader))
	var got []int
	for _, bar := range bars {
		got = append(got, bar.X, bar.Width, (bar.Y-bars[0].Y)/memberHeight)
	}
	if want := []int{0, 100, 0, 200, 300, 1}; !slices.Equal(got, want) {
		t.Errorf("x, width and lane of the bars are %v, want %v", got, want)
	}
}

func TestMessages(t *testing.T) {
	// Paths are in tenths of a pixel. The lanes are at y = 23 and 57.
	for _, c := range []struct {
		name    string
		message Message
		path    string
		crosses int
	}{
		{"delivered", Message{Sent: 1010 * ms, Ended: 1020 * ms, Status: Delivered}, "M100 230L200 570", 0},
		{"dropped", Message{Sent: 1010 * ms, Ended: 1020 * ms, Status: Dropped}, "M100 230L200 570", 1},
		{"dropped at the sender", Message{Sent: 1010 * ms, Ended: 1010 * ms, Status: Dropped}, "M100 230L180 343", 1},
		{"in flight", Message{Sent: 1010 * ms}, "M100 230L5000 570", 0},
		{"before the strip", Message{Sent: 10 * ms, Ended: 20 * ms, Status: Dropped}, "", 0},
		{"hidden class", Message{Sent: 1010 * ms, Class: Heartbeats}, "", 0},
	} {
		c.message.From, c.message.To = 1, 2
		root := render(t, Diagram{Messages: []Message{c.message}, NumVisibleClasses: Votes + 1})
		path := ""
		for _, e := range root.find(classStyle[c.message.Class]) {
			path += e.Path
		}
		if crosses := len(root.find("lost")); path != c.path || crosses != c.crosses {
			t.Errorf("%s: path %q and %d crosses, want %q and %d", c.name, path, crosses, c.path, c.crosses)
		}
	}
}

func TestOverlappingBandsGetSeparateRows(t *testing.T) {
	const text = `<b>&"`
	bands := []Band{{1000 * ms, 1200 * ms, text}, {1100 * ms, 1300 * ms, text}, {1400 * ms, Forever, text}}
	var rows []int
	for _, label := range render(t, Diagram{Bands: bands}).find("fault") {
		rows = append(rows, label.Y/rowHeight)
		if label.Text != text {
			t.Errorf("label %q, want %q", label.Text, text)
		}
	}
	if want := []int{0, 1, 0}; !slices.Equal(rows, want) {
		t.Errorf("rows %v, want %v", rows, want)
	}
}

func TestClientLanesAreLimited(t *testing.T) {
	d := Diagram{Clients: []string{"idle"}}
	for i := range 2 * maxLanes {
		op := Operation{Client: fmt.Sprint(i), From: 1000 * ms, To: 1010 * ms, Class: "succeeded", Conflict: i == 3}
		d.Clients = append(d.Clients, op.Client)
		d.Operations = append(d.Operations, op)
	}
	root := render(t, d)
	plain, conflicts := len(root.find("succeeded")), len(root.find("succeeded conflict"))
	if plain != maxLanes-1 || conflicts != 1 {
		t.Errorf("%d plain and %d conflicting operations, want %d and 1", plain, conflicts, maxLanes-1)
	}
}

func TestAxis(t *testing.T) {
	for length := 10 * time.Microsecond; length < time.Hour; length += length / 7 {
		if parts := length / tickInterval(length); parts < 4 || parts > 10 {
			t.Errorf("%v is divided into %d parts", length, parts)
		}
	}
	if got, want := FormatTime(1500*ms)+FormatTime(2*time.Microsecond), "1.500 s0.000002 s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
