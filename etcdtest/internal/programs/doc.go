// Package programs contains small programs that use etcd, each in a faulty and a correct version. See
// docs/test/etcd-clients.md.
package programs
