package exercises

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	browser "github.com/castaway-kv/castaway/teach/exercises"
)

var (
	runAnswers  = flag.Bool("answers", false, "run the answers themselves, of which most fail")
	noReduction = flag.Bool("unreduced", false, "explore without reduction")

	// extraOptions apply to all exercises.
	extraOptions []etcdtest.Option
)

// answer is the same answer in the browser's language, with semicolons between its lines, and as a Go test.
type answer struct {
	text string
	test func(*testing.T)
}

// answers has a correct answer to each exercise, and then others.
var answers = map[string][]answer{
	"counter": {
		counterAnswer(`if mod(n) = r`, func(_ int, r int64) cmps { return cmps{is(mod("n"), "=", r)} }),
		counterAnswer(`if value(n) = v`, func(v int, _ int64) cmps { return cmps{is(value("n"), "=", strconv.Itoa(v))} }),
		counterAnswer(``, func(int, int64) cmps { return nil }),
		counterAnswer(`if mod(n) > r-1`, func(_ int, r int64) cmps { return cmps{is(mod("n"), ">", r-1)} }),
		counterAnswer(`if version(n) = r-1`, func(_ int, r int64) cmps { return cmps{is(version("n"), "=", r-1)} }),
		counterAnswer(`if value(n) < v+1`, func(v int, _ int64) cmps { return cmps{is(value("n"), "<", strconv.Itoa(v+1))} }),
	},
	"transfer": {
		transferAnswer(`if mod($from) = ra; if mod($to) = rb`, func(a, b account) cmps {
			return cmps{is(mod(a.name), "=", a.modRevision), is(mod(b.name), "=", b.modRevision)}
		}),
		transferAnswer(``, func(_, _ account) cmps { return nil }),
		transferAnswer(`if mod($from) = ra`, func(a, _ account) cmps { return cmps{is(mod(a.name), "=", a.modRevision)} }),
		transferAnswer(`if mod($to) = rb`, func(_, b account) cmps { return cmps{is(mod(b.name), "=", b.modRevision)} }),
		transferAnswer(`if mod($from) = rb; if mod($to) = ra`, func(a, b account) cmps {
			return cmps{is(mod(a.name), "=", b.modRevision), is(mod(b.name), "=", a.modRevision)}
		}),
	},
	"aba": {
		abaAnswer(`if mod(status) = r`, func(s key, _ string) cmps { return cmps{is(mod("status"), "=", s.ModRevision)} }),
		abaAnswer(`if create(status) = c; if version(status) = ver`, func(s key, _ string) cmps {
			return cmps{is(create("status"), "=", s.CreateRevision), is(version("status"), "=", s.Version)}
		}),
		abaAnswer(`if value(status) = s`, func(s key, _ string) cmps { return cmps{is(value("status"), "=", s.text())} }),
		abaAnswer(`if version(status) = ver`, func(s key, _ string) cmps { return cmps{is(version("status"), "=", s.Version)} }),
		abaAnswer(`if create(status) = c`, func(s key, _ string) cmps { return cmps{is(create("status"), "=", s.CreateRevision)} }),
		abaAnswer(`if value(status) = ready; if value(draft) = text`, func(_ key, text string) cmps {
			return cmps{is(value("status"), "=", "ready"), is(value("draft"), "=", text)}
		}),
	},
	"pay-once": {
		payAnswer(`if mod(balance) = r; if create(receipt/$ME) = 0`, func(receipt string, r int64) cmps {
			return cmps{is(mod("balance"), "=", r), is(create(receipt), "=", 0)}
		}),
		payAnswer(`if mod(balance) = r`, func(_ string, r int64) cmps { return cmps{is(mod("balance"), "=", r)} }),
		payAnswer(`if create(receipt/$ME) = 0`, func(receipt string, _ int64) cmps { return cmps{is(create(receipt), "=", 0)} }),
		payAnswer(`if mod(balance) = r; if create(--prefix receipt/) = 0`, func(_ string, r int64) cmps {
			return cmps{is(mod("balance"), "=", r), is(create("receipt/"), "=", 0).WithPrefix()}
		}),
		payAnswer(`if mod(balance) = r; if value(receipt/$ME) != yes`, func(receipt string, r int64) cmps {
			return cmps{is(mod("balance"), "=", r), is(value(receipt), "!=", "yes")}
		}),
	},
	"leader": {
		resignAnswer(`if value(leader) = ME`, func(me string, _ clientv3.LeaseID) cmps { return cmps{is(value("leader"), "=", me)} }),
		resignAnswer(`if lease(leader) = LEASE`, func(_ string, id clientv3.LeaseID) cmps { return cmps{is(lease("leader"), "=", id)} }),
		resignAnswer(``, func(string, clientv3.LeaseID) cmps { return nil }),
		resignAnswer(`if create(leader) > 0`, func(string, clientv3.LeaseID) cmps { return cmps{is(create("leader"), ">", 0)} }),
		resignAnswer(`if value(leader) = A`, func(string, clientv3.LeaseID) cmps { return cmps{is(value("leader"), "=", "A")} }),
	},
	"leader-timeout": {
		concedeAnswer(`if value(leader) != ME`, func(me string, _ clientv3.LeaseID) cmps { return cmps{is(value("leader"), "!=", me)} }),
		concedeAnswer(`if lease(leader) != LEASE`, func(_ string, id clientv3.LeaseID) cmps { return cmps{is(lease("leader"), "!=", id)} }),
		concedeAnswer(`if value(leader) = ME`, func(me string, _ clientv3.LeaseID) cmps { return cmps{is(value("leader"), "=", me)} }),
		concedeAnswer(`if create(leader) > 0`, func(string, clientv3.LeaseID) cmps { return cmps{is(create("leader"), ">", 0)} }),
		concedeAnswer(`if value(leader) != A`, func(string, clientv3.LeaseID) cmps { return cmps{is(value("leader"), "!=", "A")} }),
	},
	"fenced-write": {
		depositAnswer(`if create(lock) = token`, func(h holder) cmps { return cmps{is(create("lock"), "=", h.token)} }),
		depositAnswer(`if mod(lock) = token`, func(h holder) cmps { return cmps{is(mod("lock"), "=", h.token)} }),
		depositAnswer(``, func(holder) cmps { return nil }),
		depositAnswer(`if create(lock) > 0`, func(holder) cmps { return cmps{is(create("lock"), ">", 0)} }),
		depositAnswer(`if create(lock) < token+1`, func(h holder) cmps { return cmps{is(create("lock"), "<", h.token+1)} }),
		depositAnswer(`if value(lock) = ME`, func(h holder) cmps { return cmps{is(value("lock"), "=", h.name)} }),
		depositAnswer(`if lease(lock) = LEASE`, func(h holder) cmps { return cmps{is(lease("lock"), "=", h.lease)} }),
	},
}

