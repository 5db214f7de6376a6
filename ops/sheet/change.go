package sheet

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/draft"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/rowname"
	"aergo/table/value"
)

// Kind is the kind of change to a row.
type Kind string

// The kinds of changes.
const (
	Added   Kind = "added"
	Changed Kind = "changed"
	Deleted Kind = "deleted"
)

// Problem is the reason why a row of a draft cannot be committed.
type Problem string

// The problems that an edited row of a draft can have.
const (
	Gone      Problem = "someone deleted this row after you edited it"
	Overtaken Problem = "someone changed this row after you deleted it"
	NoKey     Problem = "this row needs a key"
	KeyTaken  Problem = "another row has this key"
	// NoTable is a problem that does not prevent committing the rest of the draft. The affected row just
	// stays in the draft.
	NoTable Problem = "the table was deleted, so this row will not be committed"
)

// Change is a draft's change to one row, relative to the branch's head.
type Change struct {
	Table   string       `json:"table"`
	Row     string       `json:"row"`             // Row.ID
	Name    string       `json:"name"`            // the key, or the first cells if the table shows no key
	Title   string       `json:"title,omitempty"` // see grid.title
	Kind    Kind         `json:"kind"`
	Cells   []CellChange `json:"cells,omitempty"`
	Problem Problem      `json:"problem,omitempty"`
	// RemovesKey is set if the row disproves the table's guessed key, which a commit then removes.
	RemovesKey bool `json:"removes_key,omitempty"`

	keyTypedAt object.Hash // the block in which the author saw the table when they typed the key
	tuple      []byte      // empty in a new row without a key
	newKey     []byte      // the key of a new row, or the corrected key of a changed row
	stored     []byte      // the row at the head, or as the author saw it if it was deleted since
}

// CellChange is a draft's change to one cell.
type CellChange struct {
	Column string `json:"column"`
	Was    string `json:"was"` // the value at the head
	Now    string `json:"now"`
	// WasShown and NowShown are Was and Now in the working file's display format. Each is empty if the
	// formatted text is the same.
	WasShown string `json:"was_shown,omitempty"`
	NowShown string `json:"now_shown,omitempty"`
	// Clash is true if the cell has changed since the draft's author saw it. The field Was then differs from
	// the value that the author saw.
	Clash bool `json:"clash,omitempty"`
	// Both is set if that change is equal to the draft's. It is the value if both count.
	Both string `json:"both,omitempty"`
	// Words is the change of a long text, word by word.
	Words []display.Passage `json:"words,omitempty"`

	column *Column
	value  []byte
}

func newCellChange(c *Column, tuple, was, now []byte) CellChange {
	x := CellChange{Column: c.Name, Was: c.text(was), Now: c.text(now), Words: display.DiffWords(was, now), column: c, value: now}
	shown := c.formats.Format(tuple).Contrast(was, now)
	x.WasShown, x.NowShown = unlessEqual(shown[0], x.Was), unlessEqual(shown[1], x.Now)
	return x
}

// unlessEqual returns shown, or "" if it equals text.
func unlessEqual(shown, text string) string {
	if shown == text {
		return ""
	}
	return shown
}

// IsBlocked reports whether the author of the row's edit must review it before a commit: the row has a
// Problem, or one of its edited cells has changed since the author saw that cell.
func (c *Change) IsBlocked() bool {
	return c.Problem != "" || slices.ContainsFunc(c.Cells, func(x CellChange) bool { return x.Clash })
}

// Draft holds one user's uncommitted changes.
type Draft struct {
	Name    string    `json:"name"`
	Mine    bool      `json:"mine,omitempty"`
	Changes []*Change `json:"changes"`
	// Discard is set by a server if the user may discard this draft of somebody else. It identifies the
	// draft.
	Discard string `json:"discard,omitempty"`
	HasLeft bool   `json:"left,omitempty"` // set by a server if its author may no longer edit

	Who object.Identity `json:"-"` // zero for the command line
}

// CommandLine is the name under which the branch's pending transactions, made with the command line, are
// shown as a draft; see Viewer.Local.
const CommandLine = "the command line"

// Drafts returns the branch's drafts that would change something, sorted by name.
func (d *Session) Drafts(ctx context.Context) ([]Draft, error) {
	all, err := d.StoredDrafts(ctx)
	if err != nil {
		return nil, err
	}

	local, err := d.localChanges(ctx, maxLocalRows)
	all = append(all, Draft{Name: CommandLine, Changes: local})
	return slices.DeleteFunc(all, func(f Draft) bool { return len(f.Changes) == 0 }), err
}

