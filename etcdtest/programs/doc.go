// Package programs has six programs that use etcd, each of them first wrong and then right. docs/test/etcd-clients.md explains
// them.
package programs
