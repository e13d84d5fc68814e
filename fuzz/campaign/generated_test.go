package campaign

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// notGenerated lists the settings and actions that no campaign varies, with the reason.
var notGenerated = map[string]string{
	"Config.Choices": "written by the shrinker", "Config.Benign": "written by the shrinker",
	"Config.Bug": "injected on request", "Config.SkipInvariants": "set with an injected bug",
	"Config.Machine": "the user's code", "Config.MaxSteps": "set for each run by fuzz.Options",
	"Config.RulesMayPanic":          "set with an injected bug",
	"Config.ContinueAfterViolation": "only for showing what a violation leads to",
	"action.ResumeClient":           "a generated pause ends by itself",
}

// markChanged adds the name of each setting in x to changed, and marks those that differ from the default.
func markChanged(changed map[string]bool, name string, x, standard reflect.Value) {
	switch {
	case x.Kind() == reflect.Func, !x.CanInterface(): // a scenario can't express it
	case x.Kind() != reflect.Struct || x.Type().Name() == "Range":
		changed[name] = changed[name] || !reflect.DeepEqual(x.Interface(), standard.Interface())
	default:
		for i := range x.NumField() {
			markChanged(changed, name+"."+x.Type().Field(i).Name, x.Field(i), standard.Field(i))
		}
	}
}

// A campaign uses every action and varies every setting.
func TestEverythingIsGenerated(t *testing.T) {
	generated := map[string]bool{}
	for _, a := range action.Types() {
		generated[fmt.Sprintf("%T", a)] = false
	}

	c := Campaign{Profile: &generate.Profiles[len(generate.Profiles)-1], Shard: Shard{0, 1}}
	for ; c.Runs < 1000; c.Runs++ {
		x, _, _ := c.nextCase()
		markChanged(generated, "Config", reflect.ValueOf(x.Config), reflect.ValueOf(raftsim.DefaultConfig(3)))
		for _, s := range x.Config.Schedule {
			generated[fmt.Sprintf("%T", s.Action)] = true
		}
	}

	for _, name := range slices.Sorted(maps.Keys(generated)) {
		if !generated[name] && notGenerated[name] == "" {
			t.Errorf("%s is never generated: add it to package generate, or to notGenerated with a reason", name)
		}
	}
}

// A campaign varies every parameter of clients, watches and workloads.
func TestClientsAreVaried(t *testing.T) {
	varied := map[string]bool{
		// Mere names, and the fence without which a lock violates its invariant.
		"Bank.Prefix": true, "Election.Prefix": true, "Lock.Key": true, "Lock.Resource": true, "Lock.Fenced": true,
	}
	first := map[reflect.Type]reflect.Value{}
	c := Campaign{Profile: generate.Everything, Shard: Shard{0, 1}}
	for ; c.Runs < 1000; c.Runs++ {
		x, _, _ := c.nextCase()
		for _, client := range x.Config.Clients {
			for _, part := range []any{client, client.Watch, client.Workload} {
				v := reflect.Indirect(reflect.ValueOf(part))
				if !v.IsValid() {
					continue
				}
				if !first[v.Type()].IsValid() {
					first[v.Type()] = v
				}
				markChanged(varied, v.Type().Name(), v, first[v.Type()])
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(varied)) {
		if !varied[name] {
			t.Errorf("%s is the same in all runs: vary it in package generate", name)
		}
	}
}
