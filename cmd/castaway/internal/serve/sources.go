package serve

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v2"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/spell"
)

const noSuchSetting = "castaway has no such setting"

// The limits of a configuration file. Real ones take a few kilobytes and have two or three levels.
const (
	maxConfigBytes = 1 << 20
	maxConfigDepth = 8
)

// assignment is a value that one source gives to a setting.
type assignment struct {
	setting *setting
	value   string
	// origin names the assignment in messages: "--name", "ETCD_NAME" or "etcd.yaml: name".
	origin string
}

// parseCommandLine returns the assignments in args. It uses package flag, as etcd does, so -name means --name. It
// returns flag.ErrHelp for -h and --help.
func parseCommandLine(table []*setting, args []string) (assignments []assignment, err error) {
	f := flag.NewFlagSet("castaway serve", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	for _, s := range table {
		define := f.Func
		if s.isValueOptional {
			define = f.BoolFunc
		}
		for _, name := range s.names() {
			define(name, "", func(value string) error {
				if strings.HasPrefix(value, "--") { // as after an unset shell variable; the next flag would be lost
					return errors.New("it looks like another flag, so the value is probably missing")
				}
				assignments = append(assignments, assignment{s, value, "--" + name})
				return nil
			})
		}
	}

	if err := f.Parse(args); err != nil {
		return nil, fmt.Errorf("%w: see castaway serve --help", err)
	}
	if f.NArg() > 0 {
		return nil, fmt.Errorf("%q is not a flag; to give a boolean flag a value, use =, as in --flag=false", f.Arg(0))
	}
	return assignments, nil
}

// parseEnvironment returns the assignments in environ, which has the format of os.Environ. As in etcd, an empty
// variable counts as unset, and an unknown one only causes a warning: Kubernetes, for one, sets ETCD_SERVICE_HOST. A
// misspelled security setting is an error, though.
func parseEnvironment(table []*setting, environ []string) (assignments []assignment, warnings []string, err error) {
	settings := map[string]*setting{}
	for _, s := range table {
		for _, name := range s.names() {
			if !s.isAction {
				settings[variableName(name)] = s
			}
		}
	}

	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, value, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, "ETCD_") || value == "" {
			continue
		}
		if s := settings[name]; s != nil {
			assignments = append(assignments, assignment{s, value, name})
			continue
		}

		// Bitnami's images always set ETCD_CONF_FILE, for their own scripts.
		if s := misspelledSecuritySetting(table, name); s != nil && name != "ETCD_CONF_FILE" {
			return nil, nil, fmt.Errorf("castaway has no setting %s: did you mean %s?", name, variableName(s.name))
		}
		warnings = append(warnings, name+" has no effect: "+noSuchSetting)
	}
	return assignments, warnings, nil
}

// misspelledSecuritySetting returns the security setting that an unknown variable resembles, or nil.
func misspelledSecuritySetting(table []*setting, variable string) *setting {
	for _, s := range table {
		// Short names get fewer edits, so that ETCD_PORT and ETCD_HOST are not taken for ETCD_CORS.
		if s.isSecurity && spell.Distance(strings.ToUpper(variable), variableName(s.name)) <= min(2, len(s.name)/4) {
			return s
		}
	}
	return nil
}

// variableName returns the environment variable for a flag, such as ETCD_DATA_DIR for data-dir.
func variableName(flagName string) string {
	return "ETCD_" + strings.ToUpper(strings.ReplaceAll(flagName, "-", "_"))
}

// parseFile returns the assignments in one of etcd's configuration files. Unlike in etcd, a repeated key is an error,
// and so is an unknown one that is neither empty nor false, because it could ask for a protection.
func parseFile(table []*setting, path string) (assignments []assignment, warnings []string, err error) {
	if path == "-" { // an ordinary name, as in etcd
		path = "./-"
	}
	source, err := cli.ReadText(path, nil, maxConfigBytes)
	if err != nil {
		return nil, nil, fmt.Errorf("--config-file: %w", err)
	}
	top, err := decodeDocument(source)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}

	p := fileParser{path: path, table: table, settings: map[string]*setting{}}
	for _, s := range table {
		for _, key := range append(s.names(), s.fileKey) {
			if key != "" && !s.isAction && s.name != "config-file" {
				p.settings[key] = s
			}
		}
	}

	err = p.parseSection("", top)
	return p.assignments, p.warnings, err
}

// decodeDocument returns the sections and settings of the only YAML document in source.
func decodeDocument(source string) (top map[string]yamlValue, err error) {
	// yamlValue decodes each subtree again at every level, so check the depth with a plain decoding first.
	var first, next any
	decoder := yaml.NewDecoder(strings.NewReader(source))
	decoder.SetStrict(true)
	if err = decoder.Decode(&first); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if depthOf(first) > maxConfigDepth {
		return nil, fmt.Errorf("the settings are nested more than %d levels deep", maxConfigDepth)
	}

	for err == nil && next == nil { // skip empty documents
		err = decoder.Decode(&next)
	}
	if !errors.Is(err, io.EOF) {
		return nil, errors.New("expected one YAML document, found more after ---")
	}

	err = yaml.UnmarshalStrict([]byte(source), &top)
	return top, err
}

