package view

import (
	"slices"
	"strings"
	"testing"
)

// A frame says who can commit, and whose write is stranded, while an isolated leader is replaced and returns.
func TestLeaderAndStrandedWrite(t *testing.T) {
	p := newPlayer(t, `castaway 1
rules paper
benign
timing election 10s heartbeat 50ms
client A B manual
at 1ms timeout S1
at 1s isolate S1
at 1.1s client A@S1 put x 1
at 2s timeout S2
at 2.1s client B@S2 put x 2
at 3s heal
run 4s
`)

	for _, tt := range []struct {
		at       int64
		leader   int
		stranded []int
	}{
		{second / 2, 1, nil},
		{3 * second / 2, 0, []int{1}},
		{5 * second / 2, 2, []int{1}},
		{3*second + 1, 2, []int{1}}, // S1 is connected, and still considers itself the leader
		{4 * second, 2, nil},
	} {
		f := p.seek(tt.at)
		var stranded []int
		for _, m := range f.Members {
			if m.Stranded {
				stranded = append(stranded, m.ID)
			}
		}
		if f.Leader != tt.leader || !slices.Equal(stranded, tt.stranded) {
			t.Errorf("at %d: leader %d, stranded %v; want %d, %v", tt.at, f.Leader, stranded, tt.leader, tt.stranded)
		}
	}
}

func TestLatestExchange(t *testing.T) {
	p := newPlayer(t, `castaway 1
benign
at 1ms timeout S1
at 100ms client you put x 7
at 1s client you txn --compare 'value(x) = 5' --then 'put x 6' --else 'get x'
at 2s client you get x
at 3s client you get y
run 4s
`)
	for _, tt := range []struct {
		at                int64
		request, response string
	}{
		{second / 2, "write x = 7", "OK"},
		{second + 1, "if 5, make it 6", ""},
		{2*second - 1, "if 5, make it 6", "no: it was 7|it was 7"},
		{2*second + 1, "read x", ""},
		{3*second - 1, "read x", "7|OK"},
		{4 * second, "read y", "not found|none"},
	} {
		got := p.seek(tt.at).Clients[0].Latest
		if got.Request[0] != tt.request || strings.Join(got.Response, "|") != tt.response {
			t.Errorf("at %d: %q, want %q and %q", tt.at, *got, tt.request, tt.response)
		}
	}
}
