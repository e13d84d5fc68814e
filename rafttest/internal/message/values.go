package message

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/castaway-kv/castaway/internal/markup"
)

// FormatFields formats what gob transmits of a message, much like %+v. It omits the middle of long slices.
func FormatFields(message any) string { return formatValue(reflect.ValueOf(message), true) }

func formatValue(v reflect.Value, withNames bool) string {
	var parts []string
	switch v.Kind() {
	case reflect.Invalid:
		return "nil"
	case reflect.Pointer, reflect.Interface:
		return formatValue(v.Elem(), withNames)
	case reflect.Struct:
		for field, value := range v.Fields() {
			switch {
			case !field.IsExported(), withNames && value.Kind() == reflect.Pointer && value.IsNil():
			case withNames:
				parts = append(parts, field.Name+":"+formatValue(value, true))
			default:
				parts = append(parts, formatValue(value, false))
			}
		}
		if len(parts) == 0 && !v.IsZero() {
			return "{…}" // such as a time.Time
		}
		return "{" + strings.Join(parts, " ") + "}"
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return formatBytes(v.Bytes())
		}
		for i := 0; i < v.Len(); i++ {
			if i == 1 && v.Len() > 3 {
				parts = append(parts, fmt.Sprintf("…%d more…", v.Len()-2))
				i = v.Len() - 1
			}
			parts = append(parts, formatValue(v.Index(i), withNames && i == 0))
		}
		return "[" + strings.Join(parts, " ") + "]"
	default:
		return markup.Clip(fmt.Sprint(v), 40)
	}
}

func formatBytes(data []byte) string {
	if index, _, ok := DecodeSnapshot(data); ok {
		return FormatSnapshot(index)
	}
	return fmt.Sprintf("(%d bytes)", len(data))
}

// Variable is a field of the Raft under test, such as "log.offset". The value of a log is the list of its terms.
type Variable struct {
	Name, Value string
	log         reflect.Value
}

// logPrefix begins the name of a Variable that is a log.
const logPrefix = "terms("

// IsLog reports whether the Variable with this name is a log.
func IsLog(name string) bool { return strings.HasPrefix(name, logPrefix) }

// Commands returns the commands of a log, and nothing for other variables. The log must not have changed since v was
// read.
func (v Variable) Commands() (list []string) {
	for i := 0; v.log.IsValid() && i < v.log.Len(); i++ {
		list = append(list, formatValue(newReader(v.log.Index(i)).get(commandRole, "command", "cmd", "data"), false))
	}
	return list
}

// ReadVariables returns the plain fields of the given structs, and of the structs in them, except for clocks. It calls
// none of their code, and skips maps, which a preempted goroutine may be writing.
func ReadVariables(roots ...any) []Variable {
	r := variableReader{seen: map[reflect.Value]bool{}}
	for _, root := range roots {
		r.read("", reflect.ValueOf(root), 0)
	}
	return r.list
}

type variableReader struct {
	list []Variable
	seen map[reflect.Value]bool
}

func (r *variableReader) add(name, value string) {
	r.list = append(r.list, Variable{Name: name, Value: value})
}

const maxDepth, maxElements = 4, 9

func (r *variableReader) read(name string, v reflect.Value, depth int) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer && !v.IsNil():
		if target := reflect.NewAt(v.Type().Elem(), v.UnsafePointer()); !r.seen[target] {
			r.seen[target] = true
			r.read(name, v.Elem(), depth)
		}
	case v.IsValid() && v.Type() == reflect.TypeFor[atomic.Value](): // another interface may be half written
		r.read(name, v.Field(0).Elem(), depth)
	case kind == reflect.Struct && depth < maxDepth:
		for _, f := range stateFields(v.Type()) {
			r.read(strings.Trim(name+"."+f.Name, "."), v.Field(f.Index[0]), depth+1)
		}
	case kind == reflect.Slice && isEntry(v.Type().Elem()):
		r.list = append(r.list, Variable{logPrefix + name + ")", formatTerms(v), v})
		if v.Len() > 0 {
			r.read(name+"[0].Index", Field(v.Index(0), "Index"), depth)
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		r.add(name, formatValue(v, false))
	case (kind == reflect.Slice || kind == reflect.Array) && v.Len() <= maxElements:
		r.readElements(name, v, depth)
	case isTimestamp(v):
		r.add(name, "(a time)")
	case v.CanFloat():
		r.add(name, strconv.FormatFloat(v.Float(), 'g', -1, v.Type().Bits()))
	case v.CanInt():
		r.add(name, strconv.FormatInt(v.Int(), 10))
	case v.CanUint():
		r.add(name, strconv.FormatUint(v.Uint(), 10))
	case kind == reflect.Bool:
		r.add(name, strconv.FormatBool(v.Bool()))
	case kind == reflect.String:
		r.add(name, strconv.Quote(markup.Clip(v.String(), 20)))
	}
}

