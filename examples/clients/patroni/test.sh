#!/bin/sh
# Usage: castaway cluster [--seeds N] -- ./test.sh [COMMAND]
#
# Sends COMMAND to the cluster, and runs a new Patroni node for 30 seconds. Then ends the faults, and passes if the node
# is the primary within a minute. PostgreSQL refuses to run as root.
set -eu

dir=$(mktemp -d)
export PATH="$PATH:$(echo /usr/lib/postgresql/*/bin)"
export PATRONI_ETCD3_HOSTS="$ETCD_HOSTS" PATRONI_POSTGRESQL_DATA_DIR="$dir/data" PATRONI_POSTGRESQL_PGPASS="$dir/pgpass"

[ $# = 0 ] || curl -sS --fail-with-body -H "Authorization: Bearer $CASTAWAY_TOKEN" -d "$1" "$CASTAWAY_URL/command"
patroni "$(dirname "$0")/patroni.yml" &
# PostgreSQL leaves the process group, so Patroni must stop it.
trap 'kill $!; wait; rm -r "$dir"' EXIT
trap 'exit 1' INT TERM

sleep 30
castaway eventually --within 1m -- curl -fs -o /dev/null http://127.0.0.1:18008/primary