type cmps = []clientv3.Cmp

var (
	is, mod, create       = clientv3.Compare, clientv3.ModRevision, clientv3.CreateRevision
	value, version, lease = clientv3.Value, clientv3.Version, clientv3.LeaseValue
)

func putNumber(name string, n int) clientv3.Op { return clientv3.OpPut(name, strconv.Itoa(n)) }

func counterAnswer(text string, compares func(v int, r int64) cmps) answer {
	return answer{"txn increment;" + text + "; then put n v+1", func(t *testing.T) {
		exploreCounter(t, func(txn clientv3.Txn, v int, r int64) clientv3.Txn {
			return txn.If(compares(v, r)...).Then(putNumber("n", v+1))
		})
	}}
}

func transferAnswer(text string, compares func(from, to account) cmps) answer {
	return answer{"txn transfer;" + text + "; then put $from a-amount; then put $to b+amount", func(t *testing.T) {
		exploreTransfer(t, func(txn clientv3.Txn, a, b account, amount int) clientv3.Txn {
			return txn.If(compares(a, b)...).Then(putNumber(a.name, a.balance-amount), putNumber(b.name, b.balance+amount))
		})
	}}
}

func abaAnswer(text string, compares func(status key, text string) cmps) answer {
	return answer{"txn publish;" + text + "; then put live $text", func(t *testing.T) {
		exploreABA(t, func(txn clientv3.Txn, status key, text string) clientv3.Txn {
			return txn.If(compares(status, text)...).Then(clientv3.OpPut("live", text))
		})
	}}
}

func payAnswer(text string, compares func(receipt string, r int64) cmps) answer {
	return answer{"txn pay;" + text + "; then put balance v-price; then put receipt/$ME yes", func(t *testing.T) {
		explorePayOnce(t, func(txn clientv3.Txn, receipt string, price, v int, r int64) clientv3.Txn {
			return txn.If(compares(receipt, r)...).Then(putNumber("balance", v-price), clientv3.OpPut(receipt, "yes"))
		})
	}}
}

func resignAnswer(text string, compares func(me string, id clientv3.LeaseID) cmps) answer {
	const campaignText = "txn campaign; if create(leader) = 0; then put leader $ME --lease=$LEASE; else get leader;"
	campaign := func(txn clientv3.Txn, me string, id clientv3.LeaseID) clientv3.Txn {
		return txn.If(is(create("leader"), "=", 0)).
			Then(clientv3.OpPut("leader", me, clientv3.WithLease(id))).Else(clientv3.OpGet("leader"))
	}
	return answer{campaignText + "txn resign;" + text + "; then del leader", func(t *testing.T) {
		exploreLeader(t, campaign, func(txn clientv3.Txn, me string, id clientv3.LeaseID) clientv3.Txn {
			return txn.If(compares(me, id)...).Then(clientv3.OpDelete("leader"))
		})
	}}
}

