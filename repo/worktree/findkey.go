package worktree

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/table/findkey"
	"aergo/contract/table/formats"
	"aergo/contract/table/keyless"
	"aergo/repo"
)

// FindKey returns the column of a file that is likely to be the key of a table. The error wraps ErrKey if the
// file can be read and has none.
func (r Reading) FindKey(data []byte, tableName string) (string, error) {
	key, err := keyOf(data, &r, tableName, nil)
	if err != nil {
		return "", err
	}
	return key[0], nil
}

// keyOf returns the columns of the key: those that are asked for, or the one that is found. Of a workbook it notes the
// sheet that has them.
func keyOf(data []byte, reading *Reading, tableName string, asked []string) ([]string, error) {
	if len(asked) > 0 {
		headings, err := formats.Headings(reading.Format, data)
		headings = slices.DeleteFunc(headings, func(h formats.Heading) bool {
			return slices.ContainsFunc(asked, func(name string) bool { return !slices.Contains(h.Texts, name) })
		})
		if len(headings) == 1 && reading.Sheet == "" {
			reading.Sheet = headings[0].Sheet
		}
		return asked, err
	}
	found, err := findkey.In(reading.Format, data, reading.options(nil, nil), tableName)
	if err == nil && found.Key == keyless.Column {
		err = ErrKey
	}
	reading.Sheet = found.Sheet
	return []string{found.Key}, err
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
