package lineage

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/hiddenkey"
	"aergo/table/keyguess"
	"aergo/table/migration"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Ordinary edits can give a key to another row; see package keyguess. Under a guessed key any commit may do
// that. A stated key is an identity, except in a saved file, which shows only how a row has ended: one that
// was typed over looks like an edit, and is a new row.

// Key describes how a table's rows are told apart.
type Key struct {
	keyguess.Columns
	Name      string // of its first column
	IsGuessed bool
}

// A Shift is a set of keys that one commit has given to other rows.
type Shift struct {
	*Key
	Keys  keyguess.Shift
	Block cellmerge.Block

	arrivals map[string]string // by names; built on demand
}

// IsTypedOver reports whether the shift replaces a single row, and moves none.
func (s *Shift) IsTypedOver() bool { return len(s.Keys) == 1 }

// IsGuessed reports whether a table has a key that nobody has stated at a block.
func (t *Tracer) IsGuessed(at cellmerge.Block, tableID string) bool {
	id := tableAt{at, tableID}
	if _, ok := t.guessed[id]; !ok {
		t.guessed[id] = isGuessed(t.readSchema(at, tableID))
	}
	return t.guessed[id]
}

func isGuessed(schema []byte) bool {
	note, ok := rowcodec.Lookup(schema, table.NoteField(keyguess.Note))
	if !ok {
		return false
	}
	field, _ := value.AsText(note)
	return slices.Equal(table.ReadStoredSchema(schema).Key(), []string{string(field)})
}

func (t *Tracer) readSchema(at cellmerge.Block, tableID string) []byte {
	k, err := key.Schema(tableID)
	if t.sides.Fail(err) {
		return nil
	}
	return t.past.Row(at, string(k)).Fields
}

// FindKey returns the key of a table at a block. It returns nil if no file could show that key.
func (t *Tracer) FindKey(at cellmerge.Block, tableID string) *Key {
	id := tableAt{at, tableID}
	if k, ok := t.keys[id]; ok {
		return k
	}
	t.keys[id] = nil
	row := t.readSchema(at, tableID)
	schema := table.ReadStoredSchema(row)
	fields := schema.Key()
	if len(fields) == 0 || hiddenkey.Is(fields) {
		return nil
	}

	var sample [][]byte
	rows := migration.RowSpan(tableID)
	for row, err := range t.sides.State(at).Rows(t.ctx, rows.From, rows.To) {
		if t.sides.Fail(err) || len(sample) == keyguess.SampleRows {
			break
		}
		sample = append(sample, bytes.Clone(row.Value))
	}
	column, _ := schema.Column(fields[0])
	columns := keyguess.Survey(sample)
	columns.IsRuled = func(field string) bool { return t.sides.HasColumnRule(tableID, field) }
	t.keys[id] = &Key{columns, column.Name, isGuessed(row)}
	return t.keys[id]
}

// FindShift returns the shift that an operation is part of, or nil.
func (t *Tracer) FindShift(o Operation) *Shift {
	at := tableAt{o.Position.Block, o.Op.Table}
	if o.ByMerge || t.keepsBoth(o) {
		return nil
	}
	isSaved := o.Body.IsSaved() || t.choosesSaved(o)
	if !isSaved && !t.IsGuessed(t.sides.Target(), at.table) {
		return nil
	}
	if t.shifts[at] == nil {
		before := t.past.Before(o.Tx)
		t.shifts[at] = t.FindShifts(t.FindKey(before, at.table), at.table, t.sides.State(before), t.sides.State(at.block))
		for _, s := range t.shifts[at] {
			s.Block = at.block
		}
	}
	if s := t.shifts[at][o.key()]; s != nil && (s.IsGuessed || isSaved) {
		return s
	}
	return nil
}

