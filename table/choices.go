package table

import (
	"slices"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// ChoiceStage gives the order in which several choices are applied, where a choice is a user's resolution of
// one conflict. Each choice is a transaction that has to satisfy the table's rules, so rules are removed
// first and added last, and rows change in between.
type ChoiceStage int

// The kinds of conflict resolution, in the order in which they are applied; see [ChoiceStage].
const (
	RemovesRule ChoiceStage = iota
	ChangesSchema
	ChangesRow
	RevivesDropped // restoring a table or column puts its rules in force again
	AddsRule
)

// StageOfChoice returns the [ChoiceStage], the position in the order of application, of a conflict resolution
// that sets a field of a schema row to v. A nil v removes the field.
func StageOfChoice(field string, v []byte) ChoiceStage {
	_, isRule := RuleID(field)
	isDropped, _ := value.AsBool(v)
	switch {
	case isRule && v == nil:
		return RemovesRule
	case isRule:
		return AddsRule
	case IsDropField(field) && !isDropped:
		return RevivesDropped
	}
	return ChangesSchema
}

// ReferencedTable and DefaultValue decode the rules that merges depend on. Package contract/rule defines the
// encoding, but lies in a higher layer.

// ruleArguments decodes a field of a schema row as the rule [kind, columns, last], and returns its two
// arguments. It returns nil if the field is not a three-element rule of the given kind.
func ruleArguments(kind, field string, enc []byte) (columns, last []byte) {
	if _, isRule := RuleID(field); !isRule {
		return nil, nil
	}
	elements := slices.Collect(value.Elements(enc))
	if len(elements) != 3 || !value.Same(elements[0], value.AppendText(nil, kind)) {
		return nil, nil
	}
	return elements[1], elements[2]
}

// ReferenceCountKey returns the key of the entry that counts the references to the row with the given state
// key. The entry exists only while there are any.
func ReferenceCountKey(row []byte) []byte {
	id := object.Sum(row)
	return append([]byte(string(byte(key.KindSystem))+"refs"), id[:]...)
}

// ReferencedTable returns the target table of the "references" rule in a field of a schema row, or "" if the
// field holds no such rule.
func ReferencedTable(field string, enc []byte) string {
	_, last := ruleArguments("references", field, enc)
	name, _ := value.AsText(last)
	return string(name)
}

// DefaultValue decodes a field of a schema row that holds a rule of the kind "default". It returns the ID of
// the rule's column together with the default value, and false if the field holds no such rule.
func DefaultValue(field string, enc []byte) (value.Field, bool) {
	columns, last := ruleArguments("default", field, enc)
	for e := range value.Elements(columns) {
		id, ok := value.AsText(e)
		return value.Field{Name: string(id), Enc: last}, ok
	}
	return value.Field{}, false
}
