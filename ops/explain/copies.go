package explain

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/format"
	"aergo/merge/cellwise"
	"aergo/ops/exchange"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// A transaction does not record what it has read. So the source of a migration's INSERT ... SELECT is known
// by its values: some column of the new rows has only values that one column of the source has too. A list of
// constants can look the same, which costs a needless note.

// maxSampled limits the new rows of a table whose values are looked for.
const maxSampled = 64

// insertion holds a sample of the rows that a migration has added to a table.
type insertion struct {
	rows    int
	setsKey bool                       // the migration has created the table, or moved its rows to new keys
	values  map[string]map[string]bool // as plain text, by column
}

// eachCell calls fn with the values of a row as plain text. The parts of its key have the names "\x00",
// "\x01" and so on.
func eachCell(tuple []byte, fields []value.Field, fn func(column, text string)) {
	parts, _ := key.Decode(tuple) // the key is from a state
	for i, part := range parts {
		if enc, err := format.ValueOf(nil, part); err == nil {
			fn(string(rune(i)), string(value.AppendPlain(nil, enc)))
		}
	}
	for _, f := range fields {
		if value.Absent(f.Enc) || value.IsLong(f.Enc) || value.KindOf(f.Enc) == value.KindNull || value.KindOf(f.Enc) == value.KindBool {
			continue
		}
		fn(f.Name, string(value.AppendPlain(nil, f.Enc)))
	}
}

// noteInsertions samples the rows that c adds, if it is part of a migration, or follows one that has created
// their table.
func noteInsertions(inserted map[string]*insertion, c *cellwise.Change, isMigration bool) {
	for i := range c.Ops {
		op := &c.Ops[i]
		setsKey := op.Code == operation.Define && op.Writes(table.KeyField)
		isNewRow := op.Code != operation.Define && op.MakesRow() && !c.ByMerge && !migration.RecordsVersions(op.Table)
		if inserted[op.Table] == nil && (setsKey || isNewRow && isMigration) {
			inserted[op.Table] = &insertion{values: map[string]map[string]bool{}}
		}
		in := inserted[op.Table]
		if setsKey {
			in.setsKey = true
		}
		if in == nil || !isNewRow || in.rows == maxSampled {
			continue
		}
		in.rows++
		fields := make([]value.Field, len(op.Fields))
		for j, f := range op.Fields {
			fields[j] = value.Field{Name: f.Name, Enc: f.Value}
		}
		eachCell(op.Tuple, fields, func(column, text string) {
			if in.values[column] == nil {
				in.values[column] = map[string]bool{}
			}
			in.values[column][text] = true
		})
	}
}

// addCopies reports the outgrown tables from which own has copied values into other tables.
func addCopies(
	ctx context.Context, l *branch.Ledger, own work, inserted map[string]*insertion, tables map[string]*outgrownTable,
	m *exchange.MergeResult,
) error {
	for _, into := range slices.Sorted(maps.Keys(inserted)) {
		filled, err := readOutgrown(ctx, into, l.State(own.from), l.State(own.to))
		if err != nil {
			return err
		}
		hasMoved := len(filled.old) > 0 && inserted[into].setsKey
		if inserted[into].rows == 0 || !migration.IsDeclared(filled.now) || filled.now.IsDropped() || hasMoved {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(tables)) {
			isSource, err := inserted[into].isFrom(ctx, l.State(own.from), id)
			if err != nil {
				return err
			}
			if t := tables[id]; isSource && id != into {
				name := cmp.Or(t.now.Name(), id)
				m.Backfills = append(m.Backfills, exchange.Backfill{Table: name, Into: cmp.Or(filled.now.Name(), into), Rows: t.added})
			}
		}
	}
	return nil
}

// isFrom reports whether one column of a table has all the values of one of in's columns.
func (in *insertion) isFrom(ctx context.Context, tree state.Tree, tableID string) (bool, error) {
	found, prefix := map[[2]string]map[string]bool{}, key.TablePrefix(tableID)
	isFound := false
	err := tree.Range(ctx, prefix, key.PrefixEnd(prefix), func(k, row []byte) error {
		eachCell(k[len(prefix):], table.FieldList(row), func(source, text string) {
			for column, wanted := range in.values {
				if !wanted[text] {
					continue
				}
				pair := [2]string{source, column}
				if found[pair] == nil {
					found[pair] = map[string]bool{}
				}
				found[pair][text] = true
				isFound = isFound || len(found[pair]) == len(wanted)
			}
		})
		if isFound {
			return errNextTable
		}
		return nil
	})
	if errors.Is(err, errNextTable) {
		return true, nil
	}
	return false, err
}