// depthOf returns how deeply the sections and lists of a decoded YAML value are nested.
func depthOf(value any) (depth int) {
	switch value := value.(type) {
	case map[any]any:
		for _, nested := range value {
			depth = max(depth, 1+depthOf(nested))
		}
	case []any:
		for _, nested := range value {
			depth = max(depth, 1+depthOf(nested))
		}
	}
	return depth
}

// fileParser collects the assignments of a configuration file.
type fileParser struct {
	path  string
	table []*setting
	// settings maps each valid key, joined with those of its sections by dots, to its setting.
	settings    map[string]*setting
	assignments []assignment
	warnings    []string
}

// parseSection adds the assignments of a section, whose keys are prefixed with prefix.
func (p *fileParser) parseSection(prefix string, section map[string]yamlValue) error {
	for _, name := range slices.Sorted(maps.Keys(section)) {
		key := prefix + name
		value := section[name]
		s := p.settings[key]
		switch {
		case s == nil && !p.isSection(key):
			// False asks for a protection if it turns off what is on, such as the gateway.
			meant := misspelledSecuritySetting(p.table, variableName(key))
			if !value.isOff() || (meant != nil && meant.value.String() == "true") {
				return fmt.Errorf("%s: castaway has no setting %q: correct or remove it; "+
					"castaway serve --list-flags shows all settings", p.path, key)
			}
			p.warnings = append(p.warnings, fmt.Sprintf("%s: %s has no effect: %s", p.path, key, noSuchSetting))
		case value.typed == nil || value.typed == "": // the default, as in etcd's sample file
		case s == nil && value.section == nil:
			return fmt.Errorf("%s: %s: expected a section with settings", p.path, key)
		case s == nil:
			if err := p.parseSection(key+".", value.section); err != nil {
				return err
			}
		case value.section != nil, value.isList && s.treatment == implemented && s.value.Type() != "list":
			return fmt.Errorf("%s: %s: expected a single value", p.path, key)
		default:
			p.assignments = append(p.assignments, assignment{s, value.format(s), p.path + ": " + key})
		}
	}
	return nil
}

// isSection reports whether key is the path of a section, such as client-transport-security.
func (p *fileParser) isSection(key string) bool {
	for known := range p.settings {
		if strings.HasPrefix(known, key+".") {
			return true
		}
	}
	return false
}

// yamlValue is a scalar, a list of scalars or a section. The zero value is null.
type yamlValue struct {
	// typed is the value with the type that YAML infers.
	typed any
	// text is a scalar as it is written, or the items of a list joined by commas. It keeps a directory named 010 or a
	// member named no from becoming 8 or false.
	text    string
	isList  bool
	section map[string]yamlValue
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (v *yamlValue) UnmarshalYAML(unmarshal func(any) error) error {
	if err := unmarshal(&v.typed); err != nil {
		return err
	}

	switch v.typed.(type) {
	case map[any]any:
		return unmarshal(&v.section)
	case []any:
		var items []string
		err := unmarshal(&items)
		v.text = strings.Join(items, ",")
		v.isList = true
		if len(items) == 1 && v.text == "" {
			v.text = " " // a blank item must not pass for an empty list
		}
		return err
	}
	return unmarshal(&v.text)
}

// UnmarshalText implements encoding.TextUnmarshaler. The library bypasses UnmarshalYAML for "null" and "~" even when
// they are quoted, and calls this method instead.
func (v *yamlValue) UnmarshalText(text []byte) error {
	v.text = string(text)
	v.typed = v.text
	return nil
}

// isOff reports whether v is empty or false, or a section of such values.
func (v yamlValue) isOff() bool {
	for _, nested := range v.section {
		if !nested.isOff() {
			return false
		}
	}
	return v.text == "" || v.typed == false
}

// format returns v as the command line would give it to s.
func (v yamlValue) format(s *setting) string {
	if s.value.Type() == "string" || s.value.Type() == "list" {
		return v.text
	}

	text := v.text
	switch typed := v.typed.(type) {
	case bool:
		return fmt.Sprint(typed) // YAML also has yes, no, on and off
	case float64: // such as 8e+09, which some generators of YAML write for large integers
		text = fmt.Sprintf("%.0f", typed)
		if typed != float64(int64(typed)) {
			return v.text
		}
	case string:
		return text
	}

	if s.value.Type() == "duration" {
		return text + "ns" // the unit of a number in etcd's file
	}
	return text
}
