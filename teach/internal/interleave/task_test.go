package interleave

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

func TestParseErrors(t *testing.T) {
	const program = "client A\nprogram A\n1 v = get k\n"
	for _, c := range [][2]string{
		{"", "no clients"},
		{"clinet x", `line 1, column 1: unknown keyword "clinet": did you mean "client"?`},
		{"client A", "has no program"},
		{"client A\nclient A", "declared twice"},
		{"client A x", "such as amount=30"},
		{"program A", "unknown client"},
		{program + "3 get k", "line 4, column 1: expected statement number 2"},
		{program + "get k", "begin it with the number 2"},
		{program + "2 go to 3", "from 1 to 2"},
		{program + "2 stop; v = 1", "can never run"},
		{program + "2 put k $w", `unknown variable "w"`},
		{program + "2 when value(k): stop", `unknown variable "value"`},
		{program + "2 done = 1", "can't be used as a variable name"},
		{program + "2 a, b = put k 1", "too many variables"},
		{program + "2 then put k 1\nand mod(k) = 1", "compares come before"},
		{program + "2 txn t", `"blank NAME"`},
		{program + "blank t", "no program runs"},
		{program + "rul x", `did you mean "rule"?`},
		{program + "rule x", "nothing can violate"},
		{program + "never 1", `expected a "rule" line`},
		{program + "rule x\nnever valeu(k)", `did you mean "value"?`},
		{program + "rule x\nnever B.v", "unknown client"},
		{program + "rule x\nnever (v", "expected )"},
		{program + "rule x\nnever v\nsay {v", "never closed"},
		{program + "fault timeout 1", "no request can time out"},
		{program + "rule x\nnever v\nharms B: is sad", "expected a client and a caption"},
		{program + "label when w: x", `unknown name "w"`},
		{program + "variant x\nclient B", "unknown client B"},
		{program + "option x", `expected a "choice" line`},
		{program + "choice x\noption y", "nothing to choose from"},
		{program + "start 1: stop", "only a local statement"},
		{program + "given t: then get k", `no transaction "t"`},
		{program + "```go\nx", "line 4, column 1: this block is never closed"},
		{program + "fault expiry", "no leases"},
		{program + "setup put k 1 --lease=9", "line 4, column 1: the store rejects"},
	} {
		if _, err := Parse(c[0]); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%q: error %v; want %q", c[0], err, c[1])
		}
	}
}

const blankTask = "client A v=41 r=7 neg=-5 'text=a \"b\"'\nlease 5\nblank t\nprogram A\n1 txn t\n"

