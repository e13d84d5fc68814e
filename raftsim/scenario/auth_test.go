package scenario

import "testing"

// Denied requests, anonymous workloads and auth commands must not disturb the checkers, and each caller must reach its
// member. The snapshot and the crash make a member restore the users.
const authScenario = `castaway 1
snapshots every 8 keep 2
client A workload mixed k
client W watch k --prefix
client V manual
at 1s client you user add root --no-password
at 1s client you user grant-role root root
at 1s client you user add anna --password-label 1
at 1s client you role add "a b"
at 1s client you role grant-permission "a b" readwrite --prefix a/
at 1s client you user grant-role anna "a b"
at 1s client you auth enable
at 2s crash S3
at 2s client V@S1 --user anna watch a/ --prefix
at 3s client you put a/1 anonymous
at 3s client you --invalid-token put a/1 invalid
at 3s client you --user anna put b/1 outside
at 3s client you --user anna --token 3 put a/1 before
at 3s client you --user anna --jwt 6 put a/1 outdated
at 3s client you --user anna --token 6 put a/2 token
at 3s client you --user anna --jwt 7 put a/3 jwt
at 3s client you --full-access put b/2 internal
at 3s client you --user root encoded CwEBAgEDAQA=
at 3s client you --user root alarm disarm
at 4s client you --user anna role get "a b"
at 4s client you --user root alarm list
at 5s settle 5s
run 10s
expect response you 'put a/1 anonymous' refused
expect response you 'put b/1 outside' refused
expect response you 'role get "a b"' 'readwrite --prefix a/'
expect absent a/1
expect absent b/1
expect value a/2 token
expect value a/3 jwt
expect value b/2 internal
expect count op-refused by you 5
expect count watch-delivered by V on a/2 1
expect settled
`

func TestAuth(t *testing.T) {
	s := mustRead(t, authScenario)
	first, output := run(t, authScenario)
	if !first.OK() {
		t.Fatal(output)
	}
	text, err := Write(new(s.Config()), s.Length(), "")
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := run(t, text); again.Hash() != first.Hash() {
		t.Errorf("the written scenario has another hash:\n%s", text)
	}
}
