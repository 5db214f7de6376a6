package resolve

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/freekey"
	"aergo/table/keytext"
	"aergo/table/migration"
	"aergo/table/value"
)

// rowMover collects the operations that give rival rows new keys, and that make references follow them.
//
// While rivals compete for a key, all references to it look alike. A reference means the row that its author
// saw there. Suppose Ann adds customer 2 with order 7, and Bob adds another customer 2 with order 8. If Bob's
// customer moves to 3, so does the reference in order 8, because Bob's branch showed that customer when the
// order was written. If both have called their order 7, the orders are rivals too, and are separated as well.
//
// Each operation is a transaction by itself, and they are ordered so that the tables' rules hold at every
// step.
type rowMover struct {
	*decisionBuilder
	tree  state.Tree
	rules map[string]*rule.Set // by table; only tables that have rules

	specs []table.Spec
	marks map[int][]object.Extension // by index in specs
	moves []RowMove
	done  map[string]bool // rows that specs create, move or decide
	// lastNumber has the last number that a moved row got, by the start of its state key.
	lastNumber map[string]*big.Int
	pending    *query.Snapshot // with the uncommitted changes; read on demand
}

func (d *decisionBuilder) newRowMover(ctx context.Context) (*rowMover, error) {
	m := &rowMover{
		decisionBuilder: d, tree: d.ledger.State(d.head), rules: map[string]*rule.Set{},
		marks: map[int][]object.Extension{}, done: map[string]bool{}, lastNumber: map[string]*big.Int{},
	}
	return m, migration.EachSchema(ctx, m.tree, func(name string, _, row []byte) error {
		schema, err := table.ParseSchema(bytes.Clone(row))
		if set := rule.Of(name, schema); set != nil {
			m.rules[name] = set
		}
		return err
	})
}

// referencesOf returns the references of a row, given its state key and fields.
func (m *rowMover) referencesOf(row string, fields []byte) ([]rule.Reference, error) {
	_, name, tuple, err := rowkey.Split([]byte(row))
	if err != nil || m.rules[name] == nil {
		return nil, err
	}
	return m.rules[name].References(tuple, fields)
}

// findContestedParent looks at the rows that rivals, the rows competing for one key, refer to. It returns the
// first other state key among these references for which several rows compete too, or "" if there is none.
func (m *rowMover) findContestedParent(ctx context.Context, row string, rivals []rival) (string, error) {
	for _, r := range rivals {
		references, err := m.referencesOf(row, r.fields)
		if err != nil {
			return "", err
		}
		for _, to := range references {
			if others, err := m.readRivals(ctx, string(to.Row)); err != nil || len(others) > 1 && string(to.Row) != row {
				return string(to.Row), err
			}
		}
	}
	return "", nil
}

// keyChange describes the move of a row to a new key.
type keyChange struct {
	row string // the old state key
	to  []rowkey.Component
	// mover is the transaction that created the moving row. That row is among rivals, the rows that compete
	// for the old key. If rivals is nil, all references to the old key are updated.
	mover  exchange.TxID
	rivals []rival
}

// separate gives distinct keys to rivals, different rows that were created under the same key. rivals[stays]
// keeps the key. The other rows move to newKey, or to unused keys if newKey is nil.
func (m *rowMover) separate(ctx context.Context, row string, rivals []rival, stays int, newKey []rowkey.Component) error {
	keep, err := newPut([]byte(row))
	if err != nil {
		return err
	}
	m.done[row] = true
	keep.Code, keep.Fields = table.Replace, table.FieldList(rivals[stays].fields)
	m.specs = append(m.specs, keep)

	for _, r := range slices.Delete(slices.Clone(rivals), stays, stays+1) {
		change := keyChange{row: row, to: newKey, mover: r.origin, rivals: rivals}
		if newKey == nil {
			if change.to, err = m.findFreeKey(ctx, keep.Table, keep.Key); err != nil {
				return err
			}
		}
		at := len(m.moves)
		m.moves = append(m.moves, RowMove{Table: keep.Table, From: keep.Key, To: change.to, Author: r.batch.Author})
		count, err := m.copyRow(ctx, change, r.fields)
		if err != nil {
			return err
		}
		m.moves[at].References = count
	}
	return nil
}