func concedeAnswer(text string, compares func(me string, id clientv3.LeaseID) cmps) answer {
	return answer{"txn concede;" + text, func(t *testing.T) {
		exploreLeaderTimeout(t, func(txn clientv3.Txn, me string, id clientv3.LeaseID) clientv3.Txn {
			return txn.If(compares(me, id)...)
		})
	}}
}

func depositAnswer(text string, compares func(holder) cmps) answer {
	return answer{"txn deposit;" + text + "; then put balance v+amount", func(t *testing.T) {
		exploreFencedWrite(t, func(txn clientv3.Txn, h holder, newBalance int) clientv3.Txn {
			return txn.If(compares(h)...).Then(putNumber("balance", newBalance))
		})
	}}
}

func TestAnswer(t *testing.T) {
	if !*runAnswers {
		t.Skip("TestSameVerdicts runs it in a child process")
	}
	if *noReduction {
		extraOptions = []etcdtest.Option{etcdtest.WithoutReduction()}
	}

	for _, name := range slices.Sorted(maps.Keys(answers)) {
		for i, a := range answers[name] {
			t.Run(fmt.Sprint(name, "-", i), a.test)
		}
	}
}

// verdicts returns the browser's headline for an answer, and the verdict in the output of its Go test.
func verdicts(t *testing.T, name string, i int, flags ...string) (inBrowser, inGo string) {
	source, _ := browser.Source(name)
	task, err := browser.Parse(source)
	if err != nil {
		t.Fatal(err)
	}

	result, err := browser.Grade(task, strings.ReplaceAll(answers[name][i].text, ";", "\n"))
	if err != nil {
		t.Fatal(err)
	}

	flags = append(flags, "-answers", "-test.v", "-castaway.max-schedules=1000000")
	child := gotest.Reexec(fmt.Sprint("TestAnswer/", name, "-", i), 10*time.Minute, flags...)
	child.Env = append(child.Env, "TMPDIR="+t.TempDir())
	out, _ := child.CombinedOutput()
	t.Logf("%s: %s\n%s", answers[name][i].text, result.Headline, out)
	return result.Headline, regexp.MustCompile(`All \S+ schedules|The program fails`).FindString(string(out))
}

// Explore and the exercises' own search agree on every answer, and at least three of each exercise are wrong.
// Without COMPLETE, it tries only one wrong answer to each exercise. TestSameCounts tries a correct one to aba.
func TestSameVerdicts(t *testing.T) {
	const wrongAnswerIndex = 3
	for _, name := range slices.Sorted(maps.Keys(answers)) {
		t.Run(name, func(t *testing.T) {
			var wrong int
			for i := range answers[name] {
				if i != wrongAnswerIndex && !depth.Complete() {
					continue
				}
				inBrowser, inGo := verdicts(t, name, i)
				if !strings.HasSuffix(inBrowser, "schedules pass.") {
					wrong++
				}
				if inGo == "" || strings.HasPrefix(inGo, "All") != strings.HasSuffix(inBrowser, "schedules pass.") {
					t.Errorf("answer %d: the browser says %q, and Explore %q", i, inBrowser, inGo)
				}
			}
			if wrong < depth.Count(1, 3) || wrong == len(answers[name]) {
				t.Errorf("%d of %d answers are wrong", wrong, len(answers[name]))
			}
		})
	}
}

// Without reduction, both count the same schedules. In the other exercises, the browser limits faults in ways that
// Explore can't know, such as letting a lease expire only while its client holds the key.
func TestSameCounts(t *testing.T) {
	names := []string{"aba", "counter", "pay-once", "transfer"} // the last three have thousands of schedules each
	for _, name := range names[:depth.Count(1, len(names))] {
		t.Run(name, func(t *testing.T) {
			if inBrowser, inGo := verdicts(t, name, 0, "-unreduced"); inBrowser != inGo+" pass." {
				t.Errorf("the browser says %q, and Explore %q", inBrowser, inGo)
			}
		})
	}
}

// skipUnsolved skips an exercise, after checking that its first attempt is wrong, as it is meant to be.
func skipUnsolved(t *testing.T) {
	t.Helper()
	if *runAnswers {
		return
	}

	child := gotest.Reexec(t.Name(), 10*time.Minute, "-answers")
	child.Env = append(child.Env, "TMPDIR="+t.TempDir())
	if out, _ := child.CombinedOutput(); !strings.Contains(string(out), "The program fails") {
		t.Fatalf("if you have solved this exercise, remove skipUnsolved:\n%s", out)
	}
	t.Skip("unsolved: it has failed in a child process; remove skipUnsolved to see why")
}
