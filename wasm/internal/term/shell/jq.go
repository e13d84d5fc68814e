package shell

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
)

// jqStep matches one step of a path: .name, ."name", [0], [], a dot alone, a pipe, or @base64d.
var jqStep = regexp.MustCompile(`^(?:\.[A-Za-z_]\w*|\."[^"\\]*"|\[\d{0,9}\]|\.|\s*\|\s*|@base64d)`)

// maxJSONDepth bounds the nesting of jq's input, because indentation grows with it.
const maxJSONDepth = 32

// jq supports paths, which is how tutorials pick a field of etcdctl's JSON. Numbers keep all their digits.
func jq(ctx context.Context, p *Process) int {
	options, operands, ok := p.options("rc")
	var steps []string
	rest := strings.TrimSpace(strings.Join(operands, " "))
	for step := jqStep.FindString(rest); step != "" && len(steps) < maxDepth; step = jqStep.FindString(rest) {
		steps = append(steps, step)
		rest = rest[len(step):]
	}
	if !ok || len(operands) > 1 || rest != "" || p.Interactive() {
		return p.usage("jq [-rc] PATH, such as '.kvs[0].value | @base64d'" + piped)
	}

	show := func(value json.RawMessage) error {
		var out bytes.Buffer
		var text string
		switch {
		case options['r'] != "" && value[0] == '"' && json.Unmarshal(value, &text) == nil:
			out.WriteString(text)
		case options['c'] != "":
			_ = json.Compact(&out, value) // the decoder has checked it
		case jsonDepth(value) > maxJSONDepth:
			return errors.New("the input is nested too deeply")
		default:
			_ = json.Indent(&out, value, "", "  ")
		}
		p.Printf("%s\n", &out)
		return nil
	}

	for decoder := json.NewDecoder(p.stdin); ctx.Err() == nil; {
		var value json.RawMessage
		err := decoder.Decode(&value)
		if errors.Is(err, io.EOF) {
			break
		} else if err == nil {
			err = p.followPath(value, steps, show)
		}
		if err != nil {
			p.Errorf("jq: error: %v\n", err)
			// This is jq's exit status after an error.
			return 5
		}
	}
	return 0
}

func jsonDepth(value []byte) (deepest int) {
	depth := 0
	quoted := false
	for i := 0; i < len(value); i++ {
		switch c := value[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case !quoted && (c == '[' || c == '{'):
			depth++
		case !quoted && (c == ']' || c == '}'):
			depth--
		}
		deepest = max(deepest, depth)
	}
	return deepest
}

// followPath calls show with each value that steps select in value.
func (p *Process) followPath(value json.RawMessage, steps []string, show func(json.RawMessage) error) error {
	// nil is a missing field or element.
	if value == nil {
		value = json.RawMessage("null")
	}
	if !p.task.spendBytes(len(value) + lineCost) {
		return errOverBudget
	}
	if len(steps) == 0 {
		return show(value)
	}

	selected, err := applyStep(value, strings.TrimSpace(steps[0]))
	if err != nil {
		return fmt.Errorf("%s does not apply to %.40s", steps[0], value)
	}
	for _, v := range selected {
		if err := p.followPath(v, steps[1:], show); err != nil {
			return err
		}
	}
	return nil
}

// applyStep returns the values that one step selects. nil stands for null.
func applyStep(value json.RawMessage, step string) (selected []json.RawMessage, err error) {
	switch {
	case step == "." || step == "|":
	case step == "@base64d":
		var text string
		var data []byte
		if err = json.Unmarshal(value, &text); err == nil {
			data, err = base64.StdEncoding.DecodeString(text)
		}
		if err == nil {
			value, err = json.Marshal(string(data))
		}
	case step[0] == '.':
		var fields map[string]json.RawMessage
		err = json.Unmarshal(value, &fields)
		value = fields[strings.Trim(step[1:], `"`)]
	// What remains is [] or [N].
	default:
		err = json.Unmarshal(value, &selected)
		if step == "[]" {
			return selected, err
		}
		i, _ := strconv.Atoi(strings.Trim(step, "[]"))
		value = nil
		if i < len(selected) {
			value = selected[i]
		}
	}
	return []json.RawMessage{value}, err
}
