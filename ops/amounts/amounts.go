// Package amounts says in which columns two equal changes of a number are a question; see package equal.
package amounts

import (
	"slices"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/table"
	"aergo/table/equal"
	"aergo/table/reserved"
)

// Is reports whether two equal changes of a column may have to add up. schema may be nil.
func Is(tableID string, schema *table.Schema, field string) bool {
	if reserved.IsTable(tableID) || equal.AnswerOf(schema, field) == equal.Once || schema.Note(table.ConflictRuleNote(field)) != "" {
		return false
	}
	rules := rule.Of(tableID, schema)
	return rules == nil || !slices.ContainsFunc(rules.Rules, func(r *rule.Rule) bool {
		return r.Kind == lang.RuleReferences && slices.Contains(r.Columns, field)
	})
}
