package resolver

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/table"
	"aergo/table/value"
)

// builtin is a rule whose body is a single word, and which runs without SQLite.
type builtin string

// The built-in rules.
const (
	builtinOurs   builtin = "ours"   // keep ours
	builtinTheirs builtin = "theirs" // take theirs
	builtinNewest builtin = "newest" // the value written later; ours on a tie
	builtinSum    builtin = "sum"    // numbers: base plus the change of each side
	builtinUnion  builtin = "union"  // lists: keep each side's additions and removals
	builtinMin    builtin = "min"    // the smaller number, or the text that sorts first
	builtinMax    builtin = "max"    // the greater number, or the text that sorts last
)

// Builtins returns the names of the built-in rules. Each can be the whole body of a rule, or a complete
// resolver for all fields.
func Builtins() []string {
	return []string{
		string(builtinOurs), string(builtinTheirs), string(builtinNewest), string(builtinSum),
		string(builtinUnion), string(builtinMin), string(builtinMax),
	}
}

// BuiltinSource returns the source of the resolver that applies the named built-in rule to all fields, or
// false if there is no such rule.
func BuiltinSource(name string) ([]byte, bool) {
	if !slices.Contains(Builtins(), name) {
		return nil, false
	}
	return fmt.Appendf(nil, "on *: %s;\n", name), true
}

// builtinOf returns the built-in rule that body names, or "".
func builtinOf(source []byte, body []token) builtin {
	if len(body) != 1 || body[0].kind != tokenWord {
		return ""
	}
	for _, name := range Builtins() {
		if body[0].is(source, name) {
			return builtin(name)
		}
	}
	return ""
}

// builtinSteps is the cost of a built-in rule.
const builtinSteps = 10

// resolve returns the merged value of the conflicting cell c, or an error if the built-in rule b does not
// apply to the cell's values.
func (b builtin) resolve(c *Case) ([]byte, error) {
	base, _ := table.Lookup(c.Base, c.Field)
	ours, _ := table.Lookup(c.Ours, c.Field)
	theirs, _ := table.Lookup(c.Theirs, c.Field)
	switch b {
	case builtinOurs:
		return orAbsent(ours), nil
	case builtinTheirs:
		return orAbsent(theirs), nil
	case builtinNewest:
		if c.TimeMillis > c.OursMillis {
			return orAbsent(theirs), nil
		}
		return orAbsent(ours), nil
	case builtinSum:
		return sum(base, ours, theirs)
	case builtinUnion:
		return union(base, ours, theirs)
	}
	return minOrMax(b, ours, theirs)
}

func orAbsent(enc []byte) []byte {
	if len(enc) == 0 {
		return value.AppendAbsent(nil)
	}
	return enc
}

func formatValue(enc []byte) string {
	if value.Absent(enc) {
		return "nothing"
	}
	return string(value.AppendJSON(nil, enc))
}

// sum returns ours + theirs - base. An absent value counts as 0.
func sum(base, ours, theirs []byte) ([]byte, error) {
	total := value.AppendUint(nil, 0)
	for i, enc := range [][]byte{ours, theirs, base} {
		if value.Absent(enc) {
			continue
		}
		if !value.IsNumber(enc) {
			return nil, fmt.Errorf("sum needs numbers, but got %s", formatValue(enc))
		}
		if i == 2 {
			negated, err := value.AppendNegated(nil, enc)
			if err != nil {
				return nil, err
			}
			enc = negated
		}
		var err error
		if total, err = value.Add(total, enc); err != nil {
			return nil, err
		}
	}
	return total, nil
}

// union merges two lists as sets, keeping the additions and removals of both sides. An absent value counts as
// an empty list.
func union(base, ours, theirs []byte) ([]byte, error) {
	for _, enc := range [][]byte{base, ours, theirs} {
		if !value.Absent(enc) && value.KindOf(enc) != value.KindList {
			return nil, fmt.Errorf("union needs lists, but got %s", formatValue(enc))
		}
	}
	kept := func(element []byte) bool {
		return !contains(base, element) || contains(ours, element) && contains(theirs, element)
	}
	var elements [][]byte
	for _, side := range [][]byte{ours, theirs} {
		if value.Absent(side) {
			continue
		}
		for e := range value.Elements(side) {
			if kept(e) {
				elements = append(elements, e)
			}
		}
	}
	slices.SortFunc(elements, bytes.Compare)
	return value.AppendList(nil, slices.CompactFunc(elements, bytes.Equal)...), nil
}

func contains(list, element []byte) bool {
	return !value.Absent(list) && value.Contains(list, element)
}

// minOrMax returns the smaller or the greater value, as b says. If one side is absent, it returns the other.
func minOrMax(b builtin, ours, theirs []byte) ([]byte, error) {
	switch {
	case value.Absent(ours):
		return orAbsent(theirs), nil
	case value.Absent(theirs):
		return ours, nil
	}
	order, err := compareValues(ours, theirs)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", b, err)
	}
	if (order < 0) == (b == builtinMax) && order != 0 {
		return theirs, nil
	}
	return ours, nil
}

func compareValues(a, b []byte) (int, error) {
	if value.IsNumber(a) && value.IsNumber(b) {
		negated, err := value.AppendNegated(nil, b)
		if err != nil {
			return 0, err
		}
		difference, err := value.Add(a, negated)
		if err != nil {
			return 0, err
		}
		n, _ := value.AsNumber(difference)
		return n.Coefficient.Sign(), nil
	}
	x, isText := value.AsText(a)
	y, alike := value.AsText(b)
	if !isText || !alike {
		return 0, fmt.Errorf("it needs two numbers or two texts, but got %s and %s", formatValue(a), formatValue(b))
	}
	return bytes.Compare(x, y), nil
}
