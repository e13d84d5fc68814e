# The same for servers whose store may be no larger than a byte.

etcdctl alarm list
etcdctl put k v
etcdctl put k v
etcdctl alarm list
etcdctl alarm list -w json
etcdctl alarm list -w fields
etcdctl endpoint health
etcdctl endpoint health -w json
etcdctl endpoint status
etcdctl endpoint status -w json
etcdctl get k
etcdctl del k
etcdctl lease grant 100
etcdctl alarm disarm
etcdctl alarm list
etcdctl endpoint health
etcdctl put k v
