package worktree

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"aergo/contract/table"
	"aergo/repo"
	"aergo/repo/state/key"
)

// untieMoved takes the tie of a file that is no longer there, and whose table another one shows now: it has moved.
func (t *Tree) untieMoved(ctx context.Context, out *plan) error {
	ties, err := t.ties(ctx)
	if err != nil {
		return err
	}
	for _, name := range paths(ties) {
		if _, err := t.stat(name); name == out.Path || ties[name] != out.Table || !errors.Is(err, fs.ErrNotExist) || t.record.Files[name] == nil {
			continue
		}
		if del := (table.Spec{Code: table.Del, Table: repo.TiesTable, Key: []key.Component{key.Text(name)}}); !isElsewhere(name) {
			if _, err := t.door.Apply(ctx, addVerb, [][]table.Spec{{del}}); err != nil {
				return err
			}
		}
		delete(t.record.Files, name)
		out.Notes = append(out.Notes, fmt.Sprintf("%s shows table %s in place of %s, which is not there any more", out.Path, out.Table, name))
	}
	return nil
}
