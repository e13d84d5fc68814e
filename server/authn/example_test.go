package authn_test

import (
	"fmt"
	"log"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/authn"
)

func ExampleNew() {
	a, err := authn.New(authn.Config{BcryptCost: 4})
	if err != nil {
		log.Fatal(err)
	}
	hash, _ := a.Passwords.Hash("alice", "wonderland")
	fmt.Println(a.Passwords.Matches(hash, "alice", "wonderland"), a.Passwords.Matches(hash, "alice", "guess"))
	token, _ := a.Tokens.Issue("alice", 1)
	fmt.Println(a.Tokens.Verify(token).User, a.Tokens.Verify("forged").Credential == auth.Invalid)
	// Output:
	// true false
	// alice true
}
