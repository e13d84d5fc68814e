// Package ctl imitates etcdctl 3.7 for one node, as a program of package shell. It prints what etcdctl prints, in the
// formats simple, json, fields and table, and has the same error messages and exit statuses. tools/compat compares the
// two. Explanations go into notes, which are not part of the output.
//
// The requests are built by raftsim/etcdctl, which also parses those of scenarios. This package adds what
// only a command line has: global flags, abbreviated commands, standard input, help and output formats.
//
// It differs from etcdctl on purpose in these ways:
//
//   - The lines that etcd's client logs in JSON are omitted, and the help texts are shorter.
//   - Flags for connections and authentication are accepted and ignored. A flag overrides its variable, such as
//     ETCDCTL_WRITE_OUT; etcdctl refuses to have both. --progress-notify has no effect.
//   - txn also accepts its parts as options, as some tutorials claim that etcdctl does. A note shows the real syntax.
//   - Where etcdctl panics, a comparison of leases works, and an unknown operator gets an error message.
//   - Commands that need other members, users or files are refused, and so is the format protobuf.
//
// The Terminal page doesn't run the real etcdctl, which needs gRPC, keeps its flags in global variables, and exits on
// errors. Our imitation runs many commands in one instance and can tell when a command starts waiting, so a pasted
// watch doesn't block the next put. The download is about 0.93 MB (brotli at quality 9).
package ctl