func TestAnswerSyntax(t *testing.T) {
	task := parse(t, blankTask)
	for _, c := range [][3]string{
		{"if", `mod("k") = "$r"`, `mod("k") = "7"`},
		{"if", `m(k/$ME)<r+1`, `mod("k/A") < "8"`},
		{"if", `value(v) != "v"`, `value("v") != "v"`},
		{"if", `value(k) = "$text"`, `value("k") = "a \"b\""`},
		{"if", `value(k) = "=5"`, `value("k") = "=5"`},
		{"if", `lease(k) = $LEASE`, `lease("k") = "a"`},
		{"then", `put v v`, `put v 41`},
		{"then", `put k "$(( v - (r + 1) ))"`, `put k 33`},
		{"if", `mod(k) < "${r}+1"`, `mod("k") < "8"`},
		{"then", `put k ${v}-${r}+1`, `put k 35`},
		{"then", `put k $((v-1))+r--2`, `put k 49`},
		{"then", `put k ${ME}-paid`, `put k A-paid`},
		{"then", `put k ${v}1+1`, `put k 411+1`},
		{"then", `put k 2026-01`, `put k 2026-01`},
		{"then", `put k "it’s"`, kv.PutRequest{Key: "k", Value: "it’s"}.String()},
		{"then", `put k $ME-$r`, `put k A-7`},
		{"then", `put $v-$r ${v}0`, `put 41-7 410`},
		{"then", `put k $text`, kv.PutRequest{Key: "k", Value: `a "b"`}.String()},
		{"then", `put k $neg`, kv.PutRequest{Key: "k", Value: "-5"}.String()},
		{"else", `get $ME --prefix --rev=r-6`, kv.RangeRequest{Span: kv.Prefix("A"), Revision: 1}.String()},

		{"if", `mod(“k”) = “$r”`, "“ is a typographic quote"},
		{"then", `put "k" ‘1’`, "‘ is a typographic quote"},
		{"then", `put k $v–$r`, "typographic dash"},
		{"then", "put k\u00a01", "no-break space"},
		{"then", `put k ${v}+${w}`, `unknown variable "w"`},
		{"if", `k = 1`, "expected a compare such as"},
		{"if", `mdo(k) = 1`, `did you mean "mod"?`},
		{"if", `mod(k) == 1`, "only supports the operators =, !=, <, and >"},
		{"if", `value(k) >=1`, "only supports the operators =, !=, <, and >"},
		{"if", `mod(k) = "r"`, `write "$r"`},
		{"if", `mod(k) = 1 && mod(j) = 1`, "one compare per line"},
		{"if", `mod(k) = $rev`, `unknown variable "rev"`},
		{"if", `mod(k) = $r + 1`, "without spaces"},
		{"then", `put k $v + 1`, "without spaces"},
		{"then", `put k $`, "expected $name"},
		{"then", `put k $((v`, "expected $name"},
		{"then", `put k ${value(k)}`, "unknown variable"},
		{"then", `v = get k`, "can't set variables"},
		{"then", `txn --then 'put k 1'`, "expected get, put, or del"},
		{"then", `lease revoke $LEASE`, "expected get, put, or del"},
		{"then", `put k 1; put j 2`, "one request per line"},
		{"then", `put k ` + strings.Repeat("x", 201), "longer than 200 bytes"},
	} {
		filled, mistakes, _ := task.Fill(&Answer{Typed: []Line{{"t", c[0], c[1]}}})
		var got string
		if mistakes != nil {
			got = mistakes[0].Text
		} else {
			start, _ := filled.Start(0)
			txn := start.Apply(Move{}).Request.(kv.TxnRequest)
			got = kv.Command(txn)
			for _, op := range append(txn.Success, txn.Failure...) {
				got = op.String()
			}
		}
		if !strings.Contains(got, c[2]) {
			t.Errorf("%s %s: got %s; want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestExpressions(t *testing.T) {
	task := parse(t, "setup put p/a 2\nsetup put p/b 3\nclient A x=9\nclient B x=10\nprogram A B\n1 put p/a 5\n2 x = x+1")
	start, _ := task.Start(0)
	step := start.Apply(Move{})

	for _, c := range [][2]string{
		{"{1 - 2 - 3} {9 < 10} {\"9x\" < \"10x\"} {2 <= 2} {2 > 2}", "-4 1 0 1 0"},
		{"{not 1 = 2 and 0 or 1} {not (1 or 1)} {1 or 1 and 0}", "1 0 1"},
		{"{x} {old(x)} {B.x} {total(x)} {ME}", "10 9 10 20 A"},
		{"{value(p/a)} {old(value(p/a))} {mod(p/a)} {create(p/a)} {version(p/a)} {lease(p/a)}", "5 2 4 2 2 0"},
		{"{sum(p/)} {count(p/)} {exists(q)} {value(q)} {writer(p/a)} {writer(p/b)}", "8 2 0 empty A empty"},
		{"{wrote(p/a)} {wrote(p/b)} {SUCCESS} {FAILURE} {done} {old(done)} {B.done} {finished}", "1 0 1 0 1 0 0 0"},
	} {
		text, err := task.ParseText(c[0])
		if err != nil || text.Format(step) != c[1] {
			t.Errorf("%s: got %q, %v; want %q", c[0], text.Format(step), err, c[1])
		}
	}
}
