//go:build unix

package compat

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/features"
)

// output runs a program that exits by itself, and returns all that it prints.
func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, _ := exec.CommandContext(beforeTimeout(t), program, args...).CombinedOutput() // the callers check the text
	return string(out)
}

// submatches returns the first group of each match of pattern in text.
func submatches(pattern, text string) (groups []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	return groups
}

// etcdSource returns the text of a file of etcd's module "server".
func etcdSource(t *testing.T, name string) string {
	t.Helper()
	dir := strings.TrimSpace(output(t, "go", "list", "-m", "-f", "{{.Dir}}", "go.etcd.io/etcd/server/v3"))
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func etcdFlagSet() *flag.FlagSet {
	f := flag.NewFlagSet("etcd", flag.ContinueOnError)
	embed.NewConfig().AddFlags(f)
	return f
}

// castaway's table has every flag that etcd's help lists or that etcd parses, and invents none by accident.
func TestFlagTable(t *testing.T) {
	help := submatches(`(?m)^  (?:etcd )?--([\w-]+)`, output(t, buildEtcd(t), "--help"))
	// etcd's main package adds more flags to those of embed.Config, but does not export them.
	_, obsolete, _ := strings.Cut(etcdSource(t, "etcdmain/config.go"), "ignored = []string{")
	obsolete, _, _ = strings.Cut(obsolete, "}")
	hidden := submatches(`"([\w.-]+)",`, obsolete)
	if len(help) < 100 || len(hidden) == 0 {
		t.Fatalf("found %d flags in etcd's help, and %d hidden ones", len(help), len(hidden))
	}

	want := slices.Concat(help, hidden)
	etcdFlagSet().VisitAll(func(f *flag.Flag) { want = append(want, f.Name) })
	want = append(want,
		// castaway's own
		"list-flags", "memory", "record", "max-connections",
		// from earlier versions of etcd, which deployed configurations still use
		"debug", "log-output", "log-package-levels", "peer-ca-file", "peer-transport-security.peer-client-cert-auth",
		"enable-v2", "ca-file", "proxy", "proxy-dial-timeout",
		"proxy-failure-wait", "proxy-read-timeout", "proxy-refresh-interval", "proxy-write-timeout",
		// only in etcd's configuration file
		"client-transport-security.allowed-cn", "client-transport-security.skip-client-san-verification")

	table := output(t, buildCastaway(t), "serve", "--list-flags")
	got := submatches(`(?m)^--(\S+) +(?:implemented|ignored|refused) +\S`, table)
	for _, name := range want {
		if !slices.Contains(got, name) {
			t.Errorf("the table lacks --%s", name)
		}
	}

	for i, name := range got {
		isKnown := slices.Contains(want, name) || strings.HasPrefix(name, "experimental-") // etcd 3.7 has removed those
		if !isKnown || slices.Contains(got[:i], name) {
			t.Errorf("--%s is not a flag of etcd, or is twice in the table", name)
		}
	}
}

// castaway starts with every flag at etcd's default, and parses the same flags without a value.
func TestFlagDefaults(t *testing.T) {
	var defaults, toggles []string
	etcdFlagSet().VisitAll(func(f *flag.Flag) {
		if f.Name != "feature-gates" { // it prints its default in another syntax
			defaults = append(defaults, fmt.Sprintf("--%s=%s", f.Name, f.DefValue))
		}
		if value, ok := f.Value.(interface{ IsBoolFlag() bool }); ok && value.IsBoolFlag() {
			toggles = append(toggles, "-"+f.Name, "-name", "x")
		}
	})

	var gates []string
	for name, gate := range features.DefaultEtcdServerFeatureGates {
		gates = append(gates, fmt.Sprintf("%s=%t", name, gate.Default))
	}

	startCastaway(t, append(defaults, "--feature-gates", strings.Join(gates, ","))...)
	if out := output(t, buildCastaway(t), slices.Concat([]string{"serve"}, toggles, []string{"--version"})...); !strings.HasPrefix(out, "etcd Version") {
		t.Errorf("with %q: %s", toggles, out)
	}
}

// castaway knows every key of etcd's configuration file.
func TestConfigFileKeys(t *testing.T) {
	source := etcdSource(t, "embed/config.go")
	const tag = `json:"(\w[\w-]*)`
	top, security, _ := strings.Cut(source, "type securityConfig struct")
	sections := map[string][]string{
		"client-transport-security": submatches(tag, security), "peer-transport-security": submatches(tag, security),
	}
	for field := range reflect.TypeOf(embed.Config{}.SocketOpts).Fields() {
		sections["socket-options"] = append(sections["socket-options"], field.Tag.Get("json"))
	}

	keys := map[string]bool{}
	for _, key := range submatches(tag, top) {
		keys[key] = true
	}

	delete(keys, "grpc-additional-server-options") // Go values, which no file can express
	if len(keys) < 70 || len(sections["peer-transport-security"]) < 10 {
		t.Fatalf("found only the keys %v and %v", keys, sections)
	}

	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		fmt.Fprintf(&text, "%s:\n", key)
		for _, nested := range sections[key] {
			fmt.Fprintf(&text, "  %s:\n", nested)
		}
	}

	file := filepath.Join(t.TempDir(), "etcd.yaml")
	if err := os.WriteFile(file, []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	startCastaway(t, "--config-file", file)
}