// readElements reads a slice of numbers as one variable, and any other as one for each element.
func (r *variableReader) readElements(name string, v reflect.Value, depth int) {
	var numbers []int
	for i := range v.Len() {
		if x := v.Index(i); (x.CanInt() || x.CanUint()) && !isTimestamp(x) {
			numbers = append(numbers, Int(x))
		} else {
			r.read(name+"["+strconv.Itoa(i)+"]", x, depth)
		}
	}
	if numbers != nil {
		r.add(name, fmt.Sprint(numbers))
	}
}

// isTimestamp reports whether v is a Unix time, in any usual unit, of the day on which virtual time begins.
func isTimestamp(v reflect.Value) bool {
	const begin, day = 946_684_800, 24 * 60 * 60
	return v.CanInt() && slices.ContainsFunc([]int64{1, 1e3, 1e6, 1e9}, func(perSecond int64) bool {
		return begin <= v.Int()/perSecond && v.Int()/perSecond < begin+day
	})
}

var (
	// tickCounter matches the name of a number that serves as a clock.
	tickCounter = regexp.MustCompile(`(?i)elapsed|ticks?$`)
	// foreignType matches the path and name of a struct that belongs to the standard library or to the surroundings.
	foreignType = regexp.MustCompile(`^sync\.|^(bufio|bytes|container|encoding|log|math|net|os|reflect|testing)[./]|` +
		`/rafttest(/shim|/internal/locks)?\.|(labrpc|grpc|deadlock)\.|(Persister|Logger|ClientEnd|Clnt)$`)

	stateFieldCache sync.Map // reflect.Type → []reflect.StructField
)

// stateFields returns the fields of t that may hold state. Those that the source need not name have no name.
func stateFields(t reflect.Type) (list []reflect.StructField) {
	if cached, ok := stateFieldCache.Load(t); ok {
		return cached.([]reflect.StructField)
	}

	for f := range t.Fields() {
		isNested := Field(reflect.Zero(f.Type)).Kind() == reflect.Struct && f.Type.PkgPath() != "sync/atomic"
		if isState(f) {
			if (f.Anonymous && isNested) || t.PkgPath() == "sync/atomic" {
				f.Name = ""
			}
			list = append(list, f)
		}
	}
	stateFieldCache.Store(t, list)
	return list
}

// isState reports whether f is neither a clock, which would change all the time, nor a foreign struct.
func isState(f reflect.StructField) bool {
	t := f.Type
	for t.Name() == "" && slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Array}, t.Kind()) {
		t = t.Elem()
	}

	switch {
	case f.Name == "_", t.PkgPath() == "time":
		return false
	case t.Kind() == reflect.Struct && t.PkgPath() != "sync/atomic":
		return !foreignType.MatchString(t.PkgPath() + "." + t.Name())
	default:
		return t.Kind() == reflect.Bool || !tickCounter.MatchString(f.Name)
	}
}

// isEntry reports whether t looks like a log entry. An ApplyMsg has flags beside its term.
func isEntry(t reflect.Type) bool {
	r := newReader(reflect.Zero(t))
	return len(r.candidates[termRole])+len(r.candidates[entryTermRole]) == 1 &&
		!Field(r.value, "SnapshotValid").IsValid()
}

// formatTerms lists the terms of a log's entries: "[0 1×4 3×2]".
func formatTerms(log reflect.Value) string {
	fields := newReader(reflect.Zero(log.Type().Elem())).candidates
	field := slices.Concat(fields[termRole], fields[entryTermRole])[0].Index
	termAt := func(i int) int {
		term, _ := Field(log.Index(i)).FieldByIndexErr(field)
		return Int(term)
	}

	var parts []string
	for from, to := 0, 0; from < log.Len(); from = to {
		term := termAt(from)
		for to < log.Len() && termAt(to) == term {
			to++
		}
		parts = append(parts, strings.TrimSuffix(fmt.Sprint(term, "×", to-from), "×1"))
	}
	return "[" + strings.Join(parts, " ") + "]"
}
