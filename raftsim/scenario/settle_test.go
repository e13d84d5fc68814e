package scenario

import (
	"strings"
	"testing"
)

// checkSummaries runs scenarios whose lines are separated by semicolons, and looks for a text in each summary.
func checkSummaries(t *testing.T, tests [][2]string) {
	t.Helper()
	for _, test := range tests {
		r := runObserved(t, "castaway 1\n"+strings.ReplaceAll(test[0], "; ", "\n"), Options{})
		if !strings.Contains(r.String(), test[1]) {
			t.Errorf("%s\nwant %q in\n%v", test[0], test[1], r)
		}
	}
}

func TestOnlyTheLatestSettleCounts(t *testing.T) {
	const restarted = "at 1s settle 5s; at 2s crash S3; expect settled; "
	checkSummaries(t, [][2]string{
		{restarted + "run 8s", "ok    expect settled: at 2."},
		{restarted + "run 2.1s", "FAIL  expect settled"},
		{restarted + "run 2.1s", "liveness was not checked: the run ended before"},
		{restarted + "run 8s; rule quorum votes == members", "FAIL  expect settled"},
	})
}

func TestLivenessHoldsOnlyIfChecked(t *testing.T) {
	const holds, fails = "expect holds Liveness; ", "could not be checked: "
	checkSummaries(t, [][2]string{
		{holds + "at 1s settle 5s; run 3s", "ok    expect holds Liveness"},
		{holds + "run 3s", fails + "there was no settle"},
		{holds + "at 1s settle 5s; run 1.1s", fails + "the run ended before"},
		{holds + "at 1s settle 5s; at 1s crash S1 S2; run 7s", fails + "the cluster has lost its quorum"},
		{holds + "network bandwidth 7000B; corrupt-check-time 7ms; at 1s settle 5s; run 7s", "PASS"},
		{holds + "at 1s settle 5s; rule quorum false; run 7s", "FAIL  Liveness is violated: all faults have ended, but"},
		{"expect violated Liveness; run 1s", fails + "there was no settle"},
	})
}

// An expectation does not hold merely because nothing could contradict it.
func TestUntestedExpectationsFail(t *testing.T) {
	const written = "at 1s client you put x 1; at 1.5s crash S1 S2 S3; "
	const neverUp = "client B bank acc/; at 0s crash S1 S2 S3; run 2s; "
	const twoBanks = "client A bank a/; client B bank b/; at 0s pause client B 9s; run 2s; "
	const twoResources = "client A lock m r1 ttl 1s; client B lock m r2 ttl 1s; " +
		"at 0s when lock-claimed by B pause client B 4s; run 10s; "
	const getTwice = "at 1s client you put x 1; at 1.2s client you get x; at 1.4s pause client you 9s; " +
		"at 1.6s client you get x; "
	checkSummaries(t, [][2]string{
		{written + "run 2s; expect absent x", "FAIL  expect absent x: it is not checked"},
		{written + "at 1.6s restart S2; run 4s; expect value x 1", "FAIL  expect value x 1: it is not checked"},
		{written + "at 1.6s restart; run 4s; expect value x 1", "ok    expect value x 1"},
		{neverUp + "expect absent x", "ok    expect absent x"},
		{neverUp + "expect bank acc/", "?     expect bank acc/: it is not checked"},
		{neverUp + "client C cas-counter c; expect increments c", "?     expect increments c: it is not checked"},
		{"client C cas-counter c; at 1s crash S1 S2 S3; run 2s; expect increments c", "c: it is not checked"},
		{"client C cas-counter c; at 1s crash S1 S2; run 2s; expect increments c", "ok    expect increments c"},
		{twoBanks + "expect bank a/", "ok    expect bank a/"},
		{twoBanks + "expect bank b/", "FAIL  expect bank b/: it is not checked"},
		{neverUp + "client L lock m r; expect stale-writes m 0", "?     expect stale-writes m 0: it is not checked"},
		{"client L M fenced-lock m r; run 5s; expect stale-writes m 0", "ok    expect stale-writes m 0"},
		{"run 2s; expect holds Responsiveness", "FAIL  expect holds Responsiveness: it is not checked"},
		{written + "run 2s; expect holds Responsiveness", "ok    expect holds Responsiveness"},
		{getTwice + "run 2s; expect response you 'get x' x=1", "FAIL  expect response you"},
		{twoResources + "expect stale-writes m 0", "FAIL  expect stale-writes m 0: found 1"},
		{"bug vote-cleared-in-term; run 1s; expect holds OneVote", "FAIL  expect holds OneVote could not be checked"},
		{written + "run 2s; expect count op-refused on y 0", "no request or watch uses the key \"y\""},
		{written + "run 2s; expect count op-refused on y 1", "FAIL  expect count op-refused on y 1: found 0"},
		{"at 1s client you watch k; run 2s; expect count watch-delivered on k 0", "ok    expect count"},
		{neverUp + "expect holds ElectionSafety", "it is not checked, because no member won an election"},
		{written + "run 2s; expect count op-refused on x 0", "ok    expect count op-refused on x 0"},
		{"run 1s; expect settled", "FAIL  expect settled could not be checked: there was no settle"},
		{neverUp + "expect verdict linearizable", "?     expect verdict linearizable: nothing is violated, but"},
		{neverUp + "expect holds Linearizability", "?     expect holds Linearizability: it is not checked"},
	})
}

func TestUnfinishedRequestsAreNamed(t *testing.T) {
	const text = "at 1s pause S1; at 1.1s client you@S1 put x 2; at 1.2s client you get x; run 2s"
	checkSummaries(t, [][2]string{
		{text, "?     the run ended before the response to “you: put x 2”"},
		{text, "?     a busy or paused client never sent “you: get x”"},
	})
}
