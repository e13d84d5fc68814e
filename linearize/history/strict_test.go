package history_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/linearize/history"
)

const (
	writeCall = `{"type":"invoke","client":"a","f":"write","key":"k","value":1}` + "\n"
	putCall   = `{"type":"invoke","client":"a","request":{"put":{"key":"x"}}}` + "\n"
	ednCall   = "{:process 0, :type :invoke, :f :write, :value 1}\n"
)

// A field that can't be used, and might change the verdict, is refused with its line.
func TestUnusableFieldsAreRefused(t *testing.T) {
	request := func(text string) string { return putCall + `{"type":"invoke","client":"b","request":` + text + "}" }
	value := func(text string) string { return writeCall + `{"type":"ok","client":"a","result":` + text + "}" }
	for text, want := range map[string]string{
		writeCall + `{"type":"ok","client":"a","key":"other"}`:                       "response for the key other",
		writeCall + `{"type":"ok","client":"a","value":2,"result":true}`:             "repeats neither",
		writeCall + `{"type":"ok","client":"a","outcome":"refused"}`:                 "contradicts the type",
		writeCall + `{"type":"ok","client":"a","response":{"revision":2}}`:           `"response" has no meaning`,
		writeCall + `{"type":"info","client":"a","result":5}`:                        `"result" has no meaning`,
		writeCall + `{"type":"invoke","client":"b","f":"read","result":5}`:           `"result" has no meaning`,
		writeCall + `{"type":"result","client":"a","result":5}`:                      "is reserved",
		writeCall + `{"type":"fail","client":"a","type":"ok"}`:                       "appears twice",
		`{"type":"history","model":"set"}` + "\n" + `{"type":"history","model":"x"}`: `but "set" above`,

		value(`{"a":1,"\u0061":2}`): "appears twice",
		value(`"\udcfc"`):           "unpaired surrogate",
		value("\"\xfc\""):           "not UTF-8",
		value(strings.Repeat("[", 101) + strings.Repeat("]", 101)): "nested more than 100 deep",
		value("[" + strings.Repeat("1,", 2_000_000) + "1]"):        "more than 2000000 elements",

		putCall + `{"type":"ok","client":"a","response":{"revision":2,"deleted":1}}`:       `"deleted" has no meaning`,
		putCall + `{"type":"ok","client":"a","response":{"revision":2},"error":"no"}`:      "both a response and an error",
		putCall + `{"type":"fail","client":"a","response":{"revision":2}}`:                 `"response" has no meaning`,
		putCall + `{"type":"info","client":"a","request":{"put":{"key":"y"}}}`:             "line 1 called put x",
		request(`{"put":{"key":"x"},"range":{"key":"x"}}`):                                 "two requests",
		request(`{"put":{"key":"x","KEY":"y"}}`):                                           "appears twice",
		request(`{"put":{"key":{"base64":"eA=="}}}`):                                       `is a string or {"hex"`,
		request(`{"lease_revoke":{"id":1,"ttl":5}}`):                                       `"ttl" has no meaning`,
		request(`{"txn":{"compare":[{"key":"x","value":"1"}]}}`):                           `needs "target"`,
		request(strings.Repeat("[", 501) + strings.Repeat("]", 501)):                       "nested more than 500 deep",
		putCall + `{"type":"applied","index":1,"op":0,"response":{"revision":9}}`:          `"response" has no meaning`,
		putCall + `{"type":"invoke","client":"b","op":0,"f":"x"}{"type":"applied","op":0}`: "so is line 1",

		ednCall + "{:process 0, :type :ok, :f :write, :value 2, :value 1}":                    "appears twice",
		ednCall + "{:process 0, :type :ok, :f :write, :result 2}":                             "did you mean :value?",
		ednCall + "{:process 1, :type :ok, :f :x, :value [" + strings.Repeat("1 ", 2_000_000): "more than 2000000 elements",

		"\n// Monday\n" + writeCall:                  "being read as JSON",
		"\n```json\n" + writeCall + "```":            "being read as JSON",
		"\n{'type': 'invoke', 'client': 1}":          "straight double quotes",
		"\n{“type”:“invoke”,“client”:1}":             "straight double quotes",
		"\n" + `{type: "invoke", client: 1, f: "x"}`: "being read as Jepsen's EDN",
	} {
		_, _, err := readAll(text, history.Options{})
		if problem, ok := errors.AsType[*history.Error](err); !ok || problem.Line != 2 || !strings.Contains(problem.Text, want) {
			t.Errorf("%.200s\ngot %v, want line 2 and %q", text, err, want)
		}
	}
}

