package authn

import (
	"cmp"
	"fmt"

	"golang.org/x/crypto/bcrypt"
)

// DefaultBcryptCost is etcd's default. A password then takes about 50 ms to hash or check.
const DefaultBcryptCost = bcrypt.DefaultCost

// bcryptCost implements Passwords with bcrypt, as etcd does, so that hashes can move between the two.
type bcryptCost int

func newBcrypt(cost int) (Passwords, error) {
	if cost = cmp.Or(cost, DefaultBcryptCost); cost < bcrypt.MinCost || cost > bcrypt.MaxCost {
		return nil, fmt.Errorf("expected a number from %d to %d, found %d", bcrypt.MinCost, bcrypt.MaxCost, cost)
	}
	return bcryptCost(cost), nil
}

// Hash implements Passwords. It fails if the password has more than 72 bytes.
func (cost bcryptCost) Hash(_, password string) (string, error) {
	hash, err := bcrypt.GenerateFromPassword([]byte(password), int(cost))
	return string(hash), err
}

// Matches implements Passwords.
func (bcryptCost) Matches(hash, _, password string) bool {
	return bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)) == nil
}
