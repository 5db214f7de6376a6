package worktree

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/findkey"
	"aergo/contract/table/formats"
	"aergo/contract/table/keyless"
	"aergo/repo"
)

// findSheet has the reading of a workbook name the sheet with the columns of a key, if only one has them.
func (r *Reading) findSheet(data []byte, key []string) error {
	headings, err := formats.Headings(r.Format, data)
	headings = slices.DeleteFunc(headings, func(h formats.Heading) bool {
		return slices.ContainsFunc(key, func(name string) bool { return !slices.Contains(h.Texts, name) })
	})
	if len(headings) == 1 && r.Sheet == "" {
		r.Sheet = headings[0].Sheet
	}
	return err
}

// mayCount returns the columns of a new table that seem to be counters, if the repository can have any.
func mayCount(schema *table.Schema, edition uint64) (names []string) {
	// The balance in a statement is a record, and counts nothing.
	if edition < table.TypesEdition || keyless.Is(schema.Key) {
		return nil
	}
	for _, c := range schema.Columns {
		if c.Type.IsNumber() && !c.Counter && !slices.Contains(schema.Key, c.Name) && findkey.IsCount(c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}

// hasKey refuses a key that is asked for and is not the table's, which would else stay in silence.
func (t *Tree) hasKey(ctx context.Context, tableName string, asked []string) error {
	if len(asked) == 0 {
		return nil
	}
	schema, err := t.door.Schema(ctx, tableName, "")
	if err != nil || schema == nil || len(schema.Key) == 0 || slices.Equal(schema.Key, asked) {
		return err
	}
	return &otherKeyError{tableName, schema.Key}
}

// otherKeyError says that a table has its key already. It matches repo.ErrColumns, as in an import.
type otherKeyError struct {
	table string
	key   []string
}

func (e *otherKeyError) Error() string {
	return fmt.Sprintf("table %s has its key already: %s", e.table, strings.Join(e.key, ", "))
}

func (e *otherKeyError) Unwrap() error { return repo.ErrColumns }

func (e *otherKeyError) Hint() string {
	return "leave --key out, or make the table anew from the file: aergo sql 'DROP TABLE NAME', then aergo add FILE --key COLUMN"
}
