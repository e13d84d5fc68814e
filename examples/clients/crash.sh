#!/usr/bin/env bash
# Usage: crash.sh UPTIME DOWNTIME COMMAND...
#
# Runs COMMAND until it exits by itself, and exits with its status. Three times, it kills COMMAND and its children
# within UPTIME seconds, and starts it again within DOWNTIME seconds. Make that twice the TTL of its leases.
uptime=$1 downtime=$2
shift 2
RANDOM=${CASTAWAY_SEED:-0}
set -m # each command gets a process group

sleep_up_to() {
	local tenths=$((1 + RANDOM % ($1 * 10)))
	sleep "$((tenths / 10)).$((tenths % 10))"
}

trap 'kill -KILL -- -$! 2>/dev/null' EXIT
for _ in 1 2 3; do
	"$@" &
	sleep_up_to "$uptime"
	kill -KILL -- -$! 2>/dev/null
	wait $!
	status=$?
	[ $status = 137 ] || exit $status
	sleep_up_to "$downtime"
done
exec "$@"