// copyRow creates a row under its new key, and changes the references to the row so that they use the new
// key. It returns the number of references that it changed.
func (m *rowMover) copyRow(ctx context.Context, change keyChange, fields []byte) (count uint64, err error) {
	_, name, _, err := rowkey.Split([]byte(change.row))
	if err != nil {
		return 0, err
	}
	created, err := rowkey.Row(name, change.to...)
	if err != nil {
		return 0, err
	}
	m.done[string(created)] = true
	references, err := m.referencesOf(change.row, fields) // a row may refer to itself
	if err != nil {
		return 0, err
	}
	if _, fields, err = m.redirect(change.row, fields, references, change); err != nil {
		return 0, err
	}
	if change.rivals != nil { // so that an edit under the old key can follow the row
		m.marks[len(m.specs)] = []object.Extension{object.MovedExtension(change.mover.Batch, change.mover.Index)}
	}
	m.specs = append(m.specs, table.Spec{Code: table.Insert, Table: name, Key: change.to, Fields: table.FieldList(fields)})

	rows, err := m.findReferrers(ctx, name, change)
	if err != nil {
		return 0, err
	}
	for _, r := range rows {
		if err := m.follow(ctx, r, change); err != nil {
			return 0, err
		}
	}
	return uint64(len(rows)), nil
}

// referrer is a row whose references must be updated because the row that they refer to gets a new key (see
// [keyChange]).
type referrer struct {
	row        string
	fields     []byte
	references []rule.Reference
	rivals     []rival // nil unless several rows compete for this row's key
	origin     exchange.TxID
}

// follow updates the references in the row r so that they point to the new key in change. If the referring
// columns are part of r's own key, r moves to a new key too.
func (m *rowMover) follow(ctx context.Context, r referrer, change keyChange) error {
	spec, err := newPut([]byte(r.row))
	if err != nil {
		return err
	}
	key, fields, err := m.redirect(r.row, r.fields, r.references, change)
	if err != nil {
		return err
	}
	isMoved := !slices.Equal(key, spec.Key)

	switch {
	case r.rivals != nil:
		at := slices.IndexFunc(r.rivals, func(x rival) bool { return x.origin == r.origin })
		r.rivals[at].fields = fields
		if isMoved && len(r.rivals) == 2 {
			return m.separate(ctx, r.row, r.rivals, 1-at, key)
		}
		if !isMoved && !m.done[r.row] {
			stays, err := m.findPublished(ctx, r.row, r.rivals)
			if err != nil {
				return err
			}
			return m.separate(ctx, r.row, r.rivals, stays, nil)
		}
		name := rowName(spec.Table, spec.Key)
		return hint.With(fmt.Errorf("%s: %w: too many new rows have this key", name, edit.ErrRefused),
			"several people added this row; first choose whose to keep with aergo resolve TABLE KEY --of NAME; aergo conflicts lists them")
	case isMoved:
		m.done[r.row] = true
		_, err := m.copyRow(ctx, keyChange{row: r.row, to: key}, fields)
		spec.Code = table.Del
		m.specs = append(m.specs, spec)
		return err
	}
	spec.Fields = slices.DeleteFunc(table.FieldList(fields), func(f value.Field) bool {
		was, _ := table.Lookup(r.fields, f.Name)
		return value.Same(was, f.Enc)
	})
	m.specs = append(m.specs, spec)
	return nil
}

