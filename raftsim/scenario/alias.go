package scenario

// endpointAlias is the former name of the client setting `endpoint`.
const endpointAlias = "entry"

// aliases maps the keywords of earlier versions to the current ones. The parser accepts an alias wherever its keyword
// is valid, and Scenario.Format writes the keyword. Never remove one: existing files and links contain them.
var aliases = map[string]string{
	endpointAlias: "endpoint",
	"cut":         "partition",
	"double":      "duplicate",
	"calm":        "end-faults",
	"mend":        "repair",
	"answer":      "response",
	"judge":       "checker",
	"breaks":      "violated",
	"broken":      "violated",
	"life":        "lifetime",

	// Former names of trace events.
	"op-answered":     "op-completed",
	"property-broken": "property-violated",
	"lock-given-up":   "lock-released",
	"watch-broken":    "watch-closed",
	"loss-found":      "data-loss-detected",
	"member-refused":  "start-failed",
	"change-waits":    "reconfigure-blocked",
	"cluster-founded": "cluster-created",
	"disk-hangs":      "disk-stalled",
	"forgotten":       "data-loss-undetected",

	// Former names of checked properties.
	"applied log":        "AppliedLog",
	"serializable reads": "SerializableReads",
	"explicit revisions": "ExplicitRevisions",
	"watches":            "WatchIsComplete",
	"durability":         "Durability",
	"honesty of errors":  "Honesty",
}
