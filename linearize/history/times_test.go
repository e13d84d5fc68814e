package history_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/linearize/history"
)

func parseDate(text string) (int64, int, bool) {
	t, err := time.Parse(time.DateTime, text)
	return t.Unix(), t.Nanosecond(), err == nil
}

// twoReads returns the events of one client's read and then another's, each with its own text for the format.
func twoReads(format string, texts ...string) (file string) {
	for i, text := range texts {
		file += fmt.Sprintf(format+"\n", text, i/2, []string{"invoke", "ok"}[i%2])
	}
	return file
}

const ednEvent = "{%s, :process %d, :type :%s, :f :read}"

// Timestamps of any form that contradict the lines are refused, until an option says which to trust.
func TestContradictingTimes(t *testing.T) {
	edn := func(field string) string { return strings.Replace(ednEvent, "%s", field, 1) }
	for format, want := range map[string]string{
		edn(":time %s"):                                                    "3",
		edn(":index %s"):                                                   "3",
		edn(":call 0, :time %s, :index 7"):                                 "3",
		edn(":time 175000000000000000%s"):                                  "1750000000000000003",
		edn(":time 1750000000.00000000%s"):                                 "1750000000.000000003 to 1750000000.000000004",
		edn(`:time "2031-02-03 04:05:0%s"`):                                "04:05:03 to 04:05:04",
		"2031-02-03 04:05:06,00%s{GMT} INFO jepsen.util: %d :%s :read nil": "04:05:06.003 to 04:05:06.004",
	} {
		text := twoReads(format, "3", "4", "1", "2")
		_, _, err := readAll(text, history.Options{Date: parseDate})
		if got := fmt.Sprint(err); !strings.HasPrefix(got, "line 3: ") || !strings.Contains(got, "--order times") {
			t.Errorf("%s%v", text, err)
		}

		entries, f, err := readAll(text, history.Options{Date: parseDate, IgnoreLines: true})
		if err != nil || entries[1].Return >= entries[0].Call || (f.Period(&entries[0]) != want && fmt.Sprint(entries[0].Call) != want) {
			t.Errorf("%s%v: %+v", text, err, f)
		}
		if entries, _, err = readAll(text, history.Options{IgnoreTimes: true}); err != nil || entries[0].Return >= entries[1].Call {
			t.Errorf("%s%v: %+v", text, err, entries)
		}
	}
}

// Times that can't give the order are refused, even if the lines are to be ignored. Ignoring the times is the remedy.
func TestUnusableTimes(t *testing.T) {
	for text, want := range map[string]string{
		twoReads(ednEvent, ":time 1", `:time "10:00:02"`):                       "must be a number or a date",
		twoReads(ednEvent, ":time 1", `:time "2 ms"`):                           "must be a number or a date",
		twoReads(ednEvent, ":time 1", ":time [1 2]"):                            "must be a number or a date",
		twoReads(ednEvent, ":time 1", ":time 9223372036854775808"):              "must be a number or a date",
		twoReads(ednEvent, ":index 1", `:index 2, :time "noon"`):                "must be a number or a date",
		twoReads(ednEvent, ":time 1", `:time "2031-02-03 04:05:06"`):            "mix dates and numbers",
		twoReads(ednEvent, ":time 1", ":time nil"):                              "has no timestamp",
		twoReads(ednEvent, ":time 1", ":index 2"):                               "has no timestamp",
		twoReads(ednEvent, ":time 2", ":time 1"):                                "returns at 1, before its call at 2",
		twoReads(ednEvent, ":call 1", ":call 2, :return 3"):                     "called at 2 here, but at 1 above",
		twoReads("%s jepsen.util: %d :%s :read nil", "INFO", "10:00:02.5 INFO"): "must be a number or a date",
	} {
		for _, ignoresLines := range []bool{false, true} {
			_, _, err := readAll(text, history.Options{Date: parseDate, IgnoreLines: ignoresLines})
			problem, ok := errors.AsType[*history.Error](err)
			if !ok || problem.Line != 2 || !strings.Contains(problem.Text, want) || !strings.HasSuffix(problem.Text, "--order lines") {
				t.Errorf("%sgot %v, want line 2 and %q", text, err, want)
			}
		}
		if _, _, err := readAll(text, history.Options{IgnoreTimes: true}); err != nil {
			t.Errorf("%s%v", text, err)
		}
	}
}

// Threads that race to write their lines can swap two calls or two returns. A timeout and a fault need no time.
func TestHarmlessDisorder(t *testing.T) {
	entries, _, err := readAll(`{:process 0, :type :invoke, :f :read, :time 2}
		{:process 1, :type :invoke, :f :read, :time 1}
		{:process 2, :type :invoke, :f :read, :time 3}
		{:process :nemesis, :type :info, :f :start}
		{:process 0, :type :ok, :f :read, :time 5}
		{:process 1, :type :ok, :f :read, :time 4}
		{:process 2, :type :info, :f :read}`, history.Options{})
	if err != nil || len(entries) != 3 {
		t.Errorf("%v: %+v", err, entries)
	}
}

func TestBandsFollowTimes(t *testing.T) {
	text := twoReads(ednEvent, ":time 10", ":time 40") + `{:process :nemesis, :type :info, :f :start, :time 20}
		{:process :nemesis, :type :info, :f :stop, :time 30}`
	if _, f, err := readAll(text, history.Options{IgnoreLines: true}); err != nil || fmt.Sprint(f.Bands) != "[{20 30 start}]" {
		t.Errorf("%v: %v", err, f.Bands)
	}
}