// redirect returns the key and fields that a row has after its references have been updated for change, which
// gives another row a new key.
func (m *rowMover) redirect(row string, fields []byte, references []rule.Reference, change keyChange) ([]rowkey.Component, []byte, error) {
	spec, err := newPut([]byte(row))
	if err != nil {
		return nil, nil, err
	}
	list := table.FieldList(fields)
	for _, ref := range references {
		if string(ref.Row) != change.row {
			continue
		}
		set := m.rules[spec.Table]
		values, err := m.keyValues(ref.Rule.Table, change.to)
		if err != nil {
			return nil, nil, err
		}
		for i, id := range ref.Rule.Columns {
			column := set.IndexOfID(id)
			if set.InKey(column) {
				spec.Key[slices.Index(set.Key, set.Columns[column].Name)] = change.to[i]
				continue
			}
			f, err := set.Field(column, values[i])
			if err != nil {
				return nil, nil, fmt.Errorf("%s: %w: %w", rowName(spec.Table, spec.Key), edit.ErrRefused, err)
			}
			list[slices.IndexFunc(list, func(old value.Field) bool { return old.Name == f.Name })] = f
		}
	}
	fields, err = table.AppendRow(nil, list)
	return spec.Key, fields, err
}

// keyValues converts a key of a referenced table to the values of its columns.
func (m *rowMover) keyValues(name string, key []rowkey.Component) ([]lang.Value, error) {
	if m.rules[name] == nil {
		return nil, hint.With(fmt.Errorf("table %s: %w: other tables refer to it, but it has no declared key", name, edit.ErrRefused),
			"declare one first: aergo schema TABLE --key COLUMN")
	}
	return m.rules[name].KeyOf(rowkey.Append(nil, key...))
}

// findReferrers returns the rows whose references must be updated because a row of the table parent gets a
// new key, as change describes.
func (m *rowMover) findReferrers(ctx context.Context, parent string, change keyChange) (found []referrer, err error) {
	for _, name := range slices.Sorted(maps.Keys(m.rules)) {
		if !slices.ContainsFunc(m.rules[name].Rules, func(r *rule.Rule) bool { return r.Table == parent }) {
			continue
		}
		rows, err := m.readCandidates(ctx, name, change)
		if err != nil {
			return nil, err
		}
		found = append(found, rows...)
	}
	if change.rivals == nil {
		return found, nil
	}

	writers, err := m.findWriters(ctx, found)
	if err != nil {
		return nil, err
	}
	intended := map[exchange.TxID]exchange.TxID{} // the rival that each batch's author referred to
	for i := range found {
		var following []rule.Reference
		for j, tx := range writers[i] {
			batch := exchange.TxID{Batch: tx.Batch}
			if _, known := intended[batch]; !known {
				if intended[batch], err = m.findIntendedRival(ctx, tx, change); err != nil {
					return nil, err
				}
			}
			if intended[batch] == change.mover {
				following = append(following, found[i].references[j])
			}
		}
		found[i].references = following
	}
	return slices.DeleteFunc(found, func(r referrer) bool { return r.references == nil }), nil
}

// readCandidates returns the rows of the named table that refer to the old key of the row that change moves
// to a new key. Where several rows of that table compete for a key, it examines each of them. If the moving
// row itself competes for its key, it reads only the rows that have changed since the moving row was created.
func (m *rowMover) readCandidates(ctx context.Context, name string, change keyChange) (found []referrer, err error) {
	add := func(r referrer) error {
		references, err := m.referencesOf(r.row, r.fields)
		r.references = slices.DeleteFunc(references, func(ref rule.Reference) bool { return string(ref.Row) != change.row })
		if len(r.references) > 0 && r.row != change.row {
			found = append(found, r)
		}
		return err
	}

	prefix, hasRivals := rowkey.TablePrefix(name), map[string]bool{}
	open, err := conflicts.OpenRows(ctx, m.tree)
	for _, row := range open {
		if err != nil || !strings.HasPrefix(row, string(prefix)) {
			continue
		}
		var rivals []rival
		rivals, err = m.readRivals(ctx, row)
		hasRivals[row] = len(rivals) > 1
		for i := 0; i < len(rivals) && err == nil && hasRivals[row]; i++ {
			err = add(referrer{row: row, fields: rivals[i].fields, rivals: rivals, origin: rivals[i].origin})
		}
	}
	if err != nil {
		return nil, err
	}

	since := state.New(m.ledger.Objects, state.EmptyRoot())
	if at := slices.IndexFunc(change.rivals, func(r rival) bool { return r.origin == change.mover }); at >= 0 {
		mark, err := m.ledger.Block(ctx, change.rivals[at].batch.Mark.Block)
		if err != nil {
			return nil, err
		}
		since = m.ledger.State(mark)
	}
	err = state.DiffWithin(ctx, since, m.tree, state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}, func(k, _, fields []byte) error {
		if fields == nil || hasRivals[string(k)] {
			return nil
		}
		return add(referrer{row: string(k), fields: bytes.Clone(fields)})
	})
	return found, err
}

