package display

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/requesttest"
)

func TestLabels(t *testing.T) {
	put := kv.PutRequest{Key: "n", Value: "18"}
	putIf := func(c kv.Compare) kv.Request {
		return kv.TxnRequest{Compare: []kv.Compare{c}, Success: []kv.Request{put}}
	}
	number := Label{"n = 18", "n = 18"}
	for _, tt := range []struct {
		request kv.Request
		entry   Label
		card    string
	}{
		{
			kv.PutRequest{Key: "lunch", Value: "pizza"},
			Label{"lunch = pizza", "pizza"},
			"write lunch = pizza|write pizza|write",
		},
		{
			kv.PutRequest{Key: "counter", Value: "3"},
			Label{"counter = 3", "set 3"},
			"write counter = 3|write 3|write",
		},
		{kv.PutRequest{Key: "x", Value: strings.Repeat("long", 99)}, Label{"write", "write"}, "write"},
		{kv.Get("lunch"), Label{"read lunch", "read"}, "read lunch|read"},
		{
			putIf(kv.Compare{Key: "n", Target: kv.TargetValue, Value: "17"}),
			number,
			"if 17, make it 18|if 17, then 18|17 → 18|swap",
		},
		{putIf(kv.Compare{Key: "n", Target: kv.TargetCreate}), number, "create n = 18|create it as 18|create"},
		{putIf(kv.Compare{Key: "n", Target: kv.TargetValue, Operator: kv.Less}), number, "compare, then write|compare"},
		{putIf(kv.Compare{Key: "other", Target: kv.TargetValue}), number, "compare, then write|compare"},
	} {
		entry := commandLabel(tt.request)
		card := strings.Join(RequestLabels(tt.request), "|")
		if entry != tt.entry || card != tt.card {
			t.Errorf("%v has the labels %q and %q, want %q and %q", tt.request, entry, card, tt.entry, tt.card)
		}
	}
}

func TestEveryRequestHasAShortWholeLabel(t *testing.T) {
	for _, r := range requesttest.Samples(t) {
		card := RequestLabels(r)
		for _, label := range []string{commandLabel(r).Short, card[len(card)-1]} {
			if utf8.RuneCountInString(label) > maxShortLabelLength || strings.Contains(label, "…") || label == "txn" {
				t.Errorf("%v has the label %q", r, label)
			}
		}
	}
}
