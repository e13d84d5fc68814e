// Package kvtest builds histories for the tests of the checkers: by hand with [Completed] and [Unknown], or at
// random with [Generate] and [LeaseHistory]. Only tests may import it.
package kvtest
