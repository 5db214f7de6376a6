// Package erase removes values from a repository's history. It rewrites the states and transaction chunks
// that hold them, and signs a record of which object replaces which (see package erasure).
//
// Only an administrator of the repository that made a block, or of a repository that it was cloned from, may
// erase values from that block.
package erase

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/erasure"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

// ErrNotYours is returned if the signer of an erasure is not an administrator of the repository that made a
// block.
var ErrNotYours = problem.New("repo.not-yours", "only an administrator of the repository where a commit was made can erase from it")

// Target says which values of a row are to be erased.
type Target struct {
	Table string
	Tuple []byte // the encoded key
	// Is reports whether enc, a value that the field has had in the history, is to be erased.
	Is     func(field string, enc []byte) bool
	Reason string
	// Nulls is the set of fields whose type cannot hold the placeholder text of an erasure. Their erased
	// values become null instead.
	Nulls map[string]bool
	// Heads are additional blocks whose history is searched, besides that of the refs.
	Heads []object.Hash
	// KeepsCalls is as in [Request].
	KeepsCalls bool

	// declared maps the hashes of a tag's values to their fields. It is nil for an erasure that has no tag
	// yet. A tag may list the text of another erasure.
	declared map[object.Hash]string
	versions []erasure.Value // the saved versions that the tag empties
	listed   *erasure.Set    // the tag's replacements
	covered  *erasure.Set    // lists the blocks about whose calls a tag has decided; nil for all blocks

	// If a user has named the row, followUp gets the values that are found for their request.
	request  Request
	followUp *followUp
}

// Findings describes the values to be erased, and the objects that were rewritten without them.
type Findings struct {
	Record erasure.Record
	Words  []string // the values as people type them

	extras int // how many of the record's values name an argument or a saved version
}

// redaction finds the erased values of one row, and rewrites the objects that contain them.
type redaction struct {
	ledger *branch.Ledger
	writer store.Writer
	erased *erasure.Set
	Target
	savedErasure
	key []byte

	out       Findings
	states    map[object.Hash]object.Hash // replacement of each visited root; zero if unchanged
	chunks    map[object.Hash]object.Hash
	replaced  map[object.Hash]bool // access lists that the record replaces
	values    map[erasure.Value]bool
	newHashes map[string][]byte // maps precondition hashes of values and rows to their erased versions
	useNulls  bool              // replace all values with null, to keep a chunk small enough

	fields     map[object.Hash]string    // the field of each value that was found, by its hash
	texts      [][]byte                  // those of the values that are too long to occur by chance
	found      []value.Field             // the values themselves
	arguments  map[object.Hash]*argument // by erasure.ArgumentHash
	statements []string                  // the SQL that was removed

	keepsAmounts    bool // leave increments alone; see redactAsListed
	keepsStatements bool // likewise for those of migrations
	blanksHashes    bool // zero the hashes in all preconditions on the row
}

// rewriteHistory searches every block that is reachable from a ref for the values, and rewrites the objects
// that hold them.
func (d *redaction) rewriteHistory(ctx context.Context, r *plumbing.Repository) error {
	blocks, err := readHistory(ctx, r, d.ledger.Chain, d.Heads...)
	if err != nil {
		return err
	}
	blocks = slices.DeleteFunc(blocks, func(b branch.Block) bool { return b.Branch.IsZero() })
	run := func(passes ...func(context.Context, branch.Block) error) error {
		for _, pass := range passes {
			step := r.CountProgress("erasing", len(blocks))
			for _, b := range blocks {
				if err := pass(ctx, b); err != nil {
					return fmt.Errorf("block %s: %w", b.ID.Short(), err)
				}
				step()
			}
		}
		return nil
	}

	declared := len(d.emptied)
	if err := run(d.rewriteState, d.tryCalls, d.findSaved); err != nil {
		return err
	}
	if len(d.emptied) > declared { // the states must lose these versions too
		d.states, d.out.Record.States = map[object.Hash]object.Hash{}, nil
	}
	return run(d.rewriteState, d.rewriteTransactions)
}