// findWriters returns, for each foreign key value in each of rows, the transaction that wrote that value.
func (m *rowMover) findWriters(ctx context.Context, rows []referrer) ([][]exchange.TxID, error) {
	writers := make([][]exchange.TxID, len(rows))
	var cells []*explain.OpenRecord
	var targets []*exchange.TxID
	for i, r := range rows {
		writers[i] = make([]exchange.TxID, len(r.references))
		_, name, _, _ := rowkey.Split([]byte(r.row)) // keys from a state are well-formed
		for j, ref := range r.references {
			isField := func(id string) bool { return !m.rules[name].InKey(m.rules[name].IndexOfID(id)) }
			switch at := slices.IndexFunc(ref.Rule.Columns, isField); {
			case r.rivals != nil:
				writers[i][j] = r.origin
			case at >= 0:
				cells = append(cells, &explain.OpenRecord{Row: r.row, Field: ref.Rule.Columns[at]})
				targets = append(targets, &writers[i][j])
			default: // the reference is part of the key, so it is as old as the row
				search := &writerSearch{ledger: m.ledger, key: []byte(r.row), wantsCreator: true}
				var err error
				if writers[i][j], _, err = search.searchBack(ctx, m.head, r.fields); err != nil {
					return nil, err
				}
			}
		}
	}

	described, err := m.describe(ctx, cells)
	for i := range described {
		by := described[i].Ours.By
		// For the block at a shallow clone's boundary, the state is known but the transactions are not.
		// Guessing which transaction wrote a foreign key could leave that key pointing at the wrong row.
		if by == nil || by.Transaction == (exchange.TxID{}) && !m.change.Repo.Capabilities().WholeHistory {
			return nil, fmt.Errorf("cannot tell who wrote %s of %s, and so which row it refers to: %w",
				described[i].Field, rowName(described[i].Table, described[i].Key), plumbing.ErrBeyond)
		}
		*targets[i] = by.Transaction
	}
	return writers, err
}

// findIntendedRival determines which row the author of tx saw, when several rows were created under one key:
// the old key of the [keyChange]. It returns the transaction that created that row, or zero if the row cannot
// be determined.
func (m *rowMover) findIntendedRival(ctx context.Context, tx exchange.TxID, change keyChange) (exchange.TxID, error) {
	only := func(fits func(r rival) bool) exchange.TxID {
		if list := slices.DeleteFunc(slices.Clone(change.rivals), func(r rival) bool { return !fits(r) }); len(list) == 1 {
			return list[0].origin
		}
		return exchange.TxID{}
	}
	if origin := only(func(r rival) bool { return r.origin.Batch == tx.Batch }); origin != (exchange.TxID{}) || tx.Batch.IsZero() {
		return origin, nil
	}

	batch, err := m.ledger.Batch(ctx, tx.Batch)
	if err != nil {
		return exchange.TxID{}, err
	}
	mark, err := m.ledger.Block(ctx, batch.Mark.Block)
	if err != nil {
		return exchange.TxID{}, err
	}
	open, err := conflicts.Cells(ctx, m.ledger.State(mark), change.row)
	if err != nil {
		return exchange.TxID{}, err
	}
	if existence := open[cellmerge.Existence]; existence.HasRivals() {
		return exchange.TxID(existence[0].By), nil
	}

	statuses, err := conflicts.Statuses(ctx, m.ledger.State(mark))
	had := only(func(r rival) bool {
		runs, failed := m.ledger.Verdicts(mark).Runs(ctx, r.batch.Mark.Height, r.batch.ID)
		err = cmp.Or(err, failed)
		return runset.Has(runs, r.origin.Index) && !statuses[cellmerge.Tx(r.origin)].IsAbsent
	})
	// A submitted batch may be based on a block from before its author created the row. So fall back to the
	// row that the same author created, among the rows that compete for the key.
	return cmp.Or(had, only(func(r rival) bool { return r.batch.Author.Key == batch.Author.Key })), err
}

