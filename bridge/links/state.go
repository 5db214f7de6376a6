package links

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/relation"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/normalize"
)

// ErrNoKey says that a table states no key, so that its rows cannot be quoted.
var ErrNoKey = problem.New("links.no-key", "it has no declared key")

// State is the state of another repository after a block. It fetches what is read of it.
type State struct {
	tree      state.Tree
	isPartial bool // it has only the nodes of a proof
}

// cacheBytes bounds the nodes that a state keeps decoded.
const cacheBytes = 32 << 20

// StateOf returns the state of a root, whose nodes a repository has.
func StateOf(objects repo.Source, root object.Hash) State {
	return State{tree: state.New(state.NewCache(objects, cacheBytes), root)}
}

// Table returns a table. The error wraps repo.ErrNoTable or ErrNoKey.
func (s State) Table(ctx context.Context, name string) (*relation.Table, error) {
	k, err := rowkey.Schema(name)
	if err != nil {
		return nil, err
	}
	row, stated, err := s.tree.Get(ctx, k)
	if err != nil {
		return nil, err
	}

	var schema *table.Schema
	if stated {
		schema, err = table.ParseSchema(row)
	} else if n, failed := s.count(ctx, name); n == 0 {
		err = cmp.Or(failed, hint.With(fmt.Errorf("table %q of the other ledger: %w", name, repo.ErrNoTable),
			"run aergo ls in the other ledger to see its tables"))
	}
	if err != nil {
		return nil, err
	}
	if t := relation.Of(name, schema); t != nil {
		return t, nil
	}
	return nil, fmt.Errorf("table %q of the other ledger: %w", name, ErrNoKey)
}

func (s State) count(ctx context.Context, name string) (uint64, error) {
	prefix := rowkey.TablePrefix(name)
	return s.tree.CountRange(ctx, prefix, rowkey.PrefixEnd(prefix))
}

// Records calls fn for the rows of a table whose keys begin with some values, in key order. A missing table
// has no rows. This proves nothing.
func (s State) Records(ctx context.Context, name string, key []lang.Value, fn func(link.Record) error) error {
	t, err := s.Table(ctx, name)
	if errors.Is(err, repo.ErrNoTable) {
		return nil
	}
	if err != nil {
		return err
	}
	tuple, ok, err := t.Tuple(key)
	if err != nil || !ok {
		return err
	}
	return s.recordsIn(ctx, t, *link.RangeBelow(tuple), fn)
}

// recordsIn calls fn for the rows of a table in a range, in key order.
func (s State) recordsIn(ctx context.Context, t *relation.Table, keys link.Range, fn func(link.Record) error) error {
	from, to := keys.StateKeys(t.Name)
	skip := len(rowkey.TablePrefix(t.Name))
	return s.tree.Range(ctx, from, to, func(k, data []byte) error {
		if err := table.CheckRow(data); err != nil {
			return err
		}
		r, err := recordOf(t.Name, t.Schema, k[skip:], data)
		if err != nil {
			return err
		}
		return fn(r)
	})
}

// Row returns the row that a word names, as Keys takes it; nil if there is none. This proves nothing.
func (s State) Row(ctx context.Context, name, word string) (link.Record, error) {
	_, row, err := s.keyAndRow(ctx, name, word)
	return row, err
}