// StoredDrafts returns the branch's drafts that have edits, sorted by name. Unlike Drafts, it includes a
// draft that has no Changes at the head, for example because its only column was dropped. The edits of such a
// draft count again if the column comes back.
func (d *Session) StoredDrafts(ctx context.Context) ([]Draft, error) {
	names, err := d.visibleDrafts()
	if err != nil {
		return nil, err
	}

	all := []Draft{}
	for _, name := range names {
		f, err := d.loadDraft(ctx, name)
		if err != nil {
			return nil, err
		}
		if len(f.Rows) == 0 {
			continue
		}
		out := Draft{Name: d.ShowName(f.Who.Name), Mine: f.Who.Key == d.Who.Key, Who: f.Who}
		if out.Changes, err = d.diffDraft(ctx, f); err != nil {
			return nil, err
		}
		all = append(all, out)
	}
	slices.SortFunc(all, func(a, b Draft) int { return cmp.Compare(a.Name, b.Name) })
	return all, nil
}

// diffDraft compares a draft with the head. It omits edits that the head already contains.
func (d *Session) diffDraft(ctx context.Context, f *draft.Draft) ([]*Change, error) {
	var out []*Change
	for _, r := range f.Rows {
		c := &Change{Table: r.Table, Row: r.ID}
		switch g, err := d.openGrid(ctx, r.Table); {
		case errors.Is(err, query.ErrNoTable):
			c = orphanedChange(r)
		case err != nil:
			return nil, err
		case r.IsNew():
			c = g.describeAdded(r)
		default:
			if err := g.describeEdited(ctx, c, r); err != nil {
				return nil, err
			}
		}
		if c.Kind != "" {
			out = append(out, c)
		}
	}
	if err := d.checkKeys(ctx, out); err != nil {
		return nil, err
	}
	return out, d.giveUpKeys(ctx, out)
}

// orphanedChange describes a draft's row in a table that does not exist at the head, so that the author can
// still read the values that they typed.
func orphanedChange(r *draft.Row) *Change {
	c := &Change{Table: r.Table, Row: r.ID, Kind: Changed, Problem: NoTable}
	tuple, _ := hex.DecodeString(r.ID)
	switch {
	case r.IsNew():
		c.Kind, tuple = Added, r.Key
	case !r.Deleted.IsZero():
		c.Kind = Deleted
	}

	c.Name = keyText(tuple)
	for _, cell := range r.Cells {
		c.Cells = append(c.Cells, CellChange{Column: cell.Field, Now: new(Column).text(cell.Value)})
	}
	return c
}

// describeAdded describes a new row.
func (g *grid) describeAdded(r *draft.Row) *Change {
	c := &Change{Table: r.Table, Row: r.ID, Kind: Added}
	key, lacksKey := make([]rowkey.Component, g.keyColumns), false
	for _, column := range g.columns {
		cell, typed := r.Cell(column.field)
		if typed {
			c.Cells = append(c.Cells, newCellChange(column, nil, nil, cell.Value))
		}
		if column.Key {
			part, ok := format.KeyOf(column.declared.Type, cell.Value)
			c.keyTypedAt = cmp.Or(cell.At, c.keyTypedAt)
			key[column.keyIndex], lacksKey = part, lacksKey || !typed || !ok
		}
	}

	switch {
	case len(c.Cells) == 0: // an empty row is not committed
	case g.keyless:
		fields := lists.Map(c.Cells, func(x CellChange) value.Field { return value.Field{Name: x.Column, Enc: x.value} })
		c.Name = g.formats.RowName([]rowkey.Component{rowkey.Text(r.ID)}, fields).Title
	case lacksKey:
		c.Problem = NoKey
	default:
		c.tuple, c.Name = rowkey.Append(nil, key...), keytext.Format(key)
		c.newKey = c.tuple
	}
	return c
}