// isTaken reports whether a state key has a row or an open conflict, or is about to get a row.
func (m *rowMover) isTaken(ctx context.Context, row []byte) (bool, error) {
	r, err := conflicts.Row(ctx, m.tree, string(row))
	return r.Fields != nil || r.Open != nil || m.done[string(row)], err
}

// findFreeKey returns an unused key for a row that has to give up key. Only the last component changes. A
// number becomes the largest number plus one.
func (m *rowMover) findFreeKey(ctx context.Context, name string, key []rowkey.Component) ([]rowkey.Component, error) {
	key = slices.Clone(key)
	last := &key[len(key)-1]
	n, format := freekey.Series(*last)
	if n == nil {
		return nil, noFreeKeyError(rowName(name, key), "bytes")
	}
	_, isText := last.Text()
	isNumber := !isText
	if isNumber {
		largest, err := m.findLargest(ctx, name, key[:len(key)-1], n)
		if err != nil {
			return nil, err
		}
		n = largest
	}

	types, err := m.schemas(ctx).KeyTypes(name)
	if err != nil {
		return nil, err
	}
	if m.pending == nil {
		pending, err := query.StateAt(ctx, m.change.Repo, "")
		if err != nil {
			return nil, err
		}
		m.pending = &pending
	}
	if isNumber { // the search goes on from the last key that it found
		prefix := string(rowkey.Append(rowkey.TablePrefix(name), key[:len(key)-1]...))
		if last := m.lastNumber[prefix]; last != nil && last.Cmp(n) > 0 {
			n.Set(last)
		}
		m.lastNumber[prefix] = n
	}
	old := rowName(name, key)
	for {
		*last = format(n.Add(n, big.NewInt(1)))
		if isText && len(types) == len(key) { // dates and decimals are stored as texts in a key, but cannot take a suffix
			if _, ok := keytext.ParseComponent(types[len(key)-1], []byte(last.String())); !ok {
				return nil, noFreeKeyError(old, types[len(key)-1].String())
			}
		}

		row, err := rowkey.Row(name, key...)
		if err != nil {
			return nil, err
		}
		_, isPending, err := m.pending.Tree.Get(ctx, row)
		if err != nil {
			return nil, err
		}
		if isTaken, err := m.isTaken(ctx, row); err != nil || !isTaken && !isPending {
			return key, err
		}
	}
}

func noFreeKeyError(row, keyType string) error {
	return hint.With(fmt.Errorf("%s: %w: cannot generate a new key of type %s", row, edit.ErrRefused, keyType),
		"choose the key yourself: aergo resolve TABLE KEY --both --new-key KEY")
}

// findLargest examines the keys of the named table that begin with the given components. It returns the
// largest number that these keys have in the following component, or n if n is larger.
func (m *rowMover) findLargest(ctx context.Context, name string, first []rowkey.Component, n *big.Int) (*big.Int, error) {
	prefix := rowkey.Append(rowkey.TablePrefix(name), first...)
	c := m.tree.Cursor(ctx)
	c.Seek(rowkey.PrefixEnd(prefix))
	for c.Prev() && bytes.HasPrefix(c.Key(), prefix) {
		rest, err := rowkey.Decode(c.Key()[len(prefix):])
		if err != nil || len(rest) == 0 {
			return n, err
		}
		if largest, ok := rest[0].BigInt(); ok {
			return slices.MaxFunc([]*big.Int{largest, n}, (*big.Int).Cmp), nil
		}
	}
	return n, c.Err()
}
