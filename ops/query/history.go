package query

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Batch describes a batch, and the part of it that one block holds.
type Batch struct {
	ID           object.Hash
	Author       object.Identity
	Message      string
	Time         time.Time
	Transactions uint64 // transactions that the block has decided
	Total        uint64 // transactions in the batch
	Excluded     uint64 // transactions that the block has excluded
}

// Block describes a block.
type Block struct {
	ID       object.Hash
	Height   uint64
	Time     time.Time
	Parents  []object.Hash // the parent, and the merged head if there is one
	Producer object.Identity
	State    object.Hash
	Orders   []Order
	Batches  []Batch
	Applied  uint64
	Steps    uint64 // steps used by its contract calls; set only by Show
	Excluded []exchange.Exclusion
	Final    *bool // whether the network has made the block final; nil in a repository that its owner runs alone
	// Upgrade is the new edition if the block is the empty block that upgrades its branch, and otherwise 0.
	Upgrade uint64
}

// Order describes an order: a signed instruction by which a writer of a branch brings in other people's
// transactions.
type Order struct {
	ID      object.Hash
	Kind    object.OrderKind
	Signer  object.Identity
	Source  object.Hash
	Mode    object.Mode
	Message string
	Time    time.Time
}

// Log calls fn for the blocks of a chain from rev back to the root, at most limit of them if limit is
// positive. Merged blocks are not part of the chain. In a shallow clone the log ends at the boundary, with a
// block whose parent is not stored.
func Log(ctx context.Context, r *plumbing.Repository, rev string, limit int, fn func(Block) error) error {
	return filteredLog(ctx, r, rev, limit, func(branch.Block) (bool, error) { return true, nil }, fn)
}

// filteredLog is like Log, but skips the blocks that wanted rejects, without reading their bodies.
func filteredLog(
	ctx context.Context, r *plumbing.Repository, rev string, limit int, wanted func(branch.Block) (bool, error), fn func(Block) error,
) error {
	b, err := r.Resolve(ctx, rev)
	if err != nil {
		return err
	}
	final, err := finality.NewAncestry(ctx, r)
	if err != nil {
		return err
	}
	cuts := r.Boundary()
	for n := 0; limit <= 0 || n < limit; n++ {
		if n > 0 && cuts[b.ID] {
			return nil
		}
		is, err := wanted(b)
		if is && err == nil {
			var described Block
			described, err = describeBlock(ctx, r, b)
			if n > 0 && plumbing.IsLacking(err) {
				return nil
			}
			if err == nil {
				described.Final, err = final.IsFinal(ctx, b)
			}
			if err == nil {
				err = fn(described)
			}
		}
		if err != nil {
			return err
		}
		if b.Parent.IsZero() {
			return nil
		}
		if b, err = r.Loaded().Block(ctx, b.Parent); err != nil {
			return err
		}
	}
	return nil
}

// Show describes the block that a revision names.
func Show(ctx context.Context, r *plumbing.Repository, rev string) (Block, error) {
	b, err := r.Resolve(ctx, rev)
	if err != nil {
		return Block{}, err
	}
	final, err := finality.NewAncestry(ctx, r)
	if err != nil {
		return Block{}, err
	}
	described, err := describeBlock(ctx, r, b)
	if err == nil {
		described.Final, err = final.IsFinal(ctx, b)
	}
	if err == nil {
		described.Steps, err = countSteps(ctx, r.Loaded(), b)
	}
	return described, err
}

