package erase

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/saved"
	"aergo/table/value"
)

// A saved version of a file (package saved) may spell a value in any way, so it is not searched but emptied,
// unless it was provably made from a table without the value. The tag lists each such version among its
// values.

// savedErasure is the part of a redaction that concerns saved versions.
type savedErasure struct {
	emptied      map[string]bool      // the state keys of the versions
	savedTables  map[string]bool      // their tables
	isAfterValue map[object.Hash]bool // the blocks that have an erased value in their history
}

func newSavedErasure(declared []erasure.Value) savedErasure {
	s := savedErasure{emptied: map[string]bool{}, savedTables: map[string]bool{}, isAfterValue: map[object.Hash]bool{}}
	for _, v := range declared {
		s.emptied[string(rowkey.RowFromEncoded(v.Table, []byte(v.Key)))], s.savedTables[v.Table] = true, true
	}
	return s
}

// findSaved notes the versions that b writes and that may hold an erased value. It must see b's ancestors
// first, and run after rewriteState.
func (d *redaction) findSaved(ctx context.Context, b branch.Block) error {
	holds := !d.states[b.Header.State].IsZero()
	d.isAfterValue[b.ID] = holds || d.isAfterValue[b.Parent] || d.isAfterValue[b.Absorbed]
	if !b.Absorbed.IsZero() || d.listed.Of(b.ID) != nil {
		return nil
	}
	hasSaved := false
	err := eachChunk(ctx, d.ledger, b, func(c *object.Chunk) error {
		hasSaved = hasSaved || slices.ContainsFunc(c.Names, saved.IsTable)
		return nil
	})
	if err != nil || !hasSaved {
		return plumbing.IgnoreLacking(err)
	}

	var earlier [][]byte // the versions that b has written so far
	schemas := d.schemasAt(ctx, b)
	visit := func(op *table.Op) error {
		if op == nil { // a call may replace the value
			d.emptySaved(earlier...)
			return nil
		}
		if bytes.Equal(op.Key, d.key) && d.redactOperation(op) { // it writes or replaces an erased value
			d.isAfterValue[b.ID] = true
			d.emptySaved(earlier...)
		}
		if !d.isAfterValue[b.ID] {
			return nil
		}
		isSaved, err := d.writesSaved(op, schemas)
		if err != nil {
			return err
		}
		if !isSaved {
			return nil
		}
		earlier = append(earlier, bytes.Clone(op.Key))
		base, _ := value.AsText(argumentIn(op, saved.BaseField))
		mayHold := holds || string(base) != b.Parent.String()
		if !mayHold {
			mayHold, err = d.hasRemains(ctx, op)
		}
		if mayHold {
			d.emptySaved(op.Key)
		}
		return err
	}
	return eachChunk(ctx, d.ledger, b, func(c *object.Chunk) error { return eachOperation(c, visit) })
}

// findPendingSaved notes all versions that a chunk of pending transactions on the block base writes.
func (d *redaction) findPendingSaved(ctx context.Context, base branch.Block, c *object.Chunk) error {
	schemas := d.schemasAt(ctx, base)
	return eachOperation(c, func(op *table.Op) error {
		if op == nil {
			return nil
		}
		is, err := d.writesSaved(op, schemas)
		if is {
			d.emptySaved(op.Key)
		}
		return err
	})
}

func (d *redaction) schemasAt(ctx context.Context, b branch.Block) *query.Schemas {
	return query.NewSchemas(ctx, branch.NewOverlay(ctx, d.ledger.Runtime, d.ledger.State(b)))
}

func eachChunk(ctx context.Context, l *branch.Ledger, b branch.Block, fn func(*object.Chunk) error) error {
	batches, _, err := l.Batches(ctx, b)
	for _, batch := range batches {
		for i := range batch.Chunks {
			chunk, err := l.Chunk(ctx, batch, i)
			if err != nil {
				return err
			}
			if err := fn(chunk); err != nil {
				return err
			}
		}
	}
	return err
}

