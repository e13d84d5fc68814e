// Package kubernetes tests castaway under a real kube-apiserver. It is a module of its own because of its dependencies.
// make soak PART=kubernetes builds the programs and runs the tests; see docs/serve/kubernetes.md.
package kubernetes