func describeBlock(ctx context.Context, r *plumbing.Repository, b branch.Block) (Block, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return Block{}, err
	}
	out := Block{ID: b.ID, Height: b.Height, Time: exchange.TimeOf(b.TimeMillis), Producer: b.Producer, State: b.Header.State}
	for _, p := range [...]object.Hash{b.Parent, b.Absorbed} {
		if !p.IsZero() {
			out.Parents = append(out.Parents, p)
		}
	}
	body, err := l.Body(ctx, b)
	if plumbing.IsLacking(err) {
		return Block{}, r.BeyondError(b)
	}
	if err != nil {
		return Block{}, err
	}
	if len(body.Orders)+len(body.Entries) == 0 && len(out.Parents) == 1 {
		out.Upgrade = upgradedEdition(ctx, l, b)
	}
	for _, id := range body.Orders {
		o, err := l.Order(ctx, id)
		if err != nil {
			return Block{}, err
		}
		out.Orders = append(out.Orders, Order{
			ID: id, Kind: o.Kind, Signer: o.Signer, Source: o.Source, Mode: o.Mode, Message: o.Message, Time: exchange.TimeOf(o.TimeMillis),
		})
	}
	positions := map[object.Hash]int{}
	for i := range body.Entries {
		if err := describeEntry(ctx, l, &out, &body.Entries[i], positions); err != nil {
			return Block{}, err
		}
	}
	return out, nil
}

func describeEntry(ctx context.Context, l *branch.Ledger, out *Block, e *object.Entry, positions map[object.Hash]int) error {
	at, known := positions[e.Batch]
	if !known {
		batch, err := l.Batch(ctx, e.Batch)
		if err != nil {
			return err
		}
		at = len(out.Batches)
		positions[e.Batch] = at
		out.Batches = append(out.Batches, Batch{
			ID: e.Batch, Author: batch.Author, Message: batch.Message, Time: exchange.TimeOf(batch.TimeMillis), Total: batch.Count,
		})
	}
	for _, run := range e.Runs {
		out.Batches[at].Transactions += run.Count
		if run.Verdict.Applied() {
			out.Applied += run.Count
		}
	}
	out.Batches[at].Excluded += uint64(len(e.Excluded))
	for _, x := range e.Excluded {
		out.Excluded = append(out.Excluded, exchange.ExclusionOf(e.Batch, x))
	}
	return nil
}

// upgradedEdition returns the edition of b if it differs from the parent's edition and needs an explicit
// upgrade. Otherwise it returns 0.
func upgradedEdition(ctx context.Context, l *branch.Ledger, b branch.Block) uint64 {
	edition, err := branch.EditionOf(b)
	if err != nil || !editions.Of(edition).NeedsUpgrade {
		return 0
	}
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return 0
	}
	if before, err := branch.EditionOf(parent); err != nil || before == edition {
		return 0
	}
	return edition
}

// Difference is a row that differs between two states.
type Difference struct {
	Table  string
	Key    []rowkey.Component
	Schema bool // the table's schema differs, not a row
	Kind   DifferenceKind
	Fields []FieldDifference // sorted by name
}

// FieldDifference has the old and the new value of a field.
type FieldDifference struct {
	Name     string
	Old, New []byte // encoded; nil if the field does not exist
}

// DifferenceKind says whether a row was added, removed or changed.
type DifferenceKind string

// The kinds of difference.
const (
	Added   DifferenceKind = "added"
	Removed DifferenceKind = "removed"
	Changed DifferenceKind = "changed"
)

// DifferenceOf describes the row with state key k, given its old and new encoding. The result's Kind is empty
// if the schema shows both versions alike.
func DifferenceOf(schemas *Schemas, k, old, new []byte) (Difference, error) {
	kind, name, tuple, err := rowkey.Split(k)
	if err != nil {
		return Difference{}, err
	}
	d := Difference{Table: name, Schema: kind == rowkey.KindSchema, Kind: Changed}
	if d.Schema {
		old, new = table.ShowSchemaRow(old), table.ShowSchemaRow(new)
	} else {
		if d.Key, err = rowkey.Decode(tuple); err != nil {
			return Difference{}, err
		}
		sc, err := schemas.Of(name)
		if err != nil {
			return Difference{}, err
		}
		old, new = sc.Show(old), sc.Show(new)
		if old != nil && new != nil && bytes.Equal(old, new) {
			return Difference{}, nil
		}
	}
	switch {
	case old == nil:
		d.Kind = Added
	case new == nil:
		d.Kind = Removed
	}
	d.Fields = rowDifferences(old, new)
	return d, nil
}

