package bugs

// Source is a report from another project that a bug is modelled on or related to.
type Source struct {
	Name, URL string
	// Same is set if the report describes the wrong rule that is injected here. Otherwise it is only related. Set it
	// only after reading the report.
	Same bool
	// Note is one sentence: what the report describes and, for a related one, how that differs.
	Note string
}

// Label returns "same bug" or "related".
func (s *Source) Label() string {
	if s.Same {
		return "same bug"
	}
	return "related"
}

// Sources returns the sources of each bug by its name, the closest first. They are not a field of Bug, so that the
// linker leaves them out of the playground's engine.
func Sources() map[string][]Source {
	return map[string][]Source{
		"vote-not-persisted": {{
			Name: "nodedb#161", URL: "https://github.com/NodeDB-Lab/nodedb/issues/161", Same: true,
			Note: "NodeDB replied before saving its vote, and in fact never saved it at all.",
		}},
		"vote-cleared-in-term": {{
			Name: "redpanda#19", URL: "https://github.com/redpanda-data/redpanda/pull/19", Same: true,
			Note: "Redpanda erased its vote whenever it stepped down, even if the term stayed the same.",
		}, {
			Name: "camunda#5356", URL: "https://github.com/camunda/camunda/issues/5356", Same: true,
			Note: "Zeebe reset its vote whenever it updated the known leader, and elected two leaders in one " +
				"term.",
		}},
		"vote-two-writes": {{
			Name: "willemt/raft#47", URL: "https://github.com/willemt/raft/pull/47",
			Note: "It makes the library save a new term and the cleared vote atomically; before, it saved the " +
				"term without the vote, whereas here the vote is cleared first.",
		}, {
			Name: "hashicorp/raft#661", URL: "https://github.com/hashicorp/raft/issues/661",
			Note: "It also warns of separate writes, but there the term is saved first, whereas here the vote is.",
		}},
		"duplicate-vote-counted": {{
			Name: "xraft#27", URL: "https://github.com/xnnyygn/xraft/issues/27", Same: true,
			Note: "XRaft counted granted votes without recording who sent them; its maintainer doubts that a " +
				"response can arrive twice there.",
		}},
		"stale-vote-counted": {{
			Name: "little-raft#44", URL: "https://github.com/andreev-io/little-raft/issues/44", Same: true,
			Note: "A candidate in Little Raft did not ignore votes with a lower term.",
		}},
		"uptodate-by-length": {{
			Name: "noraft#22", URL: "https://github.com/sile/noraft/pull/22", Same: true,
			Note: "The vote handler of noraft compared only the last index, and ignored the last term.",
		}, {
			Name: "openraft a48a3282",
			URL:  "https://github.com/databendlabs/openraft/commit/a48a3282c58bdcae3309545a06431aecf3e65db8",
			Note: "There the comparison was too strict instead of too lax, so nobody could be elected.",
		}},
		"prevote-deadlock": {{
			Name: "etcd#8501", URL: "https://github.com/etcd-io/etcd/issues/8501",
			Note: "A member with a higher term and a shorter log silently dropped messages there too, but this " +
				"blocked an election, whereas here a leader exists.",
		}, {
			Name: "etcd#8243", URL: "https://github.com/etcd-io/etcd/issues/8243",
			Note: "There a member ignored the pre-vote responses of one with a lower term, so no leader could be " +
				"elected; here it ignores a leader.",
		}},
		"partial-partition": {{
			Name: "Cloudflare's incident of November 2020",
			URL:  "https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/",
			Note: "One member of etcd also lost only its link to the leader and kept starting elections, but it " +
				"did not win them, whereas here it does.",
		}},
		"commit-old-term": {{
			Name: "logcabin#44", URL: "https://github.com/logcabin/logcabin/issues/44", Same: true,
			Note: "LogCabin committed an entry as soon as a quorum stored it, whatever its term.",
		}, {
			Name: "the Raft paper, Figure 8", URL: "https://raft.github.io/raft.pdf",
			Note: "The paper does not have the bug: it uses this situation to explain why the rule is needed.",
		}},
		"heartbeat-truncates": {{
			Name: "willemt/raft#37", URL: "https://github.com/willemt/raft/issues/37", Same: true,
			Note: "An AppendEntries without entries deleted the entries after its previous index, although they " +
				"had been acknowledged.",
		}},
		"truncate-without-conflict": {{
			Name: "openraft 9540c904", Same: true,
			URL: "https://github.com/databendlabs/openraft/commit/9540c904da4ae005baec01868e01016f3bc76810",
			Note: "Openraft deleted everything after the previous index before appending; there it was a crash " +
				"between the two steps that lost an entry.",
		}},
		"conflict-tail-kept": {{
			Name: "mofa#1151", URL: "https://github.com/mofa-org/mofa/pull/1151", Same: true,
			Note: "MoFA's gateway replaced conflicting entries in place, and kept the entries after them.",
		}},
		"commit-past-verified": {{
			Name: "copycat#265", URL: "https://github.com/atomix/copycat/issues/265", Same: true,
			Note: "A follower in Copycat took the commit index from an empty request, and committed a stale entry " +
				"of its own.",
		}, {
			Name: "scylladb#10578", URL: "https://github.com/scylladb/scylladb/issues/10578",
			Note: "A follower in ScyllaDB also took the leader's commit index without comparing the logs, but " +
				"from a message that confirms reads, not from AppendEntries.",
		}},
		"quorum-miscounted": {{
			Name: "async-raft#143", URL: "https://github.com/async-raft/async-raft/pull/143",
			Note: "It also took half of the members, rounded down, for a quorum, but only to confirm reads.",
		}, {
			Name: "openraft 7d8bf714",
			URL:  "https://github.com/databendlabs/openraft/commit/7d8bf71402949d25fdaf51d801446e53581c6673",
			Note: "Openraft also committed without a quorum, but because its list of the followers' progress lost " +
				"its order.",
		}},
		"ack-own-tail": {{
			Name: "CCF#6016", URL: "https://github.com/microsoft/CCF/pull/6016", Same: true,
			Note: "A follower in CCF acknowledged its own last index instead of the last index of the request, " +
				"which is one of two bugs fixed here.",
		}},
		"rollback-on-follow": {{
			Name: "CCF#5674", URL: "https://github.com/microsoft/CCF/issues/5674",
			Note: "A member of CCF also lost committed entries by rolling back its log in a new term, but CCF's " +
				"variant of Raft has its own rules for that.",
		}, {
			Name: "CCF#7620", URL: "https://github.com/microsoft/CCF/pull/7620",
			Note: "A member of CCF also removed an acknowledged entry when it became a follower, but that entry " +
				"could not be committed yet, and replication stalled instead.",
		}},
		"deposed-appends": {{
			Name: "camunda#5360", URL: "https://github.com/camunda/camunda/issues/5360", Same: true,
			Note: "A deposed leader in Zeebe appended an entry of its own with the new term; here the entry is a " +
				"client's request.",
		}},
		"snapshot-truncates-newer": {{
			Name: "camunda#6092", URL: "https://github.com/camunda/camunda/issues/6092", Same: true,
			Note: "Zeebe truncated the entries after a snapshot that was older than its log, which was found by " +
				"reading the code.",
		}},
		"snapshot-keeps-conflict": {{
			Name: "hashicorp/raft#704", URL: "https://github.com/hashicorp/raft/pull/704", Same: true,
			Note: "A follower kept a conflicting entry at the snapshot's last index, and then rejected every " +
				"AppendEntries.",
		}},
		"snapshot-phantom-config": {{
			Name: "openraft 7b66adf2",
			URL:  "https://github.com/databendlabs/openraft/commit/7b66adf26cde8c0332918ca036ff805cff55f2df",
			Note: "There the snapshot was correct, but the member that installed it kept a configuration from an " +
				"entry that the snapshot had replaced.",
		}},
		"single-change-2015": {{
			Name: "raft-dev, July 2015", URL: "https://groups.google.com/g/raft-dev/c/t4xj6dJTP6E", Same: true,
			Note: "Ongaro reports this bug in his dissertation's algorithm, and proposes the rule that is missing " +
				"here.",
		}, {
			Name: "openraft#2051", URL: "https://github.com/databendlabs/openraft/pull/2051",
			Note: "This is no bug report: it adds single-step changes to Openraft together with the check that is " +
				"missing here.",
		}},
		"config-on-apply": {{
			Name: "etcd#11284", URL: "https://github.com/etcd-io/etcd/issues/11284",
			Note: "It discusses the risks of etcd's design, in which a configuration takes effect when it is " +
				"applied; here it does so when it is committed.",
		}},
		"voters-removed-first": {{
			Name: "redpanda#5542", URL: "https://github.com/redpanda-data/redpanda/pull/5542", Same: true,
			Note: "While Redpanda replaced one of three members, the new configuration had only two voters and " +
				"tolerated no failure.",
		}},
		"learner-refuses-vote": {{
			Name: "etcd#10998", URL: "https://github.com/etcd-io/etcd/pull/10998", Same: true,
			Note: "A learner in etcd refused to vote until it had learned of its own promotion, which could block " +
				"the election.",
		}, {
			Name: "raft-rs#57", URL: "https://github.com/tikv/raft-rs/issues/57", Same: true,
			Note: "A learner in raft-rs that had missed its promotion could not vote, although the quorum needed " +
				"it.",
		}},
		"removed-leader-stays": {{
			Name: "raft-rs#584", URL: "https://github.com/tikv/raft-rs/pull/584", Same: true,
			Note: "A removed leader in raft-rs kept sending heartbeats, which prevented the others from electing " +
				"a new one.",
		}},
		"wiped-disk-same-id": {{
			Name: "cockroach#756", URL: "https://github.com/cockroachdb/cockroach/issues/756",
			Note: "It describes the same danger for a replica that is removed, deleted and added again under its " +
				"old ID, not for a wiped disk.",
		}},
		"local-leader-read": {{
			Name: "etcd#741", URL: "https://github.com/etcd-io/etcd/issues/741", Same: true,
			Note: "In 2014, a member of etcd that believed it was the leader served reads from its own state, and " +
				"Jepsen observed stale values.",
		}, {
			Name: "consul#54", URL: "https://github.com/hashicorp/consul/issues/54",
			Note: "Consul's leader also served reads from its own state, but relied on a lease that usually ended " +
				"before the next election.",
		}},
		"readindex-too-early": {{
			Name: "etcd#7331", URL: "https://github.com/etcd-io/etcd/issues/7331", Same: true,
			Note: "A new leader in etcd used its commit index for reads before it had committed an entry in its " +
				"term.",
		}},
		"readindex-id-reuse": {{
			Name: "etcd#21399", URL: "https://github.com/etcd-io/etcd/pull/21399",
			Note: "There etcd reused the ID of a read when it retried the request, not after a restart.",
		}, {
			Name: "etcd#20418", URL: "https://github.com/etcd-io/etcd/issues/20418",
			Note: "The stale reads that led to that change appeared after a process was paused, not restarted.",
		}},
		"lease-read-transfer": {{
			Name: "openraft#1749", URL: "https://github.com/databendlabs/openraft/pull/1749", Same: true,
			Note: "Openraft kept serving lease reads during a leadership transfer, while the new leader could " +
				"already commit.",
		}},
		"lease-read-drift": {{
			Name: "tikv#964", URL: "https://github.com/tikv/tikv/issues/964",
			Note: "It discusses the risk of clock drift for TiKV's lease reads, which checked no clock at all; " +
				"here the lease only lacks a margin.",
		}},
		"retry-without-session": {{
			Name: "Jepsen: jetcd 0.8.2", URL: "https://jepsen.io/analyses/jetcd-0.8.2", Same: true,
			Note: "The Java client of etcd retried requests that might have succeeded, so transactions ran twice " +
				"or seemed to fail.",
		}},
		"deposed-revokes-lease": {{
			Name: "etcd#15247", URL: "https://github.com/etcd-io/etcd/issues/15247", Same: true,
			Note: "An etcd leader that was stuck in fdatasync revoked leases that clients had kept alive at the " +
				"new leader.",
		}},
		"lock-without-fencing": {{
			Name: "Jepsen: etcd 3.4.3", URL: "https://jepsen.io/blog/2020-01-30-etcd-3.4.3",
			Note: "It finds that etcd's locks can't guarantee mutual exclusion; the bug here is in a client that " +
				"relies on that.",
		}},
		"progress-overtakes": {{
			Name: "etcd#15220", URL: "https://github.com/etcd-io/etcd/issues/15220", Same: true,
			Note: "A progress notification that a client requested from etcd was not synchronized with the events " +
				"of its watch.",
		}},
		"watch-gap-on-compact": {{
			Name: "etcd#18089", URL: "https://github.com/etcd-io/etcd/issues/18089",
			Note: "There a watch silently missed only a deletion at exactly the compacted revision; here it " +
				"misses all compacted events.",
		}, {
			Name: "etcd#19179", URL: "https://github.com/etcd-io/etcd/issues/19179",
			Note: "There a watch missed such a deletion because a restart had dropped its tombstone, not because " +
				"the watcher lagged.",
		}},
		"ack-before-fsync": {{
			Name: "etcd#14370", URL: "https://github.com/etcd-io/etcd/issues/14370",
			Note: "There etcd also responded before the entry was on disk, but only in clusters with a single " +
				"member.",
		}},
		"log-before-term": {{
			Name: "Openraft's note on I/O ordering",
			URL:  "https://github.com/databendlabs/openraft/commit/2a74b920ac42570e3a68b07cf4da09a5228e83a8",
			Note: "This design note shows how the wrong order lets an old leader overwrite a committed entry; " +
				"here the member refuses to start instead.",
		}},
		"lying-fsync": {{
			Name: "Redpanda's post on fsync",
			URL:  "https://redpanda.com/blog/why-fsync-is-needed-for-data-safety-in-kafka-or-non-byzantine-protocols",
			Note: "It shows that a replicated system can lose data if one node loses unsynced writes, but there " +
				"fsync is not called, whereas here the disk lies.",
		}},
		"fsync-retry": {{
			Name: "cockroach#37102", URL: "https://github.com/cockroachdb/cockroach/pull/37102", Same: true,
			Note: "CockroachDB could sync its log again after a failed sync, and then acknowledge writes that it " +
				"could not recover.",
		}, {
			Name: "Percona's post on PostgreSQL and fsync",
			URL: "https://www.percona.com/blog/2019/02/22/" +
				"postgresql-fsync-failure-fixed-minor-versions-released-feb-14-2019/",
			Note: "PostgreSQL also repeated a failed fsync, but for its data files, not for a replicated log.",
		}},
		"torn-tail-rejected": {{
			Name: "etcd#5230", URL: "https://github.com/etcd-io/etcd/issues/5230", Same: true,
			Note: "Members of etcd refused to start after a crash had torn the last record of their log.",
		}},
		"torn-middle-accepted": {{
			Name: "camunda#6098", URL: "https://github.com/camunda/camunda/issues/6098",
			Note: "Zeebe also took a checksum mismatch for the end of its log, but there it looked like a " +
				"truncated entry, not like a torn write.",
		}, {
			Name: "Alagappan et al., FAST '18", URL: "https://www.usenix.org/conference/fast18/presentation/alagappan",
			Note: "The paper shows that LogCabin and ZooKeeper can lose data after storage faults, and is about " +
				"recovery from those in general, not this one rule.",
		}},
		"applied-index-first": {{
			Name: "etcd#13766", URL: "https://github.com/etcd-io/etcd/issues/13766",
			Note: "There a crash just after etcd 3.5 had saved the index made it skip an entry; here the data is " +
				"missing because a snapshot file is damaged.",
		}},
	}
}
