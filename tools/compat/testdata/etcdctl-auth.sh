# What TestEtcdctl runs on etcd and on castaway with users and roles; both must print the same.

# users and roles, while authentication is off
etcdctl user add root:secret
etcdctl user add root:again
echo old | etcdctl user add app --interactive=false -w json
etcdctl user add machine --no-password
etcdctl user add long --new-user-password $(printf %073d 0)
etcdctl role add app
etcdctl role add app
etcdctl role grant-permission app readwrite app/ --prefix
etcdctl role grant-permission app read m --from-key
etcdctl role grant-permission app write b d
etcdctl role grant-permission app read b
etcdctl role grant-permission app readwrite b d -w json
etcdctl role grant-permission app read d b
etcdctl role add all; etcdctl role grant-permission all read '' --prefix; etcdctl role get all
etcdctl role get app
etcdctl role get app -w json
etcdctl role list -w fields
etcdctl user grant-role app app
etcdctl user grant-role app missing
etcdctl user get app --detail
etcdctl user list -w json

# etcdctl adds the role root if it is missing
etcdctl auth enable
etcdctl auth status
etcdctl --user root:secret role get root
etcdctl --user root --password secret user get root -w json

# logins
etcdctl get app/1
etcdctl --user app:wrong get app/1
etcdctl --user nobody:old get app/1
etcdctl --user machine:any get app/1
etcdctl endpoint health
etcdctl --user app:old endpoint health

# permissions
export ETCDCTL_USER=app:old; etcdctl put app/1 one; etcdctl get app/ --prefix; etcdctl get n --from-key
etcdctl --user app:old put n 1
etcdctl --user app:old get app --prefix
printf '\nput app/2 two\n\nput n 1\n\n' | etcdctl --user app:old txn
until_lines 3 etcdctl --user app:old watch app/ --prefix --rev 1
etcdctl --user app:old watch app/ --from-key
etcdctl --user app:old lock app/lock true
etcdctl --user app:old lock other true
export ETCDCTL_USER=root:secret; etcdctl lease grant 1000 >lease; etcdctl put private 1 --lease $(lease)
etcdctl --user app:old lease keep-alive --once $(lease)
etcdctl --user app:old user get app --detail
etcdctl --user app:old user get root
etcdctl --user app:old snapshot save denied.db 2>&1 | tail -1

# changes, while authentication is on
echo new | etcdctl --user app:old user passwd app --interactive=false
echo new | etcdctl --user root:secret user passwd app --interactive=false
etcdctl --user app:old get app/1
etcdctl --user root:secret role revoke-permission app app/
etcdctl --user root:secret role revoke-permission app app/ --prefix
etcdctl --user app:new get app/1
etcdctl --user root:secret user revoke-role app all
etcdctl --user root:secret user revoke-role root root
etcdctl --user root:secret user delete root
etcdctl --user root:secret role delete root
export ETCDCTL_USER=root:secret; etcdctl role delete app; etcdctl user get app; etcdctl user delete app
etcdctl --user app:new auth disable
etcdctl --user root:secret auth disable
etcdctl auth status -w json
etcdctl get app/1