// eachOperation calls fn with each operation of a chunk, and with nil for each call.
func eachOperation(c *object.Chunk, fn func(*table.Op) error) error {
	decoder := table.NewDecoder(table.NewDict(c.Names))
	for _, tx := range c.Transactions {
		if tx.Kind == object.TransactionCall {
			if err := fn(nil); err != nil {
				return err
			}
			continue
		}
		ops, _ := decoder.Decode(tx.Payload) // an undecodable transaction writes nothing
		for i := range ops {
			if err := fn(&ops[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func argumentIn(op *table.Op, field string) []byte {
	if i := slices.IndexFunc(op.Fields, func(a table.Arg) bool { return a.Name == field }); i >= 0 {
		return op.Fields[i].Value
	}
	return value.AppendNull(nil)
}

// writesSaved reports whether op writes a version of a file that may show the erased row.
func (d *redaction) writesSaved(op *table.Op, schemas *query.Schemas) (bool, error) {
	if !saved.IsTable(op.Table) {
		return false, nil
	}
	if path, ok := value.AsText(argumentIn(op, saved.PathField)); ok && d.Table == query.TrackedFilesTable {
		return bytes.Equal(d.Tuple, rowkey.AppendText(nil, path)), nil
	}
	for enc := range value.Elements(argumentIn(op, saved.TablesField)) {
		name, _ := value.AsText(enc)
		id, err := schemas.TableID(string(name))
		if isDiskFailure(err) {
			return false, err
		}
		if err != nil || id == d.Table {
			return true, nil
		}
	}
	return false, nil
}

// hasRemains reports whether op writes a workbook that may have an erased text. Some programs keep the texts
// that no cell shows any more.
func (d *redaction) hasRemains(ctx context.Context, op *table.Op) (bool, error) {
	isOfSheets := d.request.Table == query.TrackedFilesTable // any text may be one of theirs
	for i := 0; len(d.texts) > 0 || isOfSheets; i++ {
		enc, err := value.Whole(ctx, d.ledger.Objects, argumentIn(op, saved.PartField(i)))
		if isDiskFailure(err) {
			return false, err
		}
		part, ok := value.AsBytes(enc)
		if err != nil || !ok || i == 0 && !bytes.HasPrefix(part, []byte("PK")) {
			return err != nil, nil
		}
		if isOfSheets {
			return true, nil
		}
		for _, text := range d.texts {
			if bytes.Contains(part, []byte(strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(string(text)))) {
				return true, nil
			}
		}
	}
	return false, nil
}

// emptySaved adds the versions with the given state keys to the erasure.
func (d *redaction) emptySaved(keys ...[]byte) {
	for _, k := range keys {
		_, name, tuple, _ := rowkey.Split(k) // an operation's key is valid
		if v := (erasure.Value{Table: name, Key: string(tuple), Field: saved.ViewField, Empty: true}); !d.values[v] {
			d.values[v], d.out.Record.Values = true, append(d.out.Record.Values, v)
			d.out.extras++
		}
		d.emptied[string(k)], d.savedTables[name] = true, true
	}
}

// savedEdits returns the edits that empty the erasure's versions in a state.
func (d *redaction) savedEdits(ctx context.Context, tree state.Tree) (edits []state.Edit, err error) {
	for name := range d.savedTables {
		prefix := rowkey.TablePrefix(name)
		err := tree.Range(ctx, prefix, rowkey.PrefixEnd(prefix), func(k, row []byte) error {
			if !d.emptied[string(k)] {
				return nil
			}
			empty, err := table.AppendRow(nil, slices.DeleteFunc(table.FieldList(row), func(f value.Field) bool { return saved.IsContent(f.Name) }))
			if !bytes.Equal(empty, row) {
				d.emptySaved(k)
				d.recordHash(row, empty)
				edits = append(edits, state.Edit{Key: bytes.Clone(k), Value: empty})
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return edits, nil
}

// redactSaved is redactOperation for an operation on a version.
func (d *redaction) redactSaved(op *table.Op) bool {
	if !d.emptied[string(op.Key)] {
		return false
	}
	if !slices.ContainsFunc(op.Fields, func(a table.Arg) bool { return saved.IsContent(a.Name) }) {
		seen := op.RowSeen
		op.RowSeen = d.replacementHash(seen)
		return !bytes.Equal(seen, op.RowSeen)
	}
	row := rowOf(op)
	op.Fields = slices.DeleteFunc(op.Fields, func(a table.Arg) bool { return saved.IsContent(a.Name) })
	d.emptySaved(op.Key)
	d.recordHash(row, rowOf(op)) // a version that its own commit replaces is in no state
	return true
}

// rowOf returns the row that op creates.
func rowOf(op *table.Op) []byte {
	row, _ := table.AppendRow(nil, op.Values()) // if the row is too large, op was never applied
	return row
}

// isVersion reports whether v stands for a saved version, and not for the value of a cell.
func isVersion(v erasure.Value) bool { return saved.IsTable(v.Table) && v.Hash.IsZero() }

// cellsOf returns the values of a record without its versions.
func cellsOf(r *erasure.Record) []erasure.Value {
	return slices.DeleteFunc(slices.Clone(r.Values), isVersion)
}
