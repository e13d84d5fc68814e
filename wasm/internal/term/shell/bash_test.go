package shell

import (
	"strings"
	"testing"
	"testing/synctest"
)

// runScript types the lines of a script one by one, and returns what they print.
func runScript(t *testing.T, script string) (stdout, stderr string) {
	synctest.Test(t, func(*testing.T) {
		s := NewSession(Config{Emit: func(e Event) {
			switch e.Kind {
			case Stdout:
				stdout += e.Text + "\n"
			case Stderr:
				stderr += e.Text + "\n"
			default:
			}
		}})
		defer s.Close()
		for line := range strings.SplitSeq(script, "\n") {
			s.Input(line)
			synctest.Wait()
		}
	})
	return stdout, stderr
}

// Each script prints what it does in bash 5.2 with a UTF-8 locale.
func TestSameAsBash(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{`echo $'\u00e9f\U1F600\e\E\x414\?\"\''`, "éf😀\x1b\x1bA4?\"'"},
		{`echo $'\cA\cz\c?\c\\n\c['`, "\x01\x1a\x7f\x1cn\x1b"},
		{`echo $'a\0b'c $'a\x00b' $'a\u0z' $'a\c@b' $'a\400b'`, "ac a a a a"},
		{`echo $'\0101 \1011 \18 \777'`, "\b1 A1 \x018 \xff"},
		{`echo $'\q \8 \xg \u \\n \x5cn'`, `\q \8 \xg \u \n \n`},
		{`echo -e '\u00e9\e \0101 \101 \" a\0b'`, "é\x1b A \\101 \\\" a\x00b"},
		{`printf '\u00e9\e \0101 \101 \" \c \x25s\n'`, "é\x1b \b1 A \" \\c %s"},
		{`printf '%b\n' '\u00e9\e \0101 \101 \"'`, "é\x1b A A \\\""},
		{`echo 'a\"A1' | tr -d '\"\101'`, `a\1`},

		{`export a=1 b=$a; echo "[$b]"`, "[]"},
		{`a=0; export a=1 b=$(echo $a) c=$((a + 5)) a+=$a a; echo $a $b $c`, "10 0 5"},
		{`a=1 b=$a; c=2 d=$c sh -c 'echo $d'; echo $b`, "2\n1"},
		{`a=$(exit 3) b=$?; echo $? $b; $(exit 4); echo $?; export a=$(false); echo $?`, "3 3\n4\n0"},

		{`printf '[%s]' ${u:-'a  b'} "${u:-"a  b"}" ${u:-a  b} "${u:-$(echo 'a\b')}"`, `[a  b][a  b][a][b][a\b]`},
		{`a=x~ b='~' c=x\:~; echo $a $b $c --d=~/x x:~ \~ ""~`, "x~ ~ x:~ --d=~/x x:~ ~ ~"},
		{"cat <<EOF\n~ a=~ {a,b} 'c'\nEOF", "~ a=~ {a,b} 'c'"},
		{`a={1,2}; export b='{1,2}'; HOME=/h; echo $a $b ${HOME:-x}`, "{1,2} {1,2} /h"},
		{"x=$'a\\tb'; cat <<-EOF\n\t$x\tc\n\t\td\\\n\te\n\tEOF", "a\tb\tc\nd\te"},
		{`IFS= read -r a <<<' a\ '; read b <<<' b '; echo "[$a][$b]"`, `[ a\ ][b]`},
		{`printf 'a\0b\n' | { read a; echo $a; }`, "ab"},
		{`x=' -5 '; echo $((010 + 0x10 + x)) $(($u + 1)) $((2 * ($u - 1))) $((u * 2)) $(($u))`, "19 1 -2 0 0"},
		{`printf '%4s|%-4s|%2s|%03d|%x|%d\n' é é '' 010 -1`, "  é|é  |  |008|ffffffffffffffff|0"},

		{"alias e=export\ne a=1; echo $a", "1"},
		{`(if exit 3; then :; fi); echo $?; (! exit -1); echo $?; (false; exit); echo $?`, "3\n255\n1"},
		{`false; sh -c 'echo $?'`, "0"},
	} {
		if stdout, stderr := runScript(t, c.script); stdout != c.want+"\n" || stderr != "" {
			t.Errorf("%s\nprints %q and the error %q, want %q", c.script, stdout, stderr, c.want)
		}
	}
}

// A script that would print something else than in bash gets an error that names the reason, and prints nothing.
func TestRefusesWhatWouldDiffer(t *testing.T) {
	for reason, scripts := range map[string][]string{
		"no escape sequence": {
			`echo $'\ud800'`, `echo $'\U110000'`, `echo $'\x{41}'`, `echo $'\cé'`, `echo -e 'a\cb'`, `printf 'a\x'`,
			`printf %b 'a\cb'`,
		},
		"tr: this terminal supports only": {`echo e | tr '\e' x`, `echo A | tr '\x41' x`, `echo b | tr a-c x`},
		"no single quotes in the default": {
			`echo "${u:-'a b'}"`, `echo ${u:-"${v:-'a'}"}`, "cat <<EOF\n${u:-$'a'}\nEOF",
		},
		"no backslashes in the default": {`echo "${u:-a\}b}"`, `echo "${u:-"a\b"}"`, `echo ${u:-a\ b c}`},
		"no IFS": {
			`IFS=; x='a  b'; echo $x`, `export IFS=; echo`, `for IFS in ,; do echo; done`, `read IFS <<<,; echo`,
		},
		"no <<- with an expansion": {
			"x=$'\\ta'; cat <<-EOF\n\t$x\n\tEOF", "cat <<-EOF\n$(printf 'a\\n\\tb')\nEOF", "cat <<-EOF\n$u\ta\nEOF",
		},
		"no home directory": {
			`a=~; echo $a`, `export a=$a:~/bin`, `echo a=~`, `echo ~root`, `echo ~+`, `echo ${u:-~}`, `cat <<<~`,
			`for a in ~/b; do echo; done`,
		},
		"is not an integer": {
			`echo $((1_000))`, `echo $((0b11))`, `x=0o7; echo $((x))`, `x=$'5\r'; echo $((x))`, `echo $(($u * 2))`,
			`echo $((2 * $u + 1))`,
		},
		"backslashes in $((":                  {`echo $(('1'))`, `echo $((\1))`},
		"no lists in braces":                  {`export a={1..3}`, `export j={"a":1,"b":2}`},
		"no NUL bytes":                        {`a=$(printf 'a\0b'); echo`},
		"replace it with a value":             {`echo ${HOME:-a}`, `SECONDS=0; echo $SECONDS`, `echo "$@"`, `echo $BASH`},
		"no assignments in front of":          {`a=1 unset b; echo`, `a=1 exit; echo`},
		"no declarations":                     {`export`},
		"if the line has a backslash":         {`read a <<<'a\b'; echo $a`},
		"printf: 1_0: invalid number":         {`printf %d 1_0 >/dev/null`},
		"printf: this terminal supports only": {`printf -v a b`, `printf %05s a`, `printf %5b a`},
		"the result of":                       {`exit a; echo`, `unset -f a; echo`, `unalias -a; echo`, `alias; echo`},
	} {
		for _, script := range scripts {
			if stdout, stderr := runScript(t, script); stdout != "" || !strings.Contains(stderr, reason) {
				t.Errorf("%s\nprints %q and the error %q, want only an error with %q", script, stdout, stderr, reason)
			}
		}
	}
}
