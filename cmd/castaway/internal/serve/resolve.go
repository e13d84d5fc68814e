package serve

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// resolver applies assignments to their settings, and collects the warnings.
//
// etcd ignores the command line and the environment when there is a configuration file, and exits if a flag and a
// variable set the same thing. The resolver combines all three instead, so that no protection is dropped: the file
// overrides a flag, and a flag overrides a variable, but sources that disagree on a security setting are an error.
type resolver struct {
	// applied has the last assignment to each setting, with its value in canonical form.
	applied  map[*setting]assignment
	warnings []string
}

// resolve applies the environment, the command line's assignments and the configuration file to the table of o.
func (o *serveOptions) resolve(table []*setting, flags []assignment, environ []string) (warnings []string, err error) {
	variables, warnings, err := parseEnvironment(table, environ)
	if err != nil {
		return nil, err
	}

	r := resolver{applied: map[*setting]assignment{}, warnings: warnings}
	// etcdReads has the assignments that etcd would apply.
	etcdReads := slices.Concat(variables, flags)
	// Later assignments override earlier ones: flags override variables, and the file overrides both.
	if err := r.applyAll(etcdReads); err != nil {
		return nil, err
	}

	if o.configFile != "" {
		if etcdReads, warnings, err = parseFile(table, o.configFile); err != nil {
			return nil, err
		}
		r.warnings = append(r.warnings, warnings...)
		if err := r.applyAll(etcdReads); err != nil {
			return nil, err
		}
	}

	if o.memory && o.config.Dir != "" {
		r.warnings = append(r.warnings, "--data-dir has no effect: with --memory, it is neither read nor written")
	}
	if err := o.finishConfig(); err != nil {
		return nil, err
	}
	warnings, err = o.checkDirectories(etcdDir(etcdReads))
	return append(r.warnings, warnings...), err
}

func (r *resolver) applyAll(assignments []assignment) error {
	for _, a := range assignments {
		if err := r.apply(a); err != nil {
			return err
		}
	}
	return nil
}

// apply checks and stores one value. It checks values that will be overridden too, so that a refused setting can't
// hide behind another source.
func (r *resolver) apply(a assignment) error {
	s := a.setting
	// An empty value requests nothing, so it needs neither a warning nor a refusal.
	if a.value == "" && s.treatment != implemented {
		return nil
	}

	if err := s.value.Set(a.value); err != nil {
		return fmt.Errorf("%s=%s: expected %s", a.origin, a.value, describeType(s))
	}
	r.warnOfTypography(a)

	items, isList := s.value.(*list)
	isBlankList := isList && len(*items) == 0 && a.value != ""
	if isBlankList && s.isSecurity {
		return fmt.Errorf("%s is %q, a list of blank items, which would count as not set: "+
			"name at least one item, or remove the setting", a.origin, a.value)
	}

	a.value = canonicalValue(s)
	earlier, isRepeated := r.applied[s]
	r.applied[s] = a
	switch {
	case s.treatment == refused && a.value != s.harmless:
		return fmt.Errorf("%s is not supported: %s", a.origin, s.description)
	case s.treatment == ignored && !isRepeated:
		r.warnings = append(r.warnings, fmt.Sprintf("--%s has no effect: %s", s.name, s.description))
	case s.treatment != implemented || !isRepeated || earlier.value == a.value:
	case earlier.origin == a.origin: // only the command line can repeat a name
		r.warnings = append(r.warnings, a.origin+" is given more than once: the last value applies")
	case s.isSecurity:
		return fmt.Errorf("%s is %q, but %s is %q: a security setting can't be overridden, so remove one",
			earlier.origin, earlier.value, a.origin, a.value)
	default:
		r.warnings = append(r.warnings, fmt.Sprintf("%s overrides %s", a.origin, earlier.origin))
	}

	if s.check == nil {
		return nil
	}
	warnings, err := s.check(a.value)
	if err != nil {
		return fmt.Errorf("%s: %w", a.origin, err)
	}
	r.warnings = append(r.warnings, warnings...)
	return nil
}

// warnOfTypography points out a character that a word processor has probably substituted. With curly quotes around a
// data directory, for example, the server would start empty in a directory named after the quote.
func (r *resolver) warnOfTypography(a assignment) {
	for item := range strings.SplitSeq(a.value, ",") {
		if s := syntax.FindSubstitute(strings.TrimLeft(item, " ")); s != 0 {
			r.warnings = append(r.warnings,
				fmt.Sprintf("%s: %v is part of the value: did you mean %s?", a.origin, s, s.Plain()))
			return
		}
	}
}

// canonicalValue returns the value of s as a text that is the same for equal values, such as lists in another order.
func canonicalValue(s *setting) string {
	if items, isList := s.value.(*list); isList {
		sorted := list(slices.Compact(slices.Sorted(slices.Values(*items))))
		return sorted.String()
	}
	return s.value.String()
}

// describeType says which values s accepts, if it does not accept every text.
func describeType(s *setting) string {
	return cmp.Or(map[string]string{
		"bool": "true or false", "duration": "a duration such as 5s", "uint32": "an integer from 0 to 4294967295",
	}[s.value.Type()], "an integer")
}