// rowDifferences is FieldDifferences for encoded rows. It allocates nothing for the fields that are equal.
func rowDifferences(old, new []byte) (out []FieldDifference) {
	a, b := rowcodec.CursorOf(old), rowcodec.CursorOf(new)
	hasA, hasB := a.Next(), b.Next()
	for hasA || hasB {
		switch {
		case hasA && hasB && bytes.Equal(a.Entry, b.Entry):
			hasA, hasB = a.Next(), b.Next()
		case !hasB || hasA && bytes.Compare(a.Name, b.Name) < 0:
			out = append(out, FieldDifference{Name: string(a.Name), Old: a.Value})
			hasA = a.Next()
		case !hasA || !bytes.Equal(a.Name, b.Name):
			out = append(out, FieldDifference{Name: string(b.Name), New: b.Value})
			hasB = b.Next()
		default:
			out = append(out, FieldDifference{Name: string(a.Name), Old: a.Value, New: b.Value})
			hasA, hasB = a.Next(), b.Next()
		}
	}
	return out
}

// FieldDifferences returns the fields that differ between two lists. Both are sorted by name, and so is the
// result.
func FieldDifferences(old, new []value.Field) []FieldDifference {
	var out []FieldDifference
	for len(old) > 0 || len(new) > 0 {
		switch {
		case len(new) == 0 || len(old) > 0 && old[0].Name < new[0].Name:
			out = append(out, FieldDifference{Name: old[0].Name, Old: old[0].Enc})
			old = old[1:]
		case len(old) == 0 || new[0].Name < old[0].Name:
			out = append(out, FieldDifference{Name: new[0].Name, New: new[0].Enc})
			new = new[1:]
		default:
			if !bytes.Equal(old[0].Enc, new[0].Enc) {
				out = append(out, FieldDifference{Name: old[0].Name, Old: old[0].Enc, New: new[0].Enc})
			}
			old, new = old[1:], new[1:]
		}
	}
	return out
}

// FieldBlame is a field of a row, with the block and batch that set its value.
type FieldBlame struct {
	Field  string
	Value  []byte
	Block  object.Hash
	Height uint64
	Time   time.Time
	Author object.Identity
	Batch  object.Hash
	Note   string // the batch's message

	SignedByHost bool `json:",omitzero"` // the host signed with a key that it holds for the author
}

// Blame finds, for every field of a row, the block and the batch that set its value as of revision at. It
// walks back block by block until all fields are attributed.
func Blame(ctx context.Context, r *plumbing.Repository, tableName, key, at string) ([]FieldBlame, error) {
	row, err := Get(ctx, r, tableName, key, plumbing.RevisionOrHead(at))
	if errors.Is(err, ErrNoRow) {
		return nil, explainDeletion(ctx, r, tableName, key, at, err)
	}
	if err != nil {
		return nil, err
	}
	schemas, err := SchemasAt(ctx, r, plumbing.RevisionOrHead(at))
	if err != nil {
		return nil, err
	}
	id, err := schemas.TableID(tableName)
	if err != nil {
		return nil, err
	}
	k, err := rowkey.Row(id, row.Key...)
	if err != nil {
		return nil, err
	}
	schema, err := schemas.Of(id)
	if err != nil {
		return nil, err
	}
	// Trace each field through the history by its column's ID, which survives a rename. The IDs are replaced
	// by the columns' names at the end.
	out := make([]FieldBlame, len(row.Fields))
	unattributed := map[string]int{}
	for i, f := range row.Fields {
		out[i] = FieldBlame{Field: f.Name, Value: f.Enc}
		if c, ok := schema.Column(f.Name); ok {
			out[i].Field = c.Field()
		}
		unattributed[out[i].Field] = i
	}
	b, err := r.Resolve(ctx, plumbing.RevisionOrHead(at))
	if err != nil {
		return nil, err
	}
	tracker := state.NewTracker(k)
	for len(unattributed) > 0 {
		before, parent, same, err := rowBefore(ctx, r, b, tracker)
		if err != nil {
			return nil, err
		}
		if same {
			b = *parent
			continue
		}
		var changed []int
		for name, i := range unattributed {
			if v, ok := table.Lookup(before, name); before == nil || !ok || !isShownAs(v, out[i].Value) {
				changed = append(changed, i)
				delete(unattributed, name)
			}
		}
		if len(changed) > 0 {
			if err := setBlame(ctx, r, b, k, out, changed); err != nil {
				return nil, err
			}
		}
		if parent == nil {
			break
		}
		b = *parent
	}
	for i, f := range row.Fields {
		out[i].Field = f.Name
	}
	return out, nil
}

