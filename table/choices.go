package table

import (
	"slices"

	"aergo/table/value"
)

// ChoiceStage is the place of a choice among those of one decision. Each choice is a transaction that has to
// satisfy the rules, so rules go first and come back last, and rows change in between.
type ChoiceStage int

// The stages, in order.
const (
	RemovesRule ChoiceStage = iota
	ChangesSchema
	ChangesRow
	RevivesDropped // which puts rules in force again
	AddsRule
)

// StageOfChoice returns the stage of setting a field of a schema row to v, which is nil to remove the field.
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

// The two functions below read the rules that merges depend on. Package contract/rule defines the encoding,
// but lies in a higher layer.

// ruleArguments returns the columns and the last element of a field of a schema row, if it is a rule of the
// given kind with three elements.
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

// ReferencedTable returns the table that a field of a schema row refers to, or "" if it is no such rule.
func ReferencedTable(field string, enc []byte) string {
	_, last := ruleArguments("references", field, enc)
	name, _ := value.AsText(last)
	return string(name)
}

// DefaultValue returns the column ID and the value of a default, and reports whether a field of a schema row
// is such a rule.
func DefaultValue(field string, enc []byte) (value.Field, bool) {
	columns, last := ruleArguments("default", field, enc)
	for e := range value.Elements(columns) {
		id, ok := value.AsText(e)
		return value.Field{Name: string(id), Enc: last}, ok
	}
	return value.Field{}, false
}
