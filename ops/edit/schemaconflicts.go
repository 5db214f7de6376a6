package edit

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/table"
	"aergo/table/keytext"
)

// checkResolvesNoConflicts refuses a schema change that would write to cells in conflict, either through the
// given conversions or by moving rows to a new key. A write resolves a cell's conflict, so the other values
// would be lost without the user seeing them.
func (ch *schemaChanger) checkResolvesNoConflicts(conversions [][]table.Spec, movesRows bool) error {
	if len(conversions) == 0 && !movesRows || ch.req.isByMerge {
		return nil
	}
	written := map[[2]string]bool{} // by encoded key and field
	for _, specs := range conversions {
		for _, f := range specs[0].Fields {
			written[[2]string{string(rowkey.Append(nil, specs[0].Key...)), f.Name}] = true
		}
	}

	rows, err := DescribeConflicts(ch.ctx, ch.tree, ch.req.Table, ch.before, func(tuple []byte, field string) bool {
		return movesRows || written[[2]string{string(tuple), field}]
	})
	if err != nil || rows == "" {
		return err
	}
	return hint.With(
		fmt.Errorf("table %s: %w: this would rewrite rows with unresolved conflicts: %s", ch.schemas.TableName(ch.req.Table), ErrRefused, rows),
		"resolve them first; aergo conflicts lists them",
	)
}

// DescribeConflicts names the first few cells with unresolved conflicts in the rows of a table, or returns ""
// if there are none. The table's schema and the filter keep may be nil.
func DescribeConflicts(
	ctx context.Context, tree state.Tree, tableID string, schema *table.Schema, keep func(tuple []byte, field string) bool,
) (string, error) {
	disputes, err := conflicts.Disputes(ctx, tree)
	if err != nil {
		return "", err
	}

	prefix := rowkey.TablePrefix(tableID)
	var cells []string
	for _, d := range disputes {
		tuple, isInTable := bytes.CutPrefix(d.Key, prefix)
		if !isInTable || keep != nil && !keep(tuple, d.Field) {
			continue
		}
		key, err := rowkey.Decode(tuple)
		if err != nil {
			return "", err
		}
		cells = append(cells, strings.TrimSpace(keytext.Format(key)+" "+schema.NameOf(d.Field)))
	}

	return words.Some(cells, maxNamedMisfits), nil
}