// Ordinary extras are accepted, and those that might matter become assumptions.
func TestAssumptions(t *testing.T) {
	const whole = `{"type":"operation","client":"a","f":"read","outcome":"answered",`
	for text, want := range map[string]string{
		`{"type":"invoke","client":"a","f":"read","key":"","value":null,"result":0,"error":"","return":0,"outcome":""}`: "",
		writeCall + `{"type":"ok","client":"a","f":"write","key":"k","value":1,"result":"OK","node":"n1"}`:              "",
		writeCall + `{"type":"fail","client":"a","result":false,"error":"\ud83d","exception":{"a":1,"a":2}}`:            "",
		ednCall + `{:process 0, :type :info, :f :write, :value 1, :exception #error {:a #"\d"}, :error "\b\f\0\377"}`:   "",
		ednCall + "{:process :checker, :type :info, :f :measure}":                                                       "",

		ednCall + "{:process 0, :type :ok, :f :write, :value 1, :stale? true}":                                             "ignored-field",
		ednCall + "{:process 0, :type :ok, :f :write, :value 1, :error :timeout}":                                          "ignored-field",
		ednCall + "{:process 0, :type :info, :f :write, :value 2}":                                                         "ignored-field",
		ednCall + "{:process 0, :type :ok, :f :write, :value #my/tag 1}":                                                   "ignored-tag",
		ednCall + "{:process :nemesis, :type :ok, :f :read, :value 7}":                                                     "nemesis",
		writeCall + `{"type":"invoke","client":"b","f":"read","key":"1"}{"type":"invoke","client":"c","f":"read","key":1}`: "same-name",
		"jepsen.util - 0 :invoke :cas [1 2]\njepsen.util - 0 :fail :cas [1 2]":                                             "failed-cas",
		whole + `"call":1,"return":3}` + "\n" + whole + `"call":2,"return":3}`:                                             "shared-client",
		putCall + `{"type":"ok","client":"a","response":{"prev_kv":{"key":"x"}}}`:                                          "not-recorded",
	} {
		_, f, err := readAll(text, history.Options{})
		got := ""
		for _, a := range f.Assumptions {
			got += fmt.Sprintf("%s@%d", a.Name, a.Line)
		}
		if want != "" {
			want += "@2"
		}
		if err != nil || got != want {
			t.Errorf("%s\ngot %q and %v, want %q", text, got, err, want)
		}
	}
}

func TestDifferentValuesStayDifferent(t *testing.T) {
	for _, pair := range [][2]string{
		{`["a b"]`, `["a","b"]`},
		{`{"a":1}`, `{"a":2}`},
		{"true", "false"},
		{"1.5", "1.25"},
		{"9007199254740993.0", "9007199254740992.0"},
		{"0.100000000000000000001", "0.1"},
	} {
		const call = `{"type":"invoke","client":%d,"f":"read","key":%s}`
		entries, _, err := readAll(fmt.Sprintf(call+call, 0, pair[0], 1, pair[1]), history.Options{})
		if err != nil || entries[0].Key == entries[1].Key {
			t.Errorf("%v: %v, %+v", pair, err, entries)
		}
	}
}

func TestFaultBands(t *testing.T) {
	for events, want := range map[string]string{
		"kill kill start start start-partition pause resume stop-partition": "[{1 3 kill} {5 8 start-partition} {6 7 pause}]",
		"start start stop stop start":                                       "[{1 3 start} {5 6 start}]",
		"bump-clock check-clock-offsets strobe-clock reset-clock start":     "[{1 4 bump-clock} {3 4 strobe-clock}]",
		"isolate kill recover suspend":                                      "[{1 3 isolate} {2 3 kill} {4 5 suspend}]",
		"kill-pd kill-kv start-pd partition-start partition-stop":           "[{1 3 kill-pd} {2 6 kill-kv} {4 5 partition-start}]",
	} {
		text := ""
		for f := range strings.FieldsSeq(events) {
			text += "{:process :nemesis, :type :info, :f :" + f + "}\n"
		}
		if _, f, err := readAll(text+ednCall, history.Options{}); err != nil || fmt.Sprint(f.Bands) != want {
			t.Errorf("%s: %v, %v; want %s", events, f.Bands, err, want)
		}
	}
}
