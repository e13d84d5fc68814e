package bugs

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// RequireInjected returns an error if the bug that was applied to c has found nothing to change. That can happen only
// to the bugs that replace no rule.
func RequireInjected(c raftsim.Config) error {
	needs := map[string]string{"lock-without-fencing": "a fenced-lock client", "lying-fsync": "a lost sync"}
	for _, client := range c.Clients {
		if _, ok := client.Workload.(*unfencedLock); ok {
			return nil
		}
	}
	for _, s := range c.Schedule {
		a := action.Innermost(s.Action)
		if each, ok := a.(action.Each); ok {
			a = each.Action
		}
		if _, ok := a.(action.LoseSync); ok {
			delete(needs, "lying-fsync")
		}
	}

	if missing, ok := needs[c.Bug]; ok {
		return fmt.Errorf("the bug %s isn't injected, because it needs %s", c.Bug, missing)
	}
	return nil
}
