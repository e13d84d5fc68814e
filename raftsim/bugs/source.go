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

// same returns a report of the wrong rule that is injected here.
func same(name, url, note string) Source { return Source{name, url, true, note} }

// related returns a report of a similar bug.
func related(name, url, note string) Source { return Source{name, url, false, note} }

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
		"vote-not-persisted": {
			same("nodedb#161", "https://github.com/NodeDB-Lab/nodedb/issues/161",
				"NodeDB replied before saving its vote, and in fact never saved it at all."),
		},
		"vote-cleared-in-term": {
			same("redpanda#19", "https://github.com/redpanda-data/redpanda/pull/19",
				"Redpanda erased its vote whenever it stepped down, even if the term stayed the same."),
			same("camunda#5356", "https://github.com/camunda/camunda/issues/5356",
				"Zeebe reset its vote whenever it updated the known leader, and it elected two leaders in one term."),
		},
		"vote-two-writes": {
			related("willemt/raft#47", "https://github.com/willemt/raft/pull/47",
				"This change makes the library save a new term and the cleared vote atomically; it used to save the "+
					"term without the vote, whereas our example clears the vote first."),
			related("hashicorp/raft#661", "https://github.com/hashicorp/raft/issues/661",
				"This issue also warns about separate writes, but the library saves the term first, whereas our "+
					"example saves the vote first."),
		},
		"duplicate-vote-counted": {
			same("xraft#27", "https://github.com/xnnyygn/xraft/issues/27",
				"XRaft counted granted votes without recording who sent them; its maintainer doubts that a response "+
					"can arrive twice there."),
		},
		"stale-vote-counted": {
			same("little-raft#44", "https://github.com/andreev-io/little-raft/issues/44",
				"A candidate in Little Raft did not ignore votes with a lower term."),
		},
		"uptodate-by-length": {
			same("noraft#22", "https://github.com/sile/noraft/pull/22",
				"The vote handler in noraft compared only the last index and ignored the last term."),
			related("openraft a48a3282",
				"https://github.com/databendlabs/openraft/commit/a48a3282c58bdcae3309545a06431aecf3e65db8",
				"Openraft's comparison was too strict rather than too lax, so nobody could be elected."),
		},
		"prevote-deadlock": {
			related("etcd#8501", "https://github.com/etcd-io/etcd/issues/8501",
				"An etcd member with a higher term and a shorter log also silently dropped messages, but that "+
					"blocked an election, whereas our example has a leader."),
			related("etcd#8243", "https://github.com/etcd-io/etcd/issues/8243",
				"An etcd member ignored pre-vote responses from a member with a lower term, so no leader could be "+
					"elected; in our example, the member ignores a leader."),
		},
		"partial-partition": {
			related("Cloudflare's incident of November 2020",
				"https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/",
				"One etcd member also lost only its link to the leader and kept starting elections, but unlike in "+
					"our example, it didn't win them."),
		},
		"commit-old-term": {
			same("logcabin#44", "https://github.com/logcabin/logcabin/issues/44",
				"LogCabin committed an entry as soon as a quorum stored it, regardless of its term."),
			related("the Raft paper, Figure 8", "https://raft.github.io/raft.pdf",
				"The paper doesn't have the bug, but it uses this situation to explain why the rule is needed."),
		},
		"heartbeat-truncates": {
			same("willemt/raft#37", "https://github.com/willemt/raft/issues/37",
				"An AppendEntries without entries deleted the entries after its previous index, although they had "+
					"been acknowledged."),
		},
		"truncate-without-conflict": {
			same("openraft 9540c904",
				"https://github.com/databendlabs/openraft/commit/9540c904da4ae005baec01868e01016f3bc76810",
				"Openraft deleted everything after the previous index before appending, though in its case a crash "+
					"between the two steps is what lost an entry."),
		},
		"prev-term-unchecked": {
			related("lightraft#11", "https://github.com/jasonrogena/lightraft/pull/11",
				"Lightraft skipped the whole consistency check, whereas our example skips only the term comparison."),
		},
		"conflict-tail-kept": {
			same("mofa#1151", "https://github.com/mofa-org/mofa/pull/1151",
				"MoFA's gateway replaced conflicting entries in place and kept the entries after them."),
		},
		"commit-past-verified": {
			same("copycat#265", "https://github.com/atomix/copycat/issues/265",
				"A Copycat follower took the commit index from an empty request and committed one of its own stale "+
					"entries."),
			related("scylladb#10578", "https://github.com/scylladb/scylladb/issues/10578",
				"A follower in ScyllaDB also took the leader's commit index without comparing the logs, but from a "+
					"message that confirms reads, not from AppendEntries."),
		},
		"quorum-miscounted": {
			related("async-raft#143", "https://github.com/async-raft/async-raft/pull/143",
				"This library also treated half of the members, rounded down, as a quorum, but only when confirming "+
					"reads."),
			related("openraft 7d8bf714",
				"https://github.com/databendlabs/openraft/commit/7d8bf71402949d25fdaf51d801446e53581c6673",
				"Openraft also committed without a quorum, but the cause was that its list of follower progress got "+
					"out of order."),
		},
		"ack-own-tail": {
			same("CCF#6016", "https://github.com/microsoft/CCF/pull/6016",
				"A follower in CCF acknowledged its own last index instead of the last index of the request, which is "+
					"one of two bugs fixed here."),
		},
		"rollback-on-follow": {
			related("CCF#5674", "https://github.com/microsoft/CCF/issues/5674",
				"A member of CCF also lost committed entries by rolling back its log in a new term, but CCF's variant "+
					"of Raft has its own rules for that."),
			related("CCF#7620", "https://github.com/microsoft/CCF/pull/7620",
				"A member of CCF also removed an acknowledged entry when it became a follower, but that entry could "+
					"not be committed yet, and replication stalled instead."),
		},
		"deposed-appends": {
			same("camunda#5360", "https://github.com/camunda/camunda/issues/5360",
				"A deposed Zeebe leader appended one of its own entries with the new term; in our example, the entry "+
					"is a client's request."),
		},
		"snapshot-truncates-newer": {
			same("camunda#6092", "https://github.com/camunda/camunda/issues/6092",
				"Zeebe truncated the entries after a snapshot that was older than its log, a bug that was found by "+
					"reading the code."),
		},
		"snapshot-keeps-conflict": {
			same("hashicorp/raft#704", "https://github.com/hashicorp/raft/pull/704",
				"A follower kept a conflicting entry at the snapshot's last index and then rejected every "+
					"AppendEntries."),
		},
		"snapshot-phantom-config": {
			related("openraft 7b66adf2",
				"https://github.com/databendlabs/openraft/commit/7b66adf26cde8c0332918ca036ff805cff55f2df",
				"Openraft's snapshot was correct, but the member that installed it kept a configuration from an "+
					"entry the snapshot had replaced."),
		},
		"single-change-2015": {
			same("raft-dev, July 2015", "https://groups.google.com/g/raft-dev/c/t4xj6dJTP6E",
				"Ongaro reports this bug in his dissertation's algorithm and proposes the rule that our example "+
					"leaves out."),
			related("openraft#2051", "https://github.com/databendlabs/openraft/pull/2051",
				"This isn't a bug report: it adds single-step changes to Openraft, along with the check that our "+
					"example leaves out."),
		},
		"config-on-apply": {
			related("etcd#11284", "https://github.com/etcd-io/etcd/issues/11284",
				"This issue discusses the risks of etcd's design, in which a configuration takes effect when it is "+
					"applied; in our example, it takes effect when it is committed."),
		},
		"voters-removed-first": {
			same("redpanda#5542", "https://github.com/redpanda-data/redpanda/pull/5542",
				"While Redpanda replaced one of three members, the new configuration had only two voters and "+
					"tolerated no failure."),
		},
		"learner-refuses-vote": {
			same("etcd#10998", "https://github.com/etcd-io/etcd/pull/10998",
				"A learner in etcd refused to vote until it had learned of its own promotion, which could block the "+
					"election."),
			same("raft-rs#57", "https://github.com/tikv/raft-rs/issues/57",
				"A learner in raft-rs that had missed its promotion could not vote, although the quorum needed it."),
		},
		"removed-leader-stays": {
			same("raft-rs#584", "https://github.com/tikv/raft-rs/pull/584",
				"A removed leader in raft-rs kept sending heartbeats, which prevented the others from electing a new "+
					"one."),
		},
		"wiped-disk-same-id": {
			related("cockroach#756", "https://github.com/cockroachdb/cockroach/issues/756",
				"This issue describes the same danger for a replica that is removed, deleted, and added again under "+
					"its old ID, rather than for a wiped disk."),
		},
		"local-leader-read": {
			same("etcd#741", "https://github.com/etcd-io/etcd/issues/741",
				"In 2014, a member of etcd that believed it was the leader served reads from its own state, and "+
					"Jepsen observed stale values."),
			related("consul#54", "https://github.com/hashicorp/consul/issues/54",
				"Consul's leader also served reads from its own state, but it relied on a lease that usually ended "+
					"before the next election."),
		},
		"readindex-too-early": {
			same("etcd#7331", "https://github.com/etcd-io/etcd/issues/7331",
				"A new leader in etcd used its commit index for reads before it had committed an entry in its term."),
		},
		"readindex-id-reuse": {
			related("etcd#21399", "https://github.com/etcd-io/etcd/pull/21399",
				"etcd reused a read's ID when retrying the request, rather than after a restart."),
			related("etcd#20418", "https://github.com/etcd-io/etcd/issues/20418",
				"The stale reads that led to etcd#21399 appeared after a process was paused rather than restarted."),
		},
		"lease-read-transfer": {
			same("openraft#1749", "https://github.com/databendlabs/openraft/pull/1749",
				"Openraft kept serving lease reads during a leadership transfer, while the new leader could already "+
					"commit."),
		},
		"lease-read-drift": {
			related("tikv#964", "https://github.com/tikv/tikv/issues/964",
				"This issue discusses the risk of clock drift for TiKV's lease reads, which checked no clock at all; "+
					"in our example, the lease only lacks a safety margin."),
		},
		"retry-without-session": {
			same("Jepsen: jetcd 0.8.2", "https://jepsen.io/analyses/jetcd-0.8.2",
				"etcd's Java client retried requests that might have succeeded, so transactions ran twice or "+
					"appeared to fail."),
		},
		"deposed-revokes-lease": {
			same("etcd#15247", "https://github.com/etcd-io/etcd/issues/15247",
				"An etcd leader that was stuck in fdatasync revoked leases that clients had kept alive at the new "+
					"leader."),
		},
		"lock-without-fencing": {
			related("Jepsen: etcd 3.4.3", "https://jepsen.io/blog/2020-01-30-etcd-3.4.3",
				"Jepsen found that etcd's locks can't guarantee mutual exclusion; in our example, the bug is in a "+
					"client that assumes they can."),
		},
		"progress-overtakes": {
			same("etcd#15220", "https://github.com/etcd-io/etcd/issues/15220",
				"When a client requested a progress notification, etcd didn't synchronize it with the watch's events."),
		},
		"watch-gap-on-compact": {
			related("etcd#18089", "https://github.com/etcd-io/etcd/issues/18089",
				"An etcd watch silently missed only a deletion at exactly the compacted revision; in our example, "+
					"the watch misses all compacted events."),
			related("etcd#19179", "https://github.com/etcd-io/etcd/issues/19179",
				"An etcd watch missed a deletion at the compacted revision because a restart had dropped its "+
					"tombstone, not because the watcher lagged."),
		},
		"ack-before-fsync": {
			related("etcd#14370", "https://github.com/etcd-io/etcd/issues/14370",
				"etcd also responded before the entry was on disk, but only in single-member clusters."),
		},
		"log-before-term": {
			related("Openraft's note on I/O ordering",
				"https://github.com/databendlabs/openraft/commit/2a74b920ac42570e3a68b07cf4da09a5228e83a8",
				"This design note shows how the wrong order lets an old leader overwrite a committed entry; in our "+
					"example, the member refuses to start instead."),
		},
		"lying-fsync": {
			related("Redpanda's post on fsync",
				"https://redpanda.com/blog/why-fsync-is-needed-for-data-safety-in-kafka-or-non-byzantine-protocols",
				"This post shows that a replicated system can lose data if one node loses unsynced writes, but in "+
					"its case fsync isn't called, whereas in our example the disk lies."),
		},
		"fsync-retry": {
			same("cockroach#37102", "https://github.com/cockroachdb/cockroach/pull/37102",
				"CockroachDB could sync its log again after a failed sync and then acknowledge writes it couldn't "+
					"recover."),
			related("Percona's post on PostgreSQL and fsync",
				"https://www.percona.com/blog/2019/02/22/"+
					"postgresql-fsync-failure-fixed-minor-versions-released-feb-14-2019/",
				"PostgreSQL also retried a failed fsync, but for its data files rather than a replicated log."),
		},
		"torn-tail-rejected": {
			same("etcd#5230", "https://github.com/etcd-io/etcd/issues/5230",
				"Members of etcd refused to start after a crash had torn the last record of their log."),
		},
		"torn-middle-accepted": {
			related("camunda#6098", "https://github.com/camunda/camunda/issues/6098",
				"Zeebe also mistook a checksum mismatch for the end of its log, but the damage looked like a "+
					"truncated entry rather than a torn write."),
			related("Alagappan et al., FAST '18", "https://www.usenix.org/conference/fast18/presentation/alagappan",
				"The paper shows that LogCabin and ZooKeeper can lose data after storage faults, though it covers "+
					"recovery from such faults in general rather than this one rule."),
		},
		"applied-index-first": {
			related("etcd#13766", "https://github.com/etcd-io/etcd/issues/13766",
				"A crash just after etcd 3.5 had saved the index made it skip an entry; in our example, the data is "+
					"missing because a snapshot file is damaged."),
		},
	}
}
