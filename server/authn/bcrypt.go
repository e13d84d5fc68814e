package authn

import (
	"golang.org/x/crypto/bcrypt"
)

// DefaultBcryptCost is etcd's default. Each step up doubles the time to hash or check a password.
const DefaultBcryptCost = bcrypt.DefaultCost

// Bcrypt implements Passwords with bcrypt, as etcd does, so that hashes can move between the two. Its value is the cost
// of new hashes.
type Bcrypt int

// Hash implements Passwords. It fails if the password has more than 72 bytes.
func (c Bcrypt) Hash(_, password string) (string, error) {
	hash, err := bcrypt.GenerateFromPassword([]byte(password), int(c))
	return string(hash), err
}

// maxForeignCost is the highest cost of a hash that was made elsewhere: 32 times the default's work. At the cost 31,
// one login would take two million times as long as by default.
const maxForeignCost = 15

// Matches implements Passwords. No password matches a hash whose cost exceeds both c and maxForeignCost.
func (c Bcrypt) Matches(hash, _, password string) bool {
	cost, err := bcrypt.Cost([]byte(hash))
	return err == nil && cost <= max(int(c), maxForeignCost) &&
		bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)) == nil
}
