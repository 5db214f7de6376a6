package merging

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
)

const (
	maxDuplicates = 10
	// duplicateBatchKeys is the number of keys that are looked up in one batch.
	duplicateBatchKeys = 8 << 10
)

// findDuplicateKeys returns up to maxDuplicates rows that a merge has added although the table has a row with
// another spelling of the same key, such as the text "7" and the integer 7.
//
// The cost is proportional to the merge's changes. Keys that have only one spelling, such as words, or
// integers in a table without text keys, need no lookups.
func findDuplicateKeys(ctx context.Context, runtime branch.Runtime, workers int, before, after state.Tree) ([]exchange.RowKey, error) {
	view := branch.NewOverlay(ctx, runtime, after)
	schemas := query.NewSchemas(ctx, view)
	s := &duplicateSearch{ctx: ctx, after: after, workers: workers, schemas: schemas, keys: query.NewKeyFinder(ctx, after, view, schemas)}
	within := state.Span{From: []byte{byte(rowkey.KindRow)}, To: []byte{byte(rowkey.KindRow) + 1}}
	var tablePrefix []byte // key prefix of the current table
	err := errNextTable
	for errors.Is(err, errNextTable) {
		err = state.DiffWithin(ctx, before, after, within, func(k, old, now []byte) error {
			if tablePrefix == nil || !bytes.HasPrefix(k, tablePrefix) {
				_, name, _, err := rowkey.Split(k)
				if err != nil {
					return err
				}
				tablePrefix = rowkey.TablePrefix(name)
				if skip, err := s.hasOnlyIntegerKeys(name); err != nil || skip {
					within.From = rowkey.PrefixEnd(tablePrefix)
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
		err = s.flush()
	}
	return s.found, plumbing.Ignore(err, errStop)
}

// errNextTable skips the remaining changes of a table.
var errNextTable = errors.New("next table")

// hasOnlyIntegerKeys reports whether every key of a table is a single integer, which has only one spelling.
func (s *duplicateSearch) hasOnlyIntegerKeys(name string) (bool, error) {
	schema, err := s.schemas.Of(name)
	if err != nil || schema == nil || len(schema.Key) != 1 {
		return false, err
	}
	texts, _, err := s.keys.Kinds(name)
	return !texts, err
}

// duplicateSearch looks for rows whose keys are other spellings of the added rows' keys.
type duplicateSearch struct {
	ctx     context.Context
	after   state.Tree
	workers int
	schemas *query.Schemas
	keys    *query.KeyFinder

	rows   []exchange.RowKey // added rows whose keys have other spellings
	others []otherKey
	found  []exchange.RowKey
}

// otherKey is another spelling of a row's key.
type otherKey struct {
	key []byte
	row int // index into duplicateSearch.rows
}

// add takes the key of an added row, and queues other ways to write the same key, so that they are looked up
// as possible duplicates. It skips the variants of a type, text or integer, that no key of the table has.
func (s *duplicateSearch) add(k []byte) error {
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
	spelling, err := s.keys.Spelling(name)
	if err != nil {
		return err
	}
	from := len(s.others)
	for _, other := range spelling.Variants(comps) {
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
	if len(s.others) < duplicateBatchKeys {
		return nil
	}
	return s.flush()
}

// flush looks up the queued keys. It returns errStop once enough rows are found.
func (s *duplicateSearch) flush() error {
	slices.SortFunc(s.others, func(a, b otherKey) int { return bytes.Compare(a.key, b.key) })
	keys := make([][]byte, 0, len(s.others))
	keyIndex := make([]int, len(s.others))
	for i, o := range s.others {
		if n := len(keys); n == 0 || !bytes.Equal(keys[n-1], o.key) { // two added rows may have a spelling in common
			keys = append(keys, o.key)
		}
		keyIndex[i] = len(keys) - 1
	}
	exists := make([]bool, len(keys))
	err := s.after.GetMany(s.ctx, keys, s.workers, func(i int, _ []byte, ok bool) error {
		exists[i] = ok
		return nil
	})
	if err != nil {
		return err
	}
	isDuplicate := make([]bool, len(s.rows))
	for i, o := range s.others {
		isDuplicate[o.row] = isDuplicate[o.row] || exists[keyIndex[i]]
	}
	for i, ok := range isDuplicate {
		if ok {
			s.found = append(s.found, s.rows[i])
		}
		if len(s.found) == maxDuplicates {
			return errStop
		}
	}
	s.rows, s.others = s.rows[:0], s.others[:0]
	return nil
}
