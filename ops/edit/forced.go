package edit

import (
	"slices"

	"aergo/contract/lang"
	"aergo/contract/rule"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// DeclareForcedRows returns the operations of a transaction with a replace in place of each forced put that
// no block could execute. It leaves errors to their execution.
//
// A forced put declares the entries of unique keys and references only if it names one of their columns. But
// if it creates its row, it also writes the entries of the rules on the row's key. Editions fix what a put
// declares. A replace declares all entries, and has the same result where the row is missing.
func DeclareForcedRows(view execution.Reader, specs []table.Spec) []table.Spec {
	isForcedPut := func(s table.Spec) bool { return s.Code == table.Put && s.Flags&table.Force != 0 }
	if !slices.ContainsFunc(specs, isForcedPut) {
		return specs
	}

	specs, written := slices.Clone(specs), map[string]bool{}
	for i, s := range specs {
		k, err := rowkey.Row(s.Table, s.Key...)
		if err != nil || written[string(k)] {
			continue
		}
		written[string(k)] = true
		if exists, err := view.Exists(k); err == nil && !exists && isForcedPut(s) && hasEntriesOnKey(view, s.Table) {
			specs[i].Code, specs[i].Unset = table.Replace, nil
			specs[i].Fields = slices.DeleteFunc(slices.Clone(s.Fields), func(f value.Field) bool { return value.Absent(f.Enc) })
		}
	}
	return specs
}

// hasEntriesOnKey reports whether a table has a unique key or a reference on key columns alone.
func hasEntriesOnKey(view execution.Reader, tableID string) bool {
	k, _ := rowkey.Schema(tableID) // the ID is from a key
	row, _, err := view.Row(k)
	if err != nil {
		return false
	}
	schema, _ := table.ParseSchema(row)
	set := rule.Of(tableID, schema)
	isOutsideKey := func(id string) bool { return set.IndexOfID(id) < 0 || !set.InKey(set.IndexOfID(id)) }
	return set != nil && slices.ContainsFunc(set.Rules, func(r *rule.Rule) bool {
		return (r.Kind == lang.RuleUnique || r.Kind == lang.RuleReferences) && !slices.ContainsFunc(r.Columns, isOutsideKey)
	})
}
