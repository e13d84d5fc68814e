//go:build unix

package compat

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// codeBlocks returns the blocks of a language in a page.
func codeBlocks(t *testing.T, page, language string) (blocks []string) {
	t.Helper()
	text, err := os.ReadFile(page)
	must(t, err)
	for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// succeed returns what a script prints. All its commands must succeed.
func (e etcdctl) succeed(t *testing.T, script string) string {
	t.Helper()
	out, ok := strings.CutSuffix(e.run(t, "set -e\n"+script+"\necho succeeded"), "succeeded\n")
	if !ok {
		t.Fatalf("%s\nprints\n%s", script, indent(out))
	}
	return out
}

// background starts a script that runs until the test ends.
func (e etcdctl) background(t *testing.T, script string) {
	t.Helper()
	cmd := e.command(t.Context(), script)
	cmd.Stderr = t.Output()
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it was killed
}

// at returns a client in the same directory for another server.
func (e etcdctl) at(endpoint string) etcdctl { return etcdctl{e.program, endpoint, e.dir} }

// historyScript makes a lease, a compaction that keeps a part of a transaction, and changes after it.
const historyScript = `
etcdctl lease grant 1000 >lease
printf '\nput z 1\nput m 1\nput a 1\n\n\n' | etcdctl txn
etcdctl put z 2
etcdctl del m
etcdctl compaction 4 --physical
etcdctl put app/leased x --lease $(lease)
etcdctl put z 3
etcdctl put m 2
`

// dumpScript is a script that prints the state that historyScript creates.
const dumpScript = `
for r in 4 5 7; do etcdctl get '' --prefix --rev $r -w fields | grep -Ev 'ClusterID|MemberID|RaftTerm'; done
etcdctl get a --rev 3 2>&1 | tail -1
until_lines 12 etcdctl watch '' --prefix --rev 4 || true
etcdctl lease timetolive $(lease) --keys | sed 's/remaining([0-9]*s)//'
etcdctl endpoint hashkv | cut -d, -f2
`

const awaitHealth = "until etcdctl endpoint health >health 2>&1; do sleep 0.05; done\n"

// sameData checks that two servers have the same state after historyScript.
func sameData(t *testing.T, from, to etcdctl) {
	t.Helper()
	to.succeed(t, awaitHealth)
	if want, got := from.succeed(t, dumpScript), to.succeed(t, dumpScript); got != want ||
		!strings.Contains(got, "keys([app/leased])") {
		t.Errorf("%s has\n%s\nand %s has\n%s", from.endpoint, indent(want), to.endpoint, indent(got))
	}
}

// The commands of docs/serve/migrate.md lead to three real members and back. Sockets in one directory stand for the
// machines.
func TestMigration(t *testing.T) {
	blocks := codeBlocks(t, "../../docs/serve/migrate.md", "sh")
	for i := range blocks {
		blocks[i] = strings.ReplaceAll(blocks[i], "http://", "unix://")
	}

	save, member, compare, back, mirror := blocks[0], blocks[1], blocks[2], blocks[3], blocks[4]
	buildEtcd(t)
	build(t, "etcdutl", ".", "go.etcd.io/etcd/etcdutl/v3")
	shell := etcdctl{program: buildEtcdctl(t), dir: t.TempDir()}
	castaway, etcd := shell.at(startCastaway(t).endpoint()), shell.at("unix://10.0.0.2:2379")
	t.Setenv("CASTAWAY", castaway.endpoint)
	t.Setenv("ETCD_LOG_LEVEL", "error")

	castaway.succeed(t, historyScript)
	shell.succeed(t, save+"etcdutl snapshot status move.db")
	for i, name := range []string{"a", "b", "c"} {
		shell.background(t, fmt.Sprintf("set -e; NAME=%s HOST=10.0.0.%d\n%s", name, i+1, member))
	}

	for i := range 3 {
		sameData(t, castaway, shell.at(fmt.Sprintf("unix://10.0.0.%d:2379", i+1)))
	}
	if got := shell.succeed(t, strings.TrimSpace(compare)+" | cut -d, -f2- | uniq -c"); strings.Fields(got)[0] != "4" {
		t.Errorf("the four hashes are\n%s", got)
	}

	shell.succeed(t, back)
	shell.background(t, "castaway serve --data-dir back.castaway --listen-client-urls unix://back:2379")
	sameData(t, etcd, shell.at("unix://back:2379"))

	for name, pair := range map[string][2]etcdctl{"to-etcd": {castaway, etcd}, "from-etcd": {etcd, castaway}} {
		t.Run("mirror-"+name, func(t *testing.T) {
			from, to := pair[0], pair[1]
			t.Setenv("key", "app/"+name)
			from.succeed(t, "etcdctl put $key/1 before")
			shell.background(t, fmt.Sprintf("FROM=%s TO=%s\n%s", from.endpoint, to.endpoint, mirror))
			const await = `until [ "$(etcdctl get $key --prefix --print-value-only)" = %s ]; do sleep 0.02; done`
			to.succeed(t, fmt.Sprintf(await, "before"))
			from.succeed(t, "etcdctl put $key/2 after; etcdctl del $key/1")
			to.succeed(t, fmt.Sprintf(await, "after"))
		})
	}
	t.Run("restore", func(t *testing.T) { testRestore(t, etcd) })
	t.Run("bump", func(t *testing.T) { testBump(t, shell) })
}

// usersScript creates users and roles, and enables authentication.
const usersScript = `
etcdctl user add root:secret; etcdctl user grant-role root root
etcdctl user add app:old; echo new | etcdctl user passwd app --interactive=false
etcdctl user add machine --no-password
etcdctl role add app; etcdctl user grant-role app app
etcdctl role grant-permission app readwrite app/ --prefix; etcdctl role grant-permission app read z --from-key
etcdctl auth enable
`

// loginsScript prints what the users of usersScript may do.
const loginsScript = `{ set +e
etcdctl auth status
etcdctl --user root:secret user get app --detail
etcdctl --user app:new put app/key 1
etcdctl --user app:new put z 1
etcdctl --user app:old get z
etcdctl --user machine:x get z
etcdctl get z
} 2>&1 | grep -v '^{'`

// Users move from castaway to etcd, and from etcd to castaway, and log in there with their passwords.
func TestMigrationOfUsers(t *testing.T) {
	build(t, "etcdutl", ".", "go.etcd.io/etcd/etcdutl/v3")
	shell := etcdctl{program: buildEtcdctl(t), dir: t.TempDir()}
	castaway, etcd := shell.at(startCastaway(t, cheapAuth...).endpoint()), shell.at(startRealEtcd(t, cheapAuth...).endpoint())
	t.Setenv("ETCD_LOG_LEVEL", "error")
	castaway.succeed(t, usersScript+"etcdctl --user root:secret snapshot save ours.db")
	etcd.succeed(t, usersScript+"etcdctl --user root:secret snapshot save theirs.db")
	want := etcd.succeed(t, loginsScript)
	if !strings.Contains(want, "\nOK\nError: etcdserver: permission denied\nError: etcdserver: authentication failed") {
		t.Fatalf("etcd prints\n%s", indent(want))
	}

	restored := shell.succeed(t, `
		castaway restore theirs.db --exact-copy --data-dir on
		castaway restore theirs.db --exact-copy --data-dir off --drop-auth`)
	if got := submatches(`users: 3, roles: 1; authentication is (\w+)`, restored); fmt.Sprint(got) != "[on off]" {
		t.Errorf("castaway restore prints\n%s", indent(restored))
	}
	shell.background(t, "etcdutl snapshot restore ours.db >log 2>&1; etcd --listen-peer-urls unix://etcd:2380 "+
		"--listen-client-urls unix://etcd:2379 --advertise-client-urls unix://etcd:2379")
	shell.background(t, "castaway serve --data-dir on --listen-client-urls unix://on:2379")
	shell.background(t, "castaway serve --data-dir off --listen-client-urls unix://off:2379 --bcrypt-cost 4")
	const awaitStart = "until etcdctl auth status >status 2>&1; do sleep 0.05; done\n"
	for _, endpoint := range []string{"unix://etcd:2379", "unix://on:2379"} {
		if got := shell.at(endpoint).succeed(t, awaitStart+loginsScript); got != want {
			t.Errorf("%s prints\n%s\nwant\n%s", endpoint, indent(got), indent(want))
		}
	}
	shell.at("unix://off:2379").succeed(t, awaitStart+`echo found | etcdctl user passwd root --interactive=false
		etcdctl auth enable; etcdctl --user root:found user list; etcdctl --user app:new put app/key 2`)
}

// testBump migrates a store whose current revision has no change.
func testBump(t *testing.T, shell etcdctl) {
	ours, theirs := shell.at("unix://ours:2379"), shell.at("unix://theirs:2379")
	shell.background(t, "export ETCD_DATA_DIR=ours; castaway restore move.db --bump-revision 1000; castaway serve "+
		"--listen-client-urls "+ours.endpoint)
	if got := ours.succeed(t,
		awaitHealth+"etcdctl snapshot save bump.db; etcdutl snapshot status bump.db"); !strings.Contains(got,
		", 1007, 4, ") {
		t.Errorf("want revision 1007 and 4 keys:\n%s", got)
	}

	shell.background(t, fmt.Sprintf("etcdutl snapshot restore bump.db; etcd --listen-peer-urls unix://theirs:2380 "+
		"--listen-client-urls %s --advertise-client-urls %[1]s", theirs.endpoint))
	const script = awaitHealth + `etcdctl endpoint hashkv | cut -d, -f2-; etcdctl put next 1; until_lines 3 etcdctl ` +
		`watch '' --prefix --rev 1007 || true`
	if got, want := theirs.succeed(t, script), ours.succeed(t, script); got != want {
		t.Errorf("castaway has\n%s\nand etcd\n%s", want, got)
	}
}

// testRestore tries castaway restore on unusual files, in the directory of TestMigration.
func testRestore(t *testing.T, etcd etcdctl) {
	etcd.succeed(t, `
		etcdutl snapshot restore move.db --data-dir bumped --bump-revision 1000 --mark-compacted
		head -c 10000 move.db >short.db`)
	for _, c := range []struct{ args, want string }{
		{"short.db", "short.db: it does not end with a checksum"},
		{"short.db --skip-hash-check", "short.db: it is damaged"},
		{"lease", "lease: it is not a snapshot of etcd"},
		{"nothing.db", "no such file"},
		{"a.etcd/member/snap/db --skip-hash-check", "another process uses it"},
		{"bumped/member/snap/db --skip-hash-check", "revision 1007, with the history from revision 1007 on; keys: 4"},
		{"move.db --bump-revision 1000", "revision 1007, with the history from revision 1007 on; keys: 4"},
		{"move.db --data-dir a.etcd", "a.etcd: the directory is not empty, and nothing was changed"},
	} {
		if !strings.Contains(c.args, "--bump-revision") {
			c.args += " --exact-copy"
		}
		got := etcd.run(t, "rm -rf default.castaway; castaway restore "+c.args+"; echo $?; ls")
		if !strings.Contains(got, c.want) ||
			strings.Contains(got, "\ndefault.castaway\n") != strings.HasPrefix(got, "restored") {
			t.Errorf("castaway restore %s\nprints\n%s\nwant %q, and a directory only after a success",
				c.args, indent(got), c.want)
		}
	}
}
