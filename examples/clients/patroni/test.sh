#!/bin/sh
# Usage: castaway cluster [--seeds N] -- ./test.sh [COMMAND]
#
# Sends COMMAND to the cluster, and runs a new Patroni node for 30 seconds. Then ends all faults, and passes if the node
# is the primary within a minute. PostgreSQL refuses to run as root.
set -eu

castaway() { curl -sS --fail-with-body -H "Authorization: Bearer $CASTAWAY_TOKEN" -d "$1" "$CASTAWAY_URL/command"; }

dir=$(mktemp -d)
export PATH="$PATH:$(echo /usr/lib/postgresql/*/bin)"
export PATRONI_ETCD3_HOSTS="$ETCD_HOSTS" PATRONI_POSTGRESQL_DATA_DIR="$dir/data" PATRONI_POSTGRESQL_PGPASS="$dir/pgpass"

[ $# = 0 ] || castaway "$1"
patroni "$(dirname "$0")/patroni.yml" &
# PostgreSQL leaves the process group, so Patroni must stop it.
trap 'kill $!; wait; rm -r "$dir"' EXIT
trap 'exit 1' INT TERM

sleep 30
castaway end-faults
curl -fs --retry 12 --retry-delay 5 --retry-all-errors -o /dev/null http://127.0.0.1:18008/primary
