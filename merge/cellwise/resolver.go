package cellwise

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/internal/hint"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/derived"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
)

// resolver combines the values of a field that both sides have changed. A column definition is merged by its
// parts, and a field of a row by the target's merge logic, unless one value is the result of a formula.
type resolver struct {
	*planner
	answers  map[[2]string]logicAnswer // latest answer, by row and field
	resolved map[string][]string       // fields with answers, by row
	times    map[string]map[string]uint64
	results  map[*blockView]*derived.Records
}

// logicAnswer is the decision of merge logic on the value that tx wrote.
type logicAnswer struct {
	tx cellmerge.Tx
	execution.Resolution
}

// join implements cellmerge.Merge.Join.
func (r *resolver) join(c cellmerge.Conflict) ([]byte, bool) {
	kind, name, tuple, err := key.Split([]byte(c.Row))
	if r.fail(err) {
		return nil, false
	}
	if kind == key.KindSchema {
		return table.MergeSchemaField(c.Field, c.Base, c.Ours, c.Theirs)
	}
	if v, ok := r.joinResults(c); ok {
		return v, true
	}
	if r.Resolving == nil || c.Writer == nil || r.isExactOrForced(c.Writer.Tx) {
		return nil, false
	}

	batch, changed := r.batch(c.Writer.Batch), r.lastChanges()[c.Row]
	schema := r.schemaRow(r.ours, name)
	resolution, err := r.Resolving.Logic.Resolve(&execution.Conflict{
		Table: name, Tuple: tuple, Field: c.Field, Base: c.Base, Ours: c.Ours, Theirs: c.Theirs, Schema: schema,
		Author: r.Resolving.Author(&batch), TimeMillis: batch.TimeMillis, OursMillis: max(changed[c.Field], changed[""]),
	})
	if errors.Is(err, execution.ErrResolver) && hasException(schema, c) { // merge logic assumes values of the column's type
		return nil, false
	}
	if err == nil && !resolution.Unruled && !resolution.Exclude {
		err = checkAnswer(schema, name, c.Field, resolution.Value)
	}
	if r.listFailure(Claim{c.Writer.Tx, c.Row, c.Field}, err) || r.fail(err) || resolution.Unruled {
		return nil, false
	}
	r.answers[[2]string{c.Row, c.Field}], r.resolved[c.Row] = logicAnswer{c.Writer.Tx, resolution}, append(r.resolved[c.Row], c.Field)
	if resolution.Exclude {
		return nil, false
	}
	return nilIfAbsent(resolution.Value), true
}

// checkAnswer fails if merge logic has given a value that its column does not allow.
func checkAnswer(schema []byte, tableName, field string, answer []byte) error {
	if parsed, err := table.ParseSchema(schema); schema != nil && err == nil {
		if reason := parsed.FitsIn(table.TypesEdition, field, answer); reason != object.ReasonNone {
			return hint.With(fmt.Errorf("%w: %s.%s: the answer does not fit: %v", execution.ErrResolver, tableName, field, reason),
				"the branch's merge logic gives a value that the column does not allow; aergo branch shows the logic, "+
					"and aergo schema TABLE the columns; change the row or the column, and merge again")
		}
	}
	return nil
}

// listFailure reports whether err is a failure of merge logic that the planner may pass over.
func (p *planner) listFailure(at Claim, err error) bool {
	if p.logicFailures == nil || !errors.Is(err, execution.ErrResolver) {
		return false
	}
	p.logicFailures[at] = err
	return true
}

// joinResults resolves a conflict in which at least one value is the result of a spreadsheet formula (see
// package derived). If only one value is a result, the other value wins. If both are results, the target's
// value wins, and the cell is then stale unless a spreadsheet has calculated that value from the merged row.
// The boolean is false if neither value is a result.
func (r *resolver) joinResults(c cellmerge.Conflict) ([]byte, bool) {
	if !r.rules.DerivedResults {
		return nil, false
	}
	ours, _ := rowcodec.Lookup(c.Ours, c.Field)
	theirs, _ := rowcodec.Lookup(c.Theirs, c.Field)
	if r.isResult(r.theirs, c, theirs) {
		return ours, true
	}
	return theirs, r.isResult(r.ours, c, ours)
}

func (r *resolver) isResult(side *blockView, c cellmerge.Conflict, enc []byte) bool {
	if r.results[side] == nil {
		r.results[side] = derived.NewRecords(r.ctx, side.state)
	}
	is := r.results[side].IsResult([]byte(c.Row), c.Field, enc)
	return !r.fail(r.results[side].Err()) && is
}

// hasException reports whether the base or a side of c holds an exception: a value that does not fit the
// column's type.
func hasException(schemaRow []byte, c cellmerge.Conflict) bool {
	schema, err := table.ParseSchema(schemaRow)
	if err != nil {
		return false
	}
	at := slices.IndexFunc(schema.Columns, func(column table.Column) bool { return column.Field() == c.Field })
	return at >= 0 && slices.ContainsFunc([][]byte{c.Base, c.Ours, c.Theirs}, func(row []byte) bool {
		v, _ := rowcodec.Lookup(row, c.Field)
		return schema.Columns[at].Type.IsException(v)
	})
}

// isExactOrForced reports whether tx has an operation with the flag [operation.Exact] or [operation.Force].
// Merge logic must not alter such an operation.
func (r *resolver) isExactOrForced(tx cellmerge.Tx) bool {
	ops, _ := r.operations(tx)
	return slices.ContainsFunc(ops, func(op operation.Op) bool { return op.Flags&(operation.Exact|operation.Force) != 0 })
}

// lastChanges returns when the target last changed each field of the contested rows, or nil if the merge
// logic does not need that.
func (r *resolver) lastChanges() map[string]map[string]uint64 {
	if r.times == nil && r.Resolving.Logic.NeedsTimes() {
		r.times = map[string]map[string]uint64{}
		r.fail(r.ledger.LastChanges(r.ctx, r.Target, r.Source, maps.Clone(r.contested), r.times))
	}
	return r.times
}

// hasResolved reports whether merge logic has replaced a value that tx wrote in row.
func (r *resolver) hasResolved(row string, tx cellmerge.Tx) bool {
	for _, field := range r.resolved[row] {
		if a := r.answers[[2]string{row, field}]; a.tx == tx && !a.Exclude {
			return true
		}
	}
	return false
}