// readHistory returns the blocks that r's refs and the further heads lead to, ancestors first.
func readHistory(ctx context.Context, r *plumbing.Repository, c branch.Chain, further ...object.Hash) ([]branch.Block, error) {
	heads, err := walk.Heads(ctx, r)
	if plumbing.Ignore(err, plumbing.ErrNoRepository) != nil { // a new clone has no refs yet
		return nil, err
	}
	ids, err := walk.Ancestors(ctx, c, append(heads, further...))
	blocks := make([]branch.Block, len(ids))
	for i := 0; i < len(ids) && err == nil; i++ {
		blocks[i], err = c.Block(ctx, ids[i])
	}
	return blocks, err
}

func newRedaction(l *branch.Ledger, w store.Writer, known *erasure.Set, want Target) *redaction {
	return &redaction{
		ledger: l, writer: w, erased: known, Target: want, key: rowkey.RowFromEncoded(want.Table, want.Tuple),
		states: map[object.Hash]object.Hash{}, chunks: map[object.Hash]object.Hash{}, replaced: map[object.Hash]bool{},
		values: map[erasure.Value]bool{}, newHashes: map[string][]byte{},
		fields: map[object.Hash]string{}, arguments: map[object.Hash]*argument{}, savedErasure: newSavedErasure(want.versions),
	}
}

// rewriteState rewrites a block's state if the row to erase from, or one of that row's open conflicts, has
// one of the values to erase.
func (d *redaction) rewriteState(ctx context.Context, b branch.Block) error {
	return d.rewriteRoot(ctx, b.Header.State)
}

func (d *redaction) rewriteRoot(ctx context.Context, root object.Hash) error {
	if _, done := d.states[root]; done {
		return nil
	}
	d.states[root] = object.Hash{}
	if has, err := d.ledger.Objects.Has(ctx, root); err != nil || !has { // before the boundary of a shallow clone
		return err
	}
	edits, err := d.stateEdits(ctx, d.ledger.Objects, root)
	if err != nil || len(edits) == 0 {
		return err
	}
	next, err := state.New(d.writer, root).Update(ctx, d.writer, edits, 1)
	if err != nil {
		return err
	}
	d.states[root] = next.Root()
	d.out.Record.States = append(d.out.Record.States, erasure.Replacement{Object: root, By: next.Root()})
	return nil
}

// stateEdits returns the edits, in key order, that remove the values from a state: from the row, from its
// cells in conflict, and from its retained fields if the row is hidden.
func (d *redaction) stateEdits(ctx context.Context, from store.Reader, root object.Hash) ([]state.Edit, error) {
	tree := state.New(from, root)
	open, err := conflicts.RecordedRow(ctx, tree, string(d.key))
	if err != nil {
		return nil, err
	}
	shown, _, err := tree.Get(ctx, d.key)
	if err != nil {
		return nil, err
	}
	rows := [...][]byte{shown, open.Fields}
	for i, row := range rows {
		if row == nil {
			continue
		}
		if rows[i], err = d.redactRow(row); err != nil {
			return nil, err
		}
		if !bytes.Equal(rows[i], row) {
			d.recordHash(row, rows[i])
		}
	}
	edits := conflicts.Replace(string(d.key), open, rows[1], d.redactValue)
	count, err := recountEdits(ctx, from, root, edits)
	if err != nil {
		return nil, err
	}
	versions, err := d.savedEdits(ctx, tree)
	if err != nil {
		return nil, err
	}
	edits = slices.Concat(edits, count, versions)
	if !bytes.Equal(rows[0], shown) {
		edits = append(edits, state.Edit{Key: d.key, Value: rows[0]})
	}
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	return edits, nil
}

// recountEdits returns the edit that corrects a counter in the state, after the given edits have changed the
// state's conflict records. The counter is the number of transactions that wrote a candidate value of a
// conflict (see [conflicts.ListedCount]). A cell whose values are all erased is no longer in conflict.
func recountEdits(ctx context.Context, from store.Reader, root object.Hash, edits []state.Edit) ([]state.Edit, error) {
	if len(edits) == 0 {
		return nil, nil
	}
	nodes := state.NewOverlay(from)
	before := state.New(nodes, root)
	if _, isCounted, err := conflicts.ListedCount(ctx, before); err != nil || !isCounted {
		return nil, err
	}
	after, err := before.Update(ctx, nodes, edits, 1)
	if err != nil {
		return nil, err
	}
	return conflicts.Recount(ctx, before, after, conflicts.Known{})
}

