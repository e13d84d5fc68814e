package bugs

import "strings"

// Source cites a report of a bug in a real system, such as an issue or a paper.
type Source struct {
	Name string
	// URL is the web address of the bug report, or "" if it is not known.
	URL string
}

// Sources splits b.Source into the individual bug reports, and adds their URLs.
func (b *Bug) Sources() (list []Source) {
	for name := range strings.SplitSeq(b.Source, "; ") {
		list = append(list, Source{name, sourceURLs[name]})
	}
	return list
}

// sourceURLs maps source names to verified URLs. They are not derived from the names, because a short repository name
// is ambiguous.
var sourceURLs = map[string]string{
	"CCF#5674":           "https://github.com/microsoft/CCF/issues/5674",
	"CCF#6016":           "https://github.com/microsoft/CCF/pull/6016",
	"camunda#5356":       "https://github.com/camunda/camunda/issues/5356",
	"camunda#5360":       "https://github.com/camunda/camunda/issues/5360",
	"camunda#6092":       "https://github.com/camunda/camunda/issues/6092",
	"cockroach#37102":    "https://github.com/cockroachdb/cockroach/pull/37102",
	"cockroach#756":      "https://github.com/cockroachdb/cockroach/issues/756",
	"copycat#265":        "https://github.com/atomix/copycat/issues/265",
	"etcd#10998":         "https://github.com/etcd-io/etcd/pull/10998",
	"etcd#13766":         "https://github.com/etcd-io/etcd/issues/13766",
	"etcd#14143":         "https://github.com/etcd-io/etcd/issues/14143",
	"etcd#14370":         "https://github.com/etcd-io/etcd/issues/14370",
	"etcd#15220":         "https://github.com/etcd-io/etcd/issues/15220",
	"etcd#15247":         "https://github.com/etcd-io/etcd/issues/15247",
	"etcd#18089":         "https://github.com/etcd-io/etcd/issues/18089",
	"etcd#19179":         "https://github.com/etcd-io/etcd/issues/19179",
	"etcd#20418":         "https://github.com/etcd-io/etcd/issues/20418",
	"etcd#21399":         "https://github.com/etcd-io/etcd/pull/21399",
	"etcd#5230":          "https://github.com/etcd-io/etcd/issues/5230",
	"etcd#7331":          "https://github.com/etcd-io/etcd/issues/7331",
	"etcd#8243":          "https://github.com/etcd-io/etcd/issues/8243",
	"etcd#8501":          "https://github.com/etcd-io/etcd/issues/8501",
	"hashicorp/raft#661": "https://github.com/hashicorp/raft/issues/661",
	"hashicorp/raft#704": "https://github.com/hashicorp/raft/pull/704",
	"little-raft#44":     "https://github.com/andreev-io/little-raft/issues/44",
	"logcabin#44":        "https://github.com/logcabin/logcabin/issues/44",
	"mofa#1151":          "https://github.com/mofa-org/mofa/pull/1151",
	"nodedb#161":         "https://github.com/NodeDB-Lab/nodedb/issues/161",
	"openraft#1749":      "https://github.com/databendlabs/openraft/pull/1749",
	"openraft#1808":      "https://github.com/databendlabs/openraft/issues/1808",
	"openraft#2051":      "https://github.com/databendlabs/openraft/pull/2051",
	"raft-rs#57":         "https://github.com/tikv/raft-rs/issues/57",
	"raft-rs#584":        "https://github.com/tikv/raft-rs/pull/584",
	"redpanda#19":        "https://github.com/redpanda-data/redpanda/pull/19",
	"scylladb#9965":      "https://github.com/scylladb/scylladb/issues/9965",
	"tikv#964":           "https://github.com/tikv/tikv/issues/964",
	"willemt/raft#37":    "https://github.com/willemt/raft/issues/37",
	"xraft#27":           "https://github.com/xnnyygn/xraft/issues/27",

	"Aphyr's post on etcd and Consul":        "https://aphyr.com/posts/316-jepsen-etcd-and-consul",
	"Cloudflare's report of November 2020":   "https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/",
	"Jepsen's report on etcd 3.4.3":          "https://jepsen.io/blog/2020-01-30-etcd-3.4.3",
	"Jepsen's report on jetcd 0.8.2":         "https://jepsen.io/analyses/jetcd-0.8.2",
	"a paper at FAST '18 (Alagappan et al.)": "https://www.usenix.org/conference/fast18/presentation/alagappan",
	"the Raft paper, Figure 8":               "https://raft.github.io/raft.pdf",
}
