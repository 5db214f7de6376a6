package derived

import (
	"context"

	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
)

// Records loads each table's [Record] of formula results from a state on demand. It retains the first error,
// after which it reports no cell as the result of a formula.
type Records struct {
	ctx  context.Context
	tree state.Tree
	byID map[string]*Record
	err  error
}

// NewRecords returns a reader of the [Record] values in a state, which say which cells hold the results of
// formulas.
func NewRecords(ctx context.Context, tree state.Tree) *Records {
	return &Records{ctx: ctx, tree: tree, byID: map[string]*Record{}}
}

// Err returns the first error in reading the state.
func (all *Records) Err() error { return all.err }

func (all *Records) of(tableID string) *Record {
	if all.byID[tableID] == nil {
		all.byID[tableID] = NewRecord(tableID)
		if all.err == nil {
			all.err = all.byID[tableID].Load(all.ctx, all.tree)
		}
	}
	return all.byID[tableID]
}

// IsResult reports whether a formula has calculated a value for a cell. row is the state key of its row.
func (all *Records) IsResult(row []byte, field string, enc []byte) bool {
	kind, tableID, tuple, err := key.Split(row)
	if err != nil || kind != key.KindRow {
		return false
	}
	record := all.of(tableID)
	return len(record.formulas[field]) > 0 &&
		record.IsResult(Row{Tuple: tuple, Values: map[string][]byte{field: enc}}, field) && all.err == nil
}

// Observe adds the formula records that ops write, that is, their rows of the table [Table], as if these rows
// were already in the state.
func (all *Records) Observe(ops []table.Op) {
	for i := range ops {
		comps, err := key.Decode(ops[i].Tuple)
		if err == nil && ops[i].Table == Table && ops[i].Code == table.Put && len(comps) > 0 {
			all.of(comps[0].String()).addFields(ops[i].Tuple, ops[i].ValueOf(formulaField), ops[i].ValueOf(factsField))
		}
	}
}

// WritesOnlyResults reports whether a transaction only writes formula results to the cells of one existing
// row.
func (all *Records) WritesOnlyResults(ops []table.Op) bool {
	if len(ops) != 1 || ops[0].Code != table.Put || !ops[0].SawRow {
		return false
	}
	for _, f := range ops[0].Fields {
		if !all.IsResult(ops[0].Key, f.Name, f.Value) {
			return false
		}
	}
	return len(ops[0].Fields) > 0
}
