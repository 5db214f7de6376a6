package edit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table/normalize"
)

const (
	maxDoubled = 10
	// doubledKeys is how many keys are looked up at once.
	doubledKeys = 8 << 10
)

// doubled returns rows that a merge has added though there is one whose key is written differently: the first
// few. Its cost follows what the merge has changed. A table whose keys are integers, or words, costs no look
// at other rows.
func doubled(ctx context.Context, runtime branch.Runtime, workers int, before, after state.Tree) ([]exchange.RowKey, error) {
	view := branch.NewOverlay(ctx, runtime, after)
	schemas := query.NewSchemas(ctx, view)
	s := &doubledSearch{ctx: ctx, after: after, workers: workers, schemas: schemas, keys: query.NewKeys(ctx, after, view, schemas)}
	within := state.Span{From: []byte{byte(rowkey.KindRow)}, To: []byte{byte(rowkey.KindRow) + 1}}
	var inTable []byte // what the keys of the table at hand begin with
	err := errNextTable
	for errors.Is(err, errNextTable) {
		err = state.DiffWithin(ctx, before, after, within, func(k, old, now []byte) error {
			if inTable == nil || !bytes.HasPrefix(k, inTable) {
				_, name, _, err := rowkey.Split(k)
				if err != nil {
					return err
				}
				inTable = rowkey.TablePrefix(name)
				if never, err := s.neverDoubled(name); err != nil || never {
					within.From = rowkey.PrefixEnd(inTable)
					return cmp.Or(err, errNextTable)
				}
			}
			if old != nil || now == nil {
				return nil
			}
			return s.add(k)
		})
	}
	if err == nil {
		err = s.look()
	}
	return s.found, plumbing.Ignore(err, errStop)
}

// errNextTable ends a walk over the changes of a table.
var errNextTable = errors.New("next table")

// neverDoubled says whether the keys of a table are integers alone, each of which has one spelling.
func (s *doubledSearch) neverDoubled(name string) (bool, error) {
	schema, err := s.schemas.Of(name)
	if err != nil || schema == nil || len(schema.Key) != 1 {
		return false, err
	}
	texts, _, err := s.keys.Kinds(name)
	return !texts, err
}

// doubledSearch looks for rows whose keys are other spellings of those that were added.
type doubledSearch struct {
	ctx     context.Context
	after   state.Tree
	workers int
	schemas *query.Schemas
	keys    *query.Keys

	rows   []exchange.RowKey // that were added, and whose keys have other spellings
	others []otherKey
	found  []exchange.RowKey
}

// otherKey is another spelling of a row's key.
type otherKey struct {
	key []byte
	row int // in rows
}

// add notes the other spellings of an added row's key, as far as the table may have such.
func (s *doubledSearch) add(k []byte) error {
	_, name, tuple, err := rowkey.Split(k)
	if err != nil {
		return err
	}
	texts, integers, err := s.keys.Kinds(name)
	if err != nil {
		return err
	}
	comps, err := rowkey.Decode(tuple)
	if err != nil || len(comps) == 1 && comps[0].Type() == rowkey.TypeInt && !texts {
		return err
	}
	from := len(s.others)
	for _, other := range normalize.Others(comps) {
		if other[0].Type() == rowkey.TypeText && !texts || other[0].Type() == rowkey.TypeInt && !integers {
			continue
		}
		if key, err := rowkey.Row(name, other...); err == nil {
			s.others = append(s.others, otherKey{key, len(s.rows)})
		}
	}
	if len(s.others) > from {
		s.rows = append(s.rows, exchange.RowKey{Table: name, Key: comps})
	}
	if len(s.others) < doubledKeys {
		return nil
	}
	return s.look()
}

// look looks up the keys that were noted. It ends with errStop once enough rows are found.
func (s *doubledSearch) look() error {
	slices.SortFunc(s.others, func(a, b otherKey) int { return bytes.Compare(a.key, b.key) })
	keys, places := make([][]byte, 0, len(s.others)), make([]int, len(s.others))
	for i, o := range s.others {
		if n := len(keys); n == 0 || !bytes.Equal(keys[n-1], o.key) { // two added rows may have a spelling in common
			keys = append(keys, o.key)
		}
		places[i] = len(keys) - 1
	}
	there := make([]bool, len(keys))
	err := s.after.GetMany(s.ctx, keys, s.workers, func(i int, _ []byte, ok bool) error {
		there[i] = ok
		return nil
	})
	if err != nil {
		return err
	}
	twice := make([]bool, len(s.rows))
	for i, o := range s.others {
		twice[o.row] = twice[o.row] || there[places[i]]
	}
	for i, ok := range twice {
		if ok {
			s.found = append(s.found, s.rows[i])
		}
		if len(s.found) == maxDoubled {
			return errStop
		}
	}
	s.rows, s.others = s.rows[:0], s.others[:0]
	return nil
}