// explainDeletion extends the error for a missing row with the author and block of its deletion, if the row
// was deleted.
func explainDeletion(ctx context.Context, r *plumbing.Repository, tableName, key, at string, missing error) error {
	err := History(ctx, r, tableName, key, at, func(c Change) error {
		missing = fmt.Errorf("%w: %s deleted it in commit %s, at height %d", missing, c.Author.Name, c.Block.Short(), c.Height)
		return errStopWalk
	})
	return cmp.Or(plumbing.Ignore(err, errStopWalk), missing)
}

// isShownAs reports whether two encoded values, stored and shown, are displayed alike. The value shown may be
// the result of converting the stored value to text.
func isShownAs(stored, shown []byte) bool {
	return (value.KindOf(stored) == value.KindNull) == (value.KindOf(shown) == value.KindNull) && normalize.SamePlain(stored, shown)
}

// rowBefore returns the row that the tracker follows, as it is in the state of b's parent, or nil if it does
// not exist there. It also returns that parent, or nil if b has none. If the boolean is true, the row is
// known to be unchanged since the tracker's previous read.
func rowBefore(ctx context.Context, r *plumbing.Repository, b branch.Block, row *state.Tracker) ([]byte, *branch.Block, bool, error) {
	if b.Parent.IsZero() {
		return nil, nil, false, nil
	}
	parent, err := r.Loaded().Block(ctx, b.Parent)
	if err != nil {
		return nil, nil, false, err
	}
	v, err := ViewOf(ctx, r, r.Loaded(), parent)
	if err != nil {
		return nil, nil, false, err
	}
	before, _, same, err := row.Get(ctx, v.Tree)
	return before, &parent, same, err
}

// setBlame attributes the entries of out at the indexes in fields to block b, and to the last batch in b that
// writes each field.
func setBlame(ctx context.Context, r *plumbing.Repository, b branch.Block, k []byte, out []FieldBlame, fields []int) error {
	body, err := r.Loaded().Body(ctx, b)
	if err != nil {
		return err
	}
	for _, i := range fields {
		out[i].Block, out[i].Height, out[i].Time = b.ID, b.Height, exchange.TimeOf(b.TimeMillis)
	}
	if len(body.Entries) == 0 {
		return nil
	}

	touches, first := make([]fieldWrite, 1), body.Entries[0].Batch
	if slices.ContainsFunc(body.Entries, func(e object.Entry) bool { return e.Batch != first }) {
		touches, err = fieldWrites(ctx, r.Loaded(), b, body, k)
	} else { // the block has only one batch, so that batch wrote the row
		touches[0].batch, err = r.Loaded().Batch(ctx, first)
	}
	if err != nil {
		return err
	}
	for _, t := range touches {
		for _, i := range fields {
			if t.field == out[i].Field || t.field == "" {
				out[i].Author, out[i].Batch, out[i].Note, out[i].Time = t.batch.Author, t.batch.ID, t.batch.Message, exchange.TimeOf(t.batch.TimeMillis)
				out[i].SignedByHost = r.Loaded().Directory.IsKept(t.batch.Author.Key)
			}
		}
	}
	return nil
}
