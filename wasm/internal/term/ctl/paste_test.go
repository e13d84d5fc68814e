package ctl_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/wasm/terminal/ctltest"
)

// A paste changes the key a, whose value is 1, only if it is meant to.
func TestPasteKeepsData(t *testing.T) {
	const (
		branches = "\nvalue(\"a\") = \"1\"\n\nput a 2\n\ndel a\n\n"
		deleteP  = "\netcdctl del \"$P\" --prefix"
		dropped  = "the rest of the paste was ignored"
	)
	for _, c := range []struct{ paste, value, message string }{
		{"etcdctl --endpoints=<host> txn -i" + branches, "1", ""},
		{"etcdctl txn --interactve" + branches, "1", ""},
		{"etcdctl txn -w yaml" + branches, "1", ""},
		{"txn extra" + branches, "1", ""},
		{"etcdctl txn > out" + branches, "1", ""},
		{"etcdctl tnx" + branches, "1", ""},
		{"etcdctl \\\n  txn extra\n\nput a 2\n\ndel a", "1", ""},
		{"etcdctl txn --user=<name> <<EOF" + branches + "EOF", "1", ""},
		{"etcdctl txn" + branches, "2", ""},
		{"# etcdctl txn -i" + branches, "2", ""},
		{"etcdctl txn extra" + branches + "etcdctl put a 3", "3", ""},
		{"txn <<EOF" + branches + "EOF\nput a 3", "3", ""},
		{"cat <<EOF > <file>\netcdctl del a\nEOF", "1", "<file> is a placeholder"},
		{"cat <<'EOF' > <path>/init.sh\netcdctl del a\nEOF", "1", "<path> is a placeholder"},
		{"cat <<EOF >f\netcdctl del a\nEOF", "1", "has no files"},
		{"x=1\ncat <<EOF\n${x}EOF\netcdctl del a\nEOF", "1", "after an expansion"},
		{"etcdctl put a <<-EOF\n\t3\n\tEOF", "3", ""},
		{"etcdctl put a <<-'EOF'\n\t3\n\tEOF", "3", ""},
		{"x=3\netcdctl put a $(cat <<EOF\n$x\nEOF\n)", "3", ""},
		{"x=3\netcdctl put a `cat <<EOF\n$x\nEOF\n`", "3", ""},
		{"cat <<EOF\nEOF\netcdctl put a 3", "3", ""},
		{"cat <<''\nx\n\netcdctl put a 3", "3", ""},
		{"put txn 1\nput a 3", "3", ""},
		{"txn --then 'put a 2'\nput a 3", "3", ""},

		{"# etcdctl del \"\" --prefix\nget a\na\n1", "1", ""},
		{"# etcdctl del \"\" --prefix\nmake test", "1", ""},
		{"# etcdctl put a 2\n# etcdctl get a\na\n1", "1", ""},
		{"# etcdctl del a\n1", "", ""},

		{"P=${APP%/}" + deleteP, "1", dropped},
		{"P=$(hostname)" + deleteP, "1", dropped},
		{"export P=$(echo x | awk '{ print toupper($1) }')" + deleteP, "1", dropped},
		{"P=$(etcdctl user list)" + deleteP, "1", dropped},
		{"P=<prefix>" + deleteP, "1", dropped},
		{"P=$HOME" + deleteP, "1", dropped},
		{"etcdctl get a\nsource env.sh" + deleteP, "1", dropped},
		{"read P Q <<< 'x y'" + deleteP, "1", dropped},
		{`etcdctl del "$(hostname)" --prefix`, "1", "the result of hostname is missing"},
		{`etcdctl del "${|REPLY=b;}" --prefix`, "1", "has no ${ command; }"},
		{`echo ${ p=b; }; etcdctl del "$p" --prefix`, "1", "has no ${ command; }"},
		{`etcdctl del "$$" --prefix`, "1", "has no $$"},
		{`etcdctl put a $((RANDOM % 1))`, "1", "has no $RANDOM"},
		{"USER=3\netcdctl put a $USER", "3", ""},
		{"curl localhost\netcdctl lease revoke <id>\ncat > f <<EOF\nx\nEOF\netcdctl put a 3", "3", ""},
	} {
		check := func(t *testing.T) {
			terminal := ctltest.New(t)
			terminal.Run("put a 1")
			output := ctltest.Output(terminal.Run(c.paste))
			value := strings.TrimSpace(ctltest.Output(terminal.Run("get a --print-value-only")))
			if value != c.value || !strings.Contains(output, c.message) {
				t.Errorf("%s\n---- leaves %q, want %q and %q\n%s", c.paste, value, c.value, c.message, output)
			}
		}
		t.Run("", func(t *testing.T) { synctest.Test(t, check) })
	}
}

func TestRevokeSuggestsOnlyOwnLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		terminal := ctltest.New(t)
		suggestion := func() (text string) {
			for _, e := range terminal.Run("lease revoke 1f") {
				if e.Note != nil {
					text += e.Note.Suggestion
				}
			}
			return text
		}

		terminal.Run("lock m")
		if got := suggestion(); got != "" {
			t.Errorf("suggests %q, which releases the lock", got)
		}

		id := strings.Fields(ctltest.Output(terminal.Run("lease grant 60 | cat")))
		if got := suggestion(); got != "etcdctl lease revoke "+id[len(id)-4] {
			t.Errorf("suggests %q after %q", got, id)
		}
	})
}
