package importer

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/repo/state/key"
	"aergo/table/freekey"
	"aergo/table/keytext"
)

// MoveToFreeKeys gives a free key to each row that mine adds under the key of another row that theirs adds.
// It returns mine with the new keys, and the changes that move these rows in the file.
func (e *Edits) MoveToFreeKeys(mine, theirs change.List) (edits, moved change.List, _ error) {
	rivals, taken := theirs.ByKey(), map[string]bool{}
	for _, row := range mine {
		if !copies.IsClash(&row, rivals[string(row.Tuple)]) {
			continue
		}
		tuple, err := e.FindFreeKey(row.Tuple, taken)
		if err != nil {
			return nil, nil, err
		}
		taken[string(tuple)] = true
		moved = append(moved, change.List{row}.Inverse()[0], format.Change{Tuple: tuple, Added: true, Fields: row.Fields})
	}
	slices.SortFunc(moved, func(a, b format.Change) int { return bytes.Compare(a.Tuple, b.Tuple) })
	return mine.Then(moved), moved, nil
}

// FindFreeKey returns the next key after tuple that is not taken, and that neither the file nor its copy has.
func (e *Edits) FindFreeKey(tuple []byte, taken map[string]bool) ([]byte, error) {
	parts, err := key.Decode(tuple)
	if err != nil {
		return nil, err
	}
	last := &parts[len(parts)-1]
	column, _ := e.Table.Schema.Column(e.Table.Schema.Key[len(e.Table.Schema.Key)-1])
	n, at := freekey.Series(*last)
	for n != nil {
		*last = at(n.Add(n, big.NewInt(1)))
		if _, fits := keytext.ParseComponent(column.Type, []byte(last.String())); !fits { // a date takes no suffix
			break
		}
		if next := key.Append(nil, parts...); !taken[string(next)] && !e.File.hasRow(next) && !e.Copy.hasRow(next) {
			return next, nil
		}
	}
	return nil, hint.With(fmt.Errorf("row %s: %w: cannot generate a new key of type %s", change.KeyText(tuple), edit.ErrRefused, column.Type),
		"give your row another key in the file, and run aergo add --edited before FILE")
}
