package scenario

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// The values of --order and --sort-by.
var (
	sortOrders  = []kv.SortOrder{kv.SortNone, kv.SortAscend, kv.SortDescend}
	sortTargets = []kv.SortTarget{kv.SortByKey, kv.SortByVersion, kv.SortByCreate, kv.SortByMod, kv.SortByValue}
)

func parseGet(r *reader, output option) (request kv.Request, ranged bool, err error) {
	var get kv.RangeRequest
	var span spanOptions
	args, err := (&syntax{options: span.options(
		option{name: "rev", value: intSetter(&get.Revision)},
		option{name: "limit", value: intSetter(&get.Limit)},
		option{name: "order", value: enumSetter("order", sortOrders, &get.Order)},
		option{name: "sort-by", value: enumSetter("target", sortTargets, &get.Target)},
		option{name: "min-mod-rev", value: intSetter(&get.MinModRevision)},
		option{name: "max-mod-rev", value: intSetter(&get.MaxModRevision)},
		option{name: "min-create-rev", value: intSetter(&get.MinCreateRevision)},
		option{name: "max-create-rev", value: intSetter(&get.MaxCreateRevision)},
		option{name: "keys-only", flag: &get.KeysOnly},
		option{name: "count-only", flag: &get.CountOnly},
		option{name: "consistency", value: func(text string) error {
			if text != "l" && text != "s" {
				return unknown("consistency", text, []string{"l", "s"})
			}
			get.Serializable = text == "s"
			return nil
		}},
		output,
	)}).parse(r)
	if err == nil {
		get.Span, err = span.span(args)
	}
	return get, isRanged(get.Span, args), err
}

// enumSetter returns an option setter that stores the element of all with the given name in field, ignoring case.
func enumSetter[T interface {
	comparable
	String() string
}](kind string, all []T, field *T) func(string) error {
	return func(text string) error {
		names := kindNames(all)
		i := slices.Index(names, strings.ToUpper(text))
		if i < 0 {
			return unknown(kind, text, names)
		}
		*field = all[i]
		return nil
	}
}
