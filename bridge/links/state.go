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
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/normalize"
)

// ErrNoKey is returned for a table without a declared key, whose rows cannot be quoted.
var ErrNoKey = problem.New("links.no-key", "it has no declared key")

// State is the state of another repository after a block. Its nodes are fetched on demand.
type State struct {
	tree      state.Tree
	isPartial bool // tree has only the nodes of a proof
}

// cacheBytes limits the cache of decoded nodes of a State.
const cacheBytes = 32 << 20

// StateOf returns the State with the given root, whose nodes are read from objects.
func StateOf(objects repo.Source, root object.Hash) State {
	return State{tree: state.New(state.NewCache(objects, cacheBytes), root)}
}

// Table returns the named table. The error wraps repo.ErrNoTable if it does not exist, and ErrNoKey if it has
// no declared key.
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

// Records calls fn, in key order, for each row of a table whose key begins with the values in key. A missing
// table has no rows. The rows are read without proofs.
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

// keyAndRow returns the key keyText, in the syntax of Keys, and its row, or nil if there is none. The row is
// read without a proof.
func (s State) keyAndRow(ctx context.Context, name, keyText string) (key []lang.Value, row link.Record, err error) {
	t, err := s.Table(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	key, tuple, err := s.parseKey(ctx, t, keyText)
	if err != nil {
		return nil, nil, err
	}
	err = s.recordsIn(ctx, t, lightclient.RangeOfKey(tuple), func(r link.Record) error {
		row = r
		return nil
	})
	return key, row, err
}

// parseKey parses keyText, and returns the key and its encoding.
func (s State) parseKey(ctx context.Context, t *relation.Table, keyText string) (key []lang.Value, tuple []byte, err error) {
	comps, err := keytext.Parse(keyText, query.KeyTypesOf(t.Schema))
	if err != nil {
		return nil, nil, err
	}
	if tuple, err = s.storedKey(ctx, t.Name, comps); err != nil {
		return nil, nil, err
	}
	key, err = t.KeyOf(tuple)
	return key, tuple, err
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
		key, _, err := s.parseKey(ctx, t, word)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// storedKey returns the encoded key in the spelling under which its row is stored, or as given if there is no
// such row.
func (s State) storedKey(ctx context.Context, name string, comps []rowkey.Component) ([]byte, error) {
	for _, other := range append([][]rowkey.Component{comps}, normalize.KeyVariants(comps)...) {
		tuple := rowkey.Append(nil, other...)
		if _, exists, err := s.tree.Get(ctx, rowkey.RowFromEncoded(name, tuple)); err != nil || exists {
			return tuple, err
		}
	}
	return rowkey.Encode(comps...)
}

// Contents returns a proof of the rows with the given keys in the named table, or of their absence. If name
// is empty, the result is empty.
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

	var wanted [][]byte
	if p.Keys, wanted, err = s.encodeKeys(ctx, t, keys); err != nil {
		return p, err
	}
	p.State, err = s.tree.Prove(ctx, wanted...)
	return p, err
}

// encodeKeys returns the given row keys, encoded and sorted, together with the state keys that a proof of
// their rows and of the table's schema covers.
func (s State) encodeKeys(ctx context.Context, t *relation.Table, keys [][]lang.Value) (tuples, wanted [][]byte, err error) {
	schema, _ := rowkey.Schema(t.Name) // Table has validated the name
	wanted = [][]byte{schema}
	for _, key := range keys {
		tuple, ok, err := t.Tuple(key)
		if err == nil && ok { // the stored key may be spelled differently
			comps, _ := rowkey.Decode(tuple)
			tuple, err = s.storedKey(ctx, t.Name, comps)
		}
		if !ok || len(key) != len(t.Key) {
			err = fmt.Errorf("%s: %w of table %s", link.KeyOf(key), rowkey.ErrMalformed, t.Name)
		}
		if err != nil {
			return nil, nil, err
		}
		tuples, wanted = append(tuples, tuple), append(wanted, rowkey.RowFromEncoded(t.Name, tuple))
	}

	slices.SortFunc(tuples, bytes.Compare)
	return slices.CompactFunc(tuples, bytes.Equal), wanted, nil
}

// ProveAbsence returns a proof that the named table does not exist at the ledger's block, for callers that
// got repo.ErrNoTable.
func (s *Ledger) ProveAbsence(ctx context.Context, name string) ([]byte, error) {
	schema, err := rowkey.Schema(name)
	if err != nil {
		return nil, err
	}
	nodes, err := s.tree.Prove(ctx, schema)
	if err != nil {
		return nil, err
	}
	return s.proveContents(ctx, link.Contents{Table: name, State: nodes})
}

// neighbours counts, per table, the other rows that a proof of the selected rows would also reveal.
func (s State) neighbours(ctx context.Context, t *relation.Table, rows Selection) (map[string]int, error) {
	tuples, wanted, err := s.encodeKeys(ctx, t, rows.Keys)
	if err != nil {
		return nil, err
	}
	for _, r := range rows.Ranges { // only a range's end nodes can hold other rows
		from, to := r.StateKeys(t.Name)
		wanted = append(wanted, from, to)
	}

	p, err := s.tree.Prove(ctx, wanted...)
	return countRows(lightclient.NeighboursIn(p, t.Name, func(tuple []byte) bool {
		_, isOwn := slices.BinarySearchFunc(tuples, tuple, bytes.Compare)
		return isOwn || slices.ContainsFunc(rows.Ranges, func(r link.Range) bool { return r.Has(tuple) })
	})), err
}

// countRows counts the row keys among keys, per table.
func countRows(keys [][]byte) map[string]int {
	counts := map[string]int{}
	for _, k := range keys {
		if kind, table, _, err := rowkey.Split(k); err == nil && kind == rowkey.KindRow {
			counts[table]++
		}
	}
	return counts
}