// keyAndRow is like Row, and returns the key too.
func (s State) keyAndRow(ctx context.Context, name, word string) (key []lang.Value, row link.Record, err error) {
	t, err := s.Table(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	tuple, err := s.tupleOf(ctx, t, word)
	if err != nil {
		return nil, nil, err
	}
	if key, err = t.KeyOf(tuple); err != nil {
		return nil, nil, err
	}
	err = s.recordsIn(ctx, t, lightclient.RangeOfKey(tuple), func(r link.Record) error {
		row = r
		return nil
	})
	return key, row, err
}

// tupleOf returns the encoded key that a word names.
func (s State) tupleOf(ctx context.Context, t *relation.Table, word string) ([]byte, error) {
	comps, err := keytext.Parse(word, keyTypes(t))
	if err != nil {
		return nil, err
	}
	return s.storedKey(ctx, t.Name, comps)
}

// Keys implements Source.
func (s State) Keys(ctx context.Context, name string, words ...string) (keys [][]lang.Value, err error) {
	t, err := s.Table(ctx, name)
	if err != nil {
		return nil, err
	}
	if len(words) == 0 {
		err := s.Records(ctx, name, nil, func(r link.Record) error {
			keys = append(keys, r.Values(t.Key))
			return nil
		})
		return keys, err
	}

	for _, word := range words {
		tuple, err := s.tupleOf(ctx, t, word)
		if err != nil {
			return nil, err
		}
		key, err := t.KeyOf(tuple)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// storedKey returns the encoded key as its row has it, or as given if there is no such row.
func (s State) storedKey(ctx context.Context, name string, comps []rowkey.Component) ([]byte, error) {
	for _, other := range append([][]rowkey.Component{comps}, normalize.KeyVariants(comps)...) {
		tuple := rowkey.Append(nil, other...)
		if _, exists, err := s.tree.Get(ctx, rowkey.RowFromEncoded(name, tuple)); err != nil || exists {
			return tuple, err
		}
	}
	return rowkey.Encode(comps...)
}

// Contents returns the proof of rows of a table, or of their absence. Without a table it proves nothing.
func (s State) Contents(ctx context.Context, name string, keys ...[]lang.Value) (link.Contents, error) {
	p := link.Contents{Table: name}
	if name == "" {
		return p, nil
	}
	t, err := s.Table(ctx, name)
	if err != nil {
		return p, err
	}
	if len(keys) > link.MaxRows || len(keys)*len(t.Columns) > link.MaxCells {
		return p, hint.With(fmt.Errorf("%w: a proof can cover at most %d rows and %d cells", ErrTooLarge, link.MaxRows, link.MaxCells),
			"quote fewer rows at a time")
	}

	p.Keys, p.State, err = s.prove(ctx, name, keys)
	return p, err
}

// prove returns some keys of a table, encoded and ascending, and the proof of their rows and the table's
// schema.
func (s State) prove(ctx context.Context, name string, keys [][]lang.Value) (tuples [][]byte, p state.Proof, err error) {
	t, err := s.Table(ctx, name)
	if err != nil {
		return nil, p, err
	}

	schema, _ := rowkey.Schema(name) // which Table has found
	wanted := [][]byte{schema}
	for _, key := range keys {
		tuple, ok, err := t.Tuple(key)
		if err == nil && ok { // its row may have it in another spelling
			comps, _ := rowkey.Decode(tuple)
			tuple, err = s.storedKey(ctx, name, comps)
		}
		if !ok || len(key) != len(t.Key) {
			err = fmt.Errorf("%s: %w of table %s", link.KeyOf(key), rowkey.ErrMalformed, name)
		}
		if err != nil {
			return nil, p, err
		}
		tuples, wanted = append(tuples, tuple), append(wanted, rowkey.RowFromEncoded(name, tuple))
	}

	slices.SortFunc(tuples, bytes.Compare)
	p, err = s.tree.Prove(ctx, wanted...)
	return slices.CompactFunc(tuples, bytes.Equal), p, err
}

// Absence returns the proof that there is no table of a name, for callers that got repo.ErrNoTable.
func (s State) Absence(ctx context.Context, name string) (p link.Contents, err error) {
	schema, err := rowkey.Schema(name)
	if p.Table = name; err == nil {
		p.State, err = s.tree.Prove(ctx, schema)
	}
	return p, err
}

// neighbours counts the rows that the proofs of a selection show besides, by their tables.
func (s State) neighbours(ctx context.Context, name string, rows Selection) (map[string]int, error) {
	tuples, _, err := s.prove(ctx, name, rows.Keys)
	if err != nil {
		return nil, err
	}
	schema, _ := rowkey.Schema(name) // which prove has found
	wanted := [][]byte{schema}
	for _, tuple := range tuples {
		wanted = append(wanted, rowkey.RowFromEncoded(name, tuple))
	}
	for _, r := range rows.Ranges { // whose other nodes have only its own rows
		from, to := r.StateKeys(name)
		wanted = append(wanted, from, to)
	}

	p, err := s.tree.Prove(ctx, wanted...)
	return countRows(lightclient.NeighboursIn(p, name, func(tuple []byte) bool {
		_, isOwn := slices.BinarySearchFunc(tuples, tuple, bytes.Compare)
		return isOwn || slices.ContainsFunc(rows.Ranges, func(r link.Range) bool { return r.Has(tuple) })
	})), err
}

// countRows counts the rows among some state keys, by their tables.
func countRows(keys [][]byte) map[string]int {
	counts := map[string]int{}
	for _, k := range keys {
		if kind, table, _, err := rowkey.Split(k); err == nil && kind == rowkey.KindRow {
			counts[table]++
		}
	}
	return counts
}
