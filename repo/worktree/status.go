package worktree

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/contract/table/format"
	"aergo/repo"
)

// Edited says what somebody has changed in a file since it was written.
type Edited struct {
	Path     string    `json:"file"`
	Table    string    `json:"table"`
	Added    uint64    `json:"added"` // rows
	Changed  uint64    `json:"changed"`
	Removed  uint64    `json:"removed"`
	Columns  []string  `json:"columns,omitempty"`  // that the table does not have
	Renamed  []Renamed `json:"renamed,omitempty"`  // columns that the table has under another name
	Form     bool      `json:"form,omitempty"`     // titles, formulas or the like have changed
	Missing  bool      `json:"missing,omitempty"`  // the file is not there
	Unread   string    `json:"unread,omitempty"`   // why the file cannot be read
	Disputed []Cell    `json:"disputed,omitempty"` // that have changed in the table as well
	// Back counts the newer cells and rows that the file was saved over, and Example is one of them. They are
	// no edits.
	Back    uint64 `json:"back,omitempty"`
	Example Cell   `json:"-"`
}

// IsEdited says whether there is anything to take in.
func (e *Edited) IsEdited() bool {
	return e.Added+e.Changed+e.Removed > 0 || len(e.Columns)+len(e.Renamed) > 0 || e.Form || e.Unread != ""
}

// Status returns the working files that somebody has changed, and those that are missing, by path.
func (t *Tree) Status(ctx context.Context) (out []Edited, err error) {
	err = t.steady(ctx, func() (bool, error) {
		out, err = t.status(ctx)
		return len(out) == 0, err
	})
	return out, err
}

func (t *Tree) status(ctx context.Context) ([]Edited, error) {
	var out []Edited
	for _, name := range paths(t.record.Files) {
		if dropped, err := t.isDropped(ctx, t.record.Files[name].Table); err != nil || dropped {
			if err != nil {
				return nil, err
			}
			continue
		}
		e, err := t.edits(ctx, name)
		if err != nil {
			return nil, err
		}
		if s := e.summary(name, t.record.Files[name]); s.IsEdited() || s.Missing || s.Back > 0 || len(s.Disputed) > 0 {
			out = append(out, s)
		}
	}
	return out, nil
}

// isDropped says whether a table has been dropped: what is left of it has no key. Its files stay as they are.
func (t *Tree) isDropped(ctx context.Context, tableName string) (bool, error) {
	schema, err := t.door.Schema(ctx, tableName, "")
	if errors.Is(err, repo.ErrNoTable) {
		return false, nil
	}
	return schema != nil && len(schema.Key) == 0, err
}

// summary says in short what somebody has edited.
func (e *edits) summary(name string, w *written) Edited {
	out := Edited{Path: name, Table: w.Table, Columns: e.fresh, Renamed: e.renamed, Form: e.hasNewForm || e.hasOldForm, Missing: e.missing}
	out.Added, out.Changed, out.Removed = e.count(e.changes)
	out.Disputed = withDisputes(w.Disputed, e.disputed)
	if back := e.back(); len(back) > 0 {
		out.Back, out.Example = uint64(len(back)), back[0]
	}
	if e.fault != nil {
		out.Unread = e.fault.Error()
	}
	return out
}

// count is changes.count without what stands in new columns, which are named instead.
func (e *edits) count(all changes) (added, changed, removed uint64) {
	return all.where(func(_ *format.Change, f *format.FieldChange) bool { return !slices.Contains(e.fresh, f.Name) }).count()
}

// Changes calls fn for each row that somebody has changed in a file, ascending by key.
func (t *Tree) Changes(ctx context.Context, name string, fn func(format.Change) error) error {
	var e *edits
	err := t.steady(ctx, func() (_ bool, err error) {
		if t.record.Files[name] == nil {
			return false, fmt.Errorf("%s: %w", name, ErrUntied)
		}
		e, err = t.edits(ctx, name)
		return err == nil && len(e.changes) == 0, err
	})
	if err != nil {
		return err
	}
	for _, c := range e.underNewNames(e.changes) {
		if err := fn(c); err != nil {
			return err
		}
	}
	return e.fault
}