// checkKeys sets the Problem of each row whose new key is invalid, or is used by another row in any spelling.
func (d *Session) checkKeys(ctx context.Context, changes []*Change) error {
	tree := d.ledger.State(d.head)
	view := branch.NewOverlay(ctx, d.ledger.Runtime, tree)
	keys := query.NewKeyFinder(ctx, tree, view, d.schemas)

	type row struct{ table, key string }
	deleted, added := map[row]bool{}, map[row]bool{}
	for _, c := range changes {
		if c.Kind == Deleted {
			deleted[row{c.Table, string(c.tuple)}] = true
		}
	}

	for _, c := range changes {
		if c.newKey == nil {
			continue
		}
		key, err := rowkey.Decode(c.newKey)
		if err == nil {
			_, err = rowkey.Row(c.Table, key...)
		}
		if err != nil {
			c.Problem = NoKey // the values are too long for a key
			continue
		}

		id := d.grids[c.Table].ID()
		key, exists, err := keys.Find(id, key)
		if err != nil {
			return err
		}
		spelling, err := keys.Spelling(id)
		if err != nil {
			return err
		}
		spelled := row{c.Table, spelling.Canonical(key)}
		if added[spelled] || exists && !deleted[row{c.Table, string(rowkey.Append(nil, key...))}] {
			c.Problem = KeyTaken
		}
		added[spelled] = true
	}
	return nil
}

// label returns the text that identifies a row to users: its key, or its first cells if the table is keyless.
func (g *grid) label(tuple, row []byte) string {
	if !g.keyless || len(g.columns) == 0 {
		return keyText(tuple)
	}
	key, _ := rowkey.Decode(tuple) // tupleOf has checked it
	return g.formats.RowName(key, table.FieldList(g.Schema.Show(row))).Title
}

// title returns a text to show beside the label that identifies a row: its field "name" or "title", or else
// its first text. It returns "" if that equals the label.
func (g *grid) title(label string, row []byte) string {
	if g.keyless {
		return ""
	}
	title := rowname.Given(table.FieldList(g.Schema.Show(row)), "")
	for _, c := range g.columns {
		if title == "" && !c.Key && c.declared.Type == value.TypeText {
			enc, _ := table.Lookup(row, c.field)
			title = c.text(enc)
		}
	}
	return inputerr.Abbreviate(unlessEqual(title, label))
}

func (g *grid) rowName(tuple, row []byte) string {
	if g.keyless && row != nil {
		return `row "` + g.label(tuple, row) + `"`
	}
	if g.keyless {
		return "such row"
	}
	return "row " + inputerr.Abbreviate(g.label(tuple, row))
}

// maxLocalRows limits the number of rows shown for the uncommitted transactions that were made on the command
// line.
const maxLocalRows = 1000

// localState returns the state that includes the repository's uncommitted transactions, which come from the
// command line and not from a draft. ok is false if there are none, if the session may not see them, or if
// they do not apply to the session's head.
func (d *Session) localState(ctx context.Context) (_ state.Tree, ok bool, err error) {
	if !d.Local {
		return state.Tree{}, false, nil
	}
	now, err := d.r.CheckoutState(ctx)
	if err != nil || now.Pending == nil || now.Branch.ID != d.branchID || now.Branch.Head != d.head.ID {
		return state.Tree{}, false, err
	}

	s, err := query.StateAt(ctx, d.r, "")
	return s.Tree, err == nil, plumbing.Ignore(err, branch.ErrStale)
}

// localChanges returns up to limit rows that are changed by the repository's uncommitted transactions, which
// come from the command line and not from a draft. It covers only tables that exist at the head.
func (d *Session) localChanges(ctx context.Context, limit int) (out []*Change, err error) {
	pending, ok, err := d.localState(ctx)
	if !ok {
		return nil, err
	}

	rows := state.Span{From: []byte{byte(rowkey.KindRow)}, To: []byte{byte(rowkey.KindRow) + 1}}
	err = state.DiffWithin(ctx, d.ledger.State(d.head), pending, rows, func(key, before, after []byte) error {
		limit--
		if limit < 0 {
			return errStopWalk
		}
		_, name, tuple, err := rowkey.Split(key)
		if err != nil || IsReserved(name) {
			return err
		}

		g, err := d.openGrid(ctx, name)
		if err == nil {
			out = append(out, g.difference(slices.Clone(tuple), before, after))
		}
		return plumbing.Ignore(err, query.ErrNoTable)
	})
	return out, plumbing.Ignore(err, errStopWalk)
}

func (g *grid) difference(tuple, before, after []byte) *Change {
	c := &Change{Table: g.Name, Row: hex.EncodeToString(tuple), Name: g.label(tuple, before), Kind: Changed, tuple: tuple}
	switch {
	case after == nil:
		c.Kind = Deleted
		return c
	case before == nil:
		c.Kind, c.Name = Added, g.label(tuple, after)
	}

	for _, column := range g.columns {
		was, _ := table.Lookup(before, column.field)
		if now, _ := table.Lookup(after, column.field); !sameValue(was, now) {
			c.Cells = append(c.Cells, newCellChange(column, tuple, was, now))
		}
	}
	return c
}
