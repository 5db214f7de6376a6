package cases

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/templates"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/value"
)

// applyGiven executes a "given" directive, which adds a row, makes a call, sets the time, or adds a member or
// a contract.
func (w *testLedger) applyGiven(text string) error {
	words := strings.Fields(text)
	first, rest, _ := strings.Cut(text, " ")
	rest = strings.TrimSpace(rest)

	var err error
	switch {
	case strings.HasPrefix(rest, "{") && !strings.Contains(first, "("):
		err = w.givenRow(first, rest)
	case first == "time" && len(words) == 2:
		w.block.TimeMillis, err = parseTime(rest)
	case first == "member" && len(words) > 1:
		err = w.givenMember(words[1], strings.TrimSpace(strings.TrimPrefix(rest, words[1])))
	case first == "contract" && len(words) == 4 && words[2] == "from":
		err = w.givenContract(words[1], words[3])
	case strings.Contains(text, "("):
		err = w.givenCall(text)
	default:
		err = errors.New("expected TABLE {...}, FUNCTION(...), time DATE, member NAME {...}, or contract NAME from TEMPLATE")
	}
	if err != nil {
		return fmt.Errorf("given: %w", err)
	}
	return nil
}

// parseFields parses a JSON object into column names and values.
func parseFields(text string) (columns []string, values []lang.Value, err error) {
	fields, err := value.ParseJSONObject([]byte(text))
	if err != nil {
		return nil, nil, fmt.Errorf("expected TABLE {...}: %w", err)
	}
	for _, f := range fields {
		v, err := lang.OfAny(f.Enc)
		if err != nil {
			return nil, nil, err
		}
		columns, values = append(columns, f.Name), append(values, v)
	}
	return columns, values, nil
}

func (w *testLedger) givenRow(name, text string) error {
	columns, values, err := parseFields(text)
	if err != nil {
		return err
	}
	effects, err := w.runtime.Seed(w, name, columns, values)
	if err != nil {
		return err
	}
	return w.apply(effects)
}

func (w *testLedger) givenCall(text string) error {
	t, err := w.tryCall(text)
	if err == nil && !t.Holds {
		err = fmt.Errorf("%s %s", t.Case, t.Got)
	}
	return err
}

func (w *testLedger) givenMember(name, text string) error {
	spec := struct {
		Roles    []string
		May, Key string
	}{May: "write"}
	if text != "" {
		d := json.NewDecoder(strings.NewReader(text))
		d.DisallowUnknownFields()
		if err := d.Decode(&spec); err != nil || d.More() {
			return errors.New(`expected member NAME {"roles":[...],"may":"write","key":"HEX"}, with any of these fields`)
		}
	}
	if !slices.Contains([]string{"none", "read", "propose", "write", "admin"}, spec.May) {
		return fmt.Errorf("the permission of a member must be none, read, propose, write or admin, not %q", spec.May)
	}

	m := execution.Member{Roles: slices.Compact(slices.Sorted(slices.Values(spec.Roles))), Permission: spec.May}
	key, err := hex.DecodeString(spec.Key)
	if err != nil || len(key) != 0 && len(key) != len(m.Key) {
		return fmt.Errorf("a key must have %d hexadecimal digits", 2*len(m.Key))
	}
	copy(m.Key[:], key)
	w.members[name] = m
	return nil
}

func (w *testLedger) givenContract(name, template string) error {
	text, ok := templates.Source(template, name)
	if !ok {
		return fmt.Errorf("unknown template %s; the templates are %s", template, strings.Join(templates.Names(), ", "))
	}
	if name == w.tested {
		return fmt.Errorf("the name %s is already used by the contract under test", name)
	}
	language, _ := w.runtime.Languages().ForSource(text)
	if err := w.emptyTables(name); err != nil {
		return err
	}
	return w.install(Source{Name: name, Text: text, Language: language.Number})
}

// emptyTables deletes the rows in the tables of the named contract, if it exists. It is needed when a
// template replaces a contract of the repository: the replaced contract may have run its upgrade functions,
// and their rows would make the template's upgrade functions fail.
func (w *testLedger) emptyTables(contract string) error {
	c, err := w.runtime.Find(w, contract)
	if err != nil || c == nil {
		return err
	}
	for _, t := range c.Tables {
		prefix := string(key.TablePrefix(t.Name))
		maps.DeleteFunc(w.rows, func(k string, _ []byte) bool { return strings.HasPrefix(k, prefix) })
	}
	return nil
}
