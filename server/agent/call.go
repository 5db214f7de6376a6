package agent

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"aergo/contract/lang"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/table/value"
)

// maxCallBytes limits the size of an encoded call, so that a batch of calls is never too large.
const maxCallBytes = 256 << 10

// call is a contract call that a job makes, written CONTRACT.FUNCTION(ARGUMENT, ...).
type call struct {
	contract, function string
	args               []func(values) (any, error)
}

func (c *call) String() string { return c.contract + "." + c.function }

// parseCall parses the call in a setting. It returns nil if the setting is empty.
func (j *jobSettings) parseCall(setting, text string) (*call, error) {
	if text == "" {
		return nil, nil
	}
	bad := fmt.Errorf(`%s must have the format "CONTRACT.FUNCTION({name}, 'text', 12, NULL)"`, setting)
	name, rest, _ := strings.Cut(strings.TrimSpace(text), "(")
	rest, isClosed := strings.CutSuffix(rest, ")")

	c := new(call)
	c.contract, c.function, _ = strings.CutLast(name, ".") // a contract's name may contain dots
	if !isClosed || c.contract == "" || c.function == "" {
		return nil, bad
	}

	argument := regexp.MustCompile(`^\s*(?:'((?:[^']|'')*)'|(\{[^{}]+\})|(-?\d+(?:\.\d+)?|(?i:true|false|null)))\s*(?:,|$)`)
	for strings.TrimSpace(rest) != "" {
		found := argument.FindStringSubmatch(rest)
		if found == nil {
			return nil, bad
		}
		rest = rest[len(found[0]):]

		if constant, ok := decodeJSON([]byte(strings.ToLower(found[3]))); ok {
			c.args = append(c.args, func(values) (any, error) { return constant, nil })
			continue
		}
		p, err := j.parseSetting(setting, strings.ReplaceAll(found[1], "''", "'")+found[2]+found[3], nil)
		switch {
		case err != nil:
			return nil, err
		case found[2] != "" && p[0].name == "":
			return nil, bad
		case found[2] != "":
			c.args = append(c.args, p.value)
		default:
			c.args = append(c.args, func(v values) (any, error) { return p.fill(v, nil) })
		}
	}
	return c, nil
}

// resolve returns the function that c calls, and checks the number of arguments.
func (c *call) resolve(iface *lang.Interface) (*lang.Function, error) {
	f := iface.Function(c.function)
	if f == nil || f.Private {
		return nil, hint.With(fmt.Errorf("contract %s has no function %s", c.contract, c.function),
			"correct the call in the agent's file; aergo contract show NAME lists the functions")
	}
	if len(f.Parameters) == len(c.args) {
		return f, nil
	}

	names := lists.Map(f.Parameters, func(p lang.Column) string { return p.Name })
	return nil, hint.With(fmt.Errorf("wrong number of arguments; the function is %s(%s)", c, strings.Join(names, ", ")),
		"correct the call in the agent's file; aergo contract show NAME lists the functions")
}

// encodeLine returns the call as a JSON line for SubmitLines. Any error is a *failure, which retrying cannot
// fix.
func (c *call) encodeLine(f *lang.Function, v values) (string, error) {
	args := make([]json.RawMessage, len(c.args))
	for i, arg := range c.args {
		given, err := arg(v)
		if err != nil {
			return "", err
		}

		param := f.Parameters[i]
		enc, err := argumentOf(param.Type, given)
		if err != nil {
			return "", failf("%s of %s is no %s", param.Name, c, param.Type)
		}
		args[i] = value.AppendJSON(nil, enc)
	}

	line := jsonOf(map[string]any{"call": c.String(), "args": args})
	if len(line) > maxCallBytes {
		return "", failf("the answer has more than %d bytes", maxCallBytes)
	}
	return line, nil
}

// argumentOf encodes v as an argument for a parameter of the named type.
func argumentOf(typeName string, v any) ([]byte, error) {
	typ, err := value.ParseType(typeName)
	if err != nil {
		return nil, err
	}

	switch given := v.(type) {
	case nil:
		return value.AppendNull(nil), nil
	case json.Number:
		if f, err := given.Float64(); err == nil && strings.ContainsAny(string(given), "eE") {
			v = json.Number(strconv.FormatFloat(f, 'f', -1, 64))
		}
	case string:
		if typ == value.TypeAny { // keep a string as text, even if it looks like a number
			typ = value.TypeText
		}
	}

	if _, isList := v.([]any); typ == value.TypeList && !isList {
		v = []any{v}
	}
	return value.ParsePlain(nil, typ, []byte(textOf(v)))
}