// choosesSaved reports whether an operation ends a conflict with a value from a saved file. If two people
// have typed over a row, the choice between their values is one between rows.
func (t *Tracer) choosesSaved(o Operation) bool {
	open := t.past.Open(t.past.Before(o.Tx), o.key())
	for _, f := range o.Op.Fields {
		for _, a := range open[f.Name] {
			if a.By == (cellmerge.Tx{}) || !value.Equal(a.Value, f.Value) {
				continue
			}
			if c := t.sides.Read(a.By); c != nil && c.Body.IsSaved() {
				return true
			}
		}
	}
	return false
}

// KnownShift is like FindShift, but reads nothing: it knows only the commits that FindShift was asked about.
func (t *Tracer) KnownShift(o Operation) *Shift {
	return t.shifts[tableAt{o.Position.Block, o.Op.Table}][o.key()]
}

// FindShifts returns, by state key, the shifts of a table between two states. k may be nil.
func (t *Tracer) FindShifts(k *Key, tableID string, before, after state.Tree) map[string]*Shift {
	byKey := map[string]*Shift{}
	if k == nil {
		return byKey
	}
	var edits []keyguess.Edit
	t.sides.Fail(state.DiffWithin(t.ctx, before, after, migration.RowSpan(tableID), func(at, was, is []byte) error {
		if !k.AreAlike(was, is) {
			tuple := bytes.Clone(at[len(key.TablePrefix(tableID)):])
			edits = append(edits, keyguess.Edit{Key: string(at), Tuple: tuple, Old: bytes.Clone(was), New: bytes.Clone(is)})
		}
		return nil
	}))

	find := k.FindTypedOver
	if k.IsGuessed {
		find = k.Columns.FindShifts
	}
	for _, keys := range find(edits) {
		found := &Shift{Key: k, Keys: keys}
		for _, at := range keys {
			byKey[at] = found
		}
	}
	return byKey
}

// AddShifted adds to some state keys those with which they share a shift, in the changes from a block to a
// later state. Under any key, a part of a shift would lose one row and double another.
func AddShifted(ctx context.Context, l *branch.Ledger, keys map[string]bool, base branch.Block, after state.Tree) error {
	sides, err := cellwise.TryForward(ctx, l, base, base)
	if err != nil {
		return err
	}
	t, isRead := NewTracer(ctx, sides), map[string]bool{}
	for _, row := range slices.Collect(maps.Keys(keys)) {
		kind, name, _, err := key.Split([]byte(row))
		if err != nil {
			return err
		}
		if kind != key.KindRow || isRead[name] || t.FindKey(base.ID, name) == nil {
			continue
		}
		isRead[name] = true
		shifts := t.FindShifts(&Key{Columns: t.FindKey(base.ID, name).Columns, IsGuessed: true}, name, l.State(base), after)
		isMet := map[*Shift]bool{}
		for row, s := range shifts {
			isMet[s] = isMet[s] || keys[row]
		}
		for row, s := range shifts {
			keys[row] = isMet[s]
		}
	}
	return sides.Err()
}

// FollowShifts follows a row from the key of a line through one side's shifts. lineOf returns that side's
// line of a key. It returns the row's last key, or "" if its names are nowhere, and whether it was shifted at
// all.
func (t *Tracer) FollowShifts(l Line, row []byte, lineOf func(key string) Line) (key string, isShifted bool) {
	var last *Step
	for {
		at := slices.IndexFunc(l, func(s Step) bool {
			isLater := last == nil || s.Position.Block != last.Position.Block && t.follows(s.Operation, last.Operation)
			return isLater && t.FindShift(s.Operation) != nil
		})
		if at < 0 {
			return key, last != nil
		}
		last = &l[at]
		key = t.findArrival(t.FindShift(last.Operation), row)
		l = lineOf(key)
	}
}

func (t *Tracer) findArrival(s *Shift, row []byte) string {
	if s.arrivals == nil {
		s.arrivals = map[string]string{}
		for _, key := range s.Keys {
			s.arrivals[s.JoinNames(t.past.Row(s.Block, key).Fields)] = key
		}
		delete(s.arrivals, "")
	}
	return s.arrivals[s.JoinNames(row)]
}