// redactRow returns a row in which the erased values have been replaced.
func (d *redaction) redactRow(row []byte) ([]byte, error) {
	fields := table.FieldList(row)
	for i := range fields {
		fields[i].Enc = d.redactValue(fields[i].Name, fields[i].Enc)
	}
	out, err := table.AppendRow(nil, fields)
	if errors.Is(err, table.ErrRowTooLarge) {
		for i := range fields {
			if d.isErasureText(fields[i].Enc) {
				fields[i].Enc = value.AppendNull(nil)
			}
		}
		out, err = table.AppendRow(nil, fields)
	}
	return out, err
}

// redactValue returns the replacement for a field's value, or enc itself if the value is not to be erased.
func (d *redaction) redactValue(field string, enc []byte) []byte {
	if !d.isErased(field, enc) {
		return enc
	}
	if h := object.Sum(enc); d.addValue(field, h) {
		word := value.AppendPlain(nil, enc)
		d.fields[h], d.out.Words = field, append(d.out.Words, string(word))
		d.found = append(d.found, value.Field{Name: field, Enc: bytes.Clone(enc)})
		if len(word) >= minWordBytes && !isNumberOrBool(enc) {
			d.texts = append(d.texts, word)
		}
	}
	fresh := d.replacement(field)
	d.recordHash(enc, fresh)
	return fresh
}

func (d *redaction) isErased(field string, enc []byte) bool {
	return !value.Absent(enc) && value.KindOf(enc) != value.KindNull && !d.isErasureText(enc) && d.Is(field, enc)
}

// addValue lists a value in the erasure's record, and reports whether it is new.
func (d *redaction) addValue(field string, h object.Hash) bool {
	v := erasure.Value{Table: d.Table, Key: string(d.Tuple), Field: field, Hash: h, Empty: d.Nulls[field]}
	if d.values[v] {
		return false
	}
	d.values[v], d.out.Record.Values = true, append(d.out.Record.Values, v)
	return true
}

// replacement returns the value that takes the place of a field's erased values.
func (d *redaction) replacement(field string) []byte {
	if d.Nulls[field] || d.useNulls {
		return value.AppendNull(nil)
	}
	return value.AppendText(nil, erasure.Text(d.Reason))
}

// isErasureText reports whether a value is the placeholder text that an erasure leaves.
func (d *redaction) isErasureText(enc []byte) bool {
	text, ok := value.AsText(enc)
	return ok && (string(text) == erasure.Text(d.Reason) || d.declared == nil && d.erased.IsText(string(text)))
}

// recordHash maps the hash of a value or row before the erasure to its hash after the erasure. These are the
// hashes by which the preconditions of transactions name values (see [value.Seen]).
func (d *redaction) recordHash(before, after []byte) {
	old, fresh := value.Seen(before), value.Seen(after)
	d.newHashes[string(old[:])] = fresh[:]
}

// replacementHash takes seen, the hash by which a precondition identifies a value or row. If the erasure
// changes that value or row, it returns the hash of the changed version. Otherwise it returns seen.
func (d *redaction) replacementHash(seen []byte) []byte {
	if d.blanksHashes && len(seen) > 0 {
		return make([]byte, len(seen))
	}
	if fresh, ok := d.newHashes[string(seen)]; ok {
		return fresh
	}
	return seen
}

// rewriteTransactions removes the erased values from the transactions in a block's batches. If the block can
// then no longer be executed, it lists the block in the erasure's record.
func (d *redaction) rewriteTransactions(ctx context.Context, b branch.Block) error {
	batches, _, err := d.ledger.Batches(ctx, b)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	touched := !d.states[b.Header.State].IsZero()
	for _, id := range [...]object.Hash{b.Parent, b.Absorbed} {
		if id.IsZero() {
			continue
		}
		before, err := d.ledger.Block(ctx, id)
		if err != nil {
			return err
		}
		touched = touched || !d.states[before.Header.State].IsZero()
	}
	for _, batch := range batches {
		for _, chunk := range batch.Chunks {
			by, err := d.rewriteChunk(ctx, chunk.Hash)
			if err != nil {
				return err
			}
			touched = touched || !by.IsZero()
		}
	}
	if !touched {
		return nil
	}
	d.out.Record.Blocks = append(d.out.Record.Blocks, b.ID)
	if err := d.dropCutsOf(ctx, b); err != nil {
		return err
	}
	return d.dropAccessLists(b.Header.Access)
}

