#!/usr/bin/env bash
# Usage: castaway cluster -- jobs.sh two-writes|transaction
#
# Lets a worker move jobs from todo/ to done/ while crash.sh kills it, and fails if a job is lost.
# The two-writes version loses a job, while the transaction version passes.
jobs="1 2 3 4"

send() { until curl --silent --fail --noproxy '*' --data "$2" "${ETCD_ENDPOINTS%%,*}/v3/kv/$1"; do sleep 1; done; }
key() { echo "{\"key\": \"$(printf %s "$1" | base64)\"}"; }
exists() { send range "$(key "$1")" | grep -q kvs; }

move() {
	if [ "$1" = two-writes ]; then
		send deleterange "$2"
		sleep 1 # does the job
		send put "$3"
	else
		sleep 1
		send txn "{\"success\": [{\"request_delete_range\": $2}, {\"request_put\": $3}]}"
	fi
}

exec >/dev/null
if [ "$2" = worker ]; then
	for job in $jobs; do
		if exists "todo/$job"; then move "$1" "$(key "todo/$job")" "$(key "done/$job")"; fi
	done
	exit
fi

for job in $jobs; do send put "$(key "todo/$job")"; done
"$(dirname "$0")/crash.sh" 3 1 "$0" "$1" worker || exit
for job in $jobs; do
	exists "done/$job" || { echo "job $job is lost" >&2 && exit 1; }
done
