// Package soundness only has tests: the checkers must accept the records of simulated runs, and reject each of them
// after any one observation has been falsified. The specification must agree with the store.
//
// The package is separate because it tests kvcheck and guarantee together, with input from the simulator above them.
package soundness