// dropAccessLists replaces a block's access lists, if it has any, with an empty record. The lists may reveal
// an erased value: a call can compute row keys from the values that it reads, and such keys cannot be told
// apart from other keys.
func (d *redaction) dropAccessLists(h object.Hash) error {
	if h.IsZero() || d.replaced[h] {
		return nil
	}
	by, data := erasure.NoLists()
	if d.erased.Resolve(h) == h {
		d.replaced[h] = true
		d.out.Record.Chunks = append(d.out.Record.Chunks, erasure.Replacement{Object: h, By: by})
	}
	return d.writer.Put(object.KindAccess, by, data)
}

// isDiskFailure tells a failed read or write from a refusal, or from data that is not there. The next try may
// succeed, so an erasure must stop, and conclude nothing from it.
func isDiskFailure(err error) bool { return errors.As(err, new(*fs.PathError)) }

// rewriteChunk rewrites a chunk if it holds one of the values, and returns the hash of its replacement, or
// zero if there is none.
func (d *redaction) rewriteChunk(ctx context.Context, h object.Hash) (object.Hash, error) {
	if by, done := d.chunks[h]; done {
		return by, nil
	}
	d.chunks[h] = object.Hash{}
	data, err := d.loadRedactedChunk(ctx, d.ledger.Objects, h)
	if err != nil || data == nil {
		return d.chunks[h], err
	}
	by := object.Sum(data)
	if err := d.writer.Put(object.KindChunk, by, data); err != nil {
		return object.Hash{}, err
	}
	d.chunks[h] = by
	d.out.Record.Chunks = append(d.out.Record.Chunks, erasure.Replacement{Object: h, By: by})
	return by, nil
}

// loadRedactedChunk returns the chunk h with the erased values removed, or nil if the chunk has none of these
// values or is not stored locally.
func (d *redaction) loadRedactedChunk(ctx context.Context, from store.Reader, h object.Hash) ([]byte, error) {
	data, err := from.Get(ctx, h)
	if err != nil {
		return nil, plumbing.IgnoreLacking(err)
	}
	return d.redactAsListed(h, data)
}

// redactAsListed is like redactToFit, but erases the amounts of increments only where a tag's signer has done
// so. In work that the signer has not seen, an amount equals an erased number by chance, and must still
// count. The same goes for the statements of migrations, which release 0.6 does not erase.
func (d *redaction) redactAsListed(h object.Hash, data []byte) ([]byte, error) {
	if d.listed == nil {
		return d.redactToFit(h, data)
	}
	defer func() { d.keepsAmounts, d.keepsStatements = false, false }()
	by := d.listed.Resolve(h)
	for _, keeps := range [...][2]bool{{true, true}, {false, true}, {true, false}} {
		d.keepsAmounts, d.keepsStatements = keeps[0], keeps[1]
		kept, err := d.redactToFit(h, data)
		if err != nil || by == h || by == object.Sum(kept) || by == object.Sum(data) {
			return kept, err
		}
	}
	d.keepsAmounts, d.keepsStatements = false, false
	return d.redactToFit(h, data)
}

// redactToFit is like redactChunk, but leaves out the text of the erasure if the chunk has no room for it.
func (d *redaction) redactToFit(h object.Hash, data []byte) ([]byte, error) {
	fresh, err := d.redactChunk(h, data)
	d.useNulls = len(fresh) > object.MaxSizeBytes
	if d.useNulls {
		fresh, err = d.redactChunk(h, data)
		d.useNulls = false
	}
	return fresh, err
}

// dropCutsOf calls dropCuts for a block. Releases before edition 4 would refuse such an erasure.
func (d *redaction) dropCutsOf(ctx context.Context, b branch.Block) error {
	edition, err := branch.EditionOf(b)
	if err != nil {
		return err
	}
	if !editions.Of(edition).ErasableCuts {
		return nil
	}
	return d.dropCuts(ctx, b.Header.Tree)
}

// dropCuts replaces a transaction tree that has cuts, since these hold copies of rows.
func (d *redaction) dropCuts(ctx context.Context, h object.Hash) error {
	if d.replaced[h] {
		return nil
	}
	tree, err := d.ledger.Tree(ctx, branch.Block{Header: &object.Header{Tree: h}})
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	if tree.Cuts() == 0 {
		return nil
	}
	by, data := erasure.NoTree()
	d.replaced[h] = true
	d.out.Record.Chunks = append(d.out.Record.Chunks, erasure.Replacement{Object: h, By: by})
	return d.writer.Put(object.KindTree, by, data)
}
