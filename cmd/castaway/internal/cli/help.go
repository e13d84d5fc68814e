package cli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// FlagGroups returns the annotations of a command whose help lists its flags in groups. Each paragraph of groups is a
// title, a colon, and the names of flags. Put the common flags first, and name every flag.
func FlagGroups(groups string) map[string]string { return map[string]string{"flags": groups} }

func init() { cobra.AddTemplateFunc("flagHelp", flagHelp) }

// flagHelp describes the flags of cmd, at the same width as the prose in its help.
func flagHelp(cmd *cobra.Command) (text string) {
	for group := range strings.SplitSeq(cmp.Or(cmd.Annotations["flags"], "Flags:"), "\n\n") {
		var set pflag.FlagSet
		add := func(flag *pflag.Flag) {
			shown := *flag
			if flag.NoOptDefVal != "" {
				// Hide the method IsBoolFlag, which makes pflag print "[=true|false]" after a switch.
				shown.Value = struct{ pflag.Value }{flag.Value}
			}
			set.AddFlag(&shown)
		}

		title, names, _ := strings.Cut(group, ":")
		if names == "" {
			cmd.LocalFlags().VisitAll(add)
		}
		for name := range strings.FieldsSeq(names) {
			add(cmd.Flag(name))
		}
		text += "\n" + title + ":\n" + set.FlagUsagesWrapped(80)
	}
	return strings.TrimSpace(text)
}
