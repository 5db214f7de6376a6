package query

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// KeyFinder finds rows by their keys, however these are written: see table/normalize.
type KeyFinder struct {
	ctx     context.Context
	tree    state.Tree
	view    *branch.Overlay // of the tree, with what has been changed since
	schemas *Schemas
	kinds   map[string]*keyKinds
}

// keyKinds says of which types the first components of a table's keys are.
type keyKinds struct {
	texts, integers bool
	rows            bool // the state had some, and their keys may be written in any way
	odd             bool // of those since, some are not written as most are
}

// NewKeyFinder returns the keys of a view on a state. ctx bounds all reading.
func NewKeyFinder(ctx context.Context, tree state.Tree, view *branch.Overlay, schemas *Schemas) *KeyFinder {
	return &KeyFinder{ctx: ctx, tree: tree, view: view, schemas: schemas, kinds: map[string]*keyKinds{}}
}

// Find returns the key of the row that comps name, as the row has it, and true. Without such a row it
// returns the key that a new one is to have.
func (k *KeyFinder) Find(tableName string, comps []rowkey.Component) ([]rowkey.Component, bool, error) {
	if exists, err := k.has(tableName, comps); err != nil || exists {
		return comps, exists, err
	}
	kinds, err := k.kindsOf(tableName)
	if err != nil {
		return nil, false, err
	}
	var others [][]rowkey.Component
	isText := comps[0].Type() == rowkey.TypeText
	if kinds.rows || kinds.odd || isText && kinds.integers || !isText && kinds.texts ||
		len(comps) > 1 || !normalize.IsCanonicalKey(rowkey.Append(nil, comps...)) {
		spelling, err := k.Spelling(tableName)
		if err != nil {
			return nil, false, err
		}
		others = spelling.Variants(comps)
	}
	for _, other := range others {
		if !kinds.has(other[0]) {
			continue
		}
		if exists, err := k.has(tableName, other); err != nil || exists {
			return other, exists, err
		}
	}
	comps, err = k.keyForNewRow(tableName, comps, *kinds)
	if err == nil && comps[0].Type() != rowkey.TypeBytes {
		kinds.odd = kinds.odd || !normalize.IsCanonicalKey(rowkey.Append(nil, comps...))
		kinds.texts = kinds.texts || comps[0].Type() == rowkey.TypeText
		kinds.integers = kinds.integers || comps[0].Type() == rowkey.TypeInt
	}
	return comps, false, err
}

// Spelling returns the spelling of a table's keys.
func (k *KeyFinder) Spelling(tableName string) (KeySpelling, error) {
	schema, err := k.schemas.Of(tableName)
	return SpellingOf(schema), err
}

func (k *KeyFinder) has(tableName string, comps []rowkey.Component) (bool, error) {
	key, err := rowkey.Row(tableName, comps...)
	if err != nil {
		return false, nil // there is no such row, and none can be made
	}
	return k.view.Exists(key)
}

func (k keyKinds) has(c rowkey.Component) bool {
	return c.Type() == rowkey.TypeText && k.texts || c.Type() == rowkey.TypeInt && k.integers || c.Type() == rowkey.TypeBytes
}

// Kinds reports whether a table has rows whose keys begin with a text, and with an integer.
func (k *KeyFinder) Kinds(tableName string) (texts, integers bool, err error) {
	kinds, err := k.kindsOf(tableName)
	if err != nil {
		return false, false, err
	}
	return kinds.texts, kinds.integers, nil
}

// kindsOf counts the rows of the state whose keys begin with a text, and with an integer: these are two
// ranges of keys.
func (k *KeyFinder) kindsOf(tableName string) (*keyKinds, error) {
	if known := k.kinds[tableName]; known != nil {
		return known, nil
	}
	const text, behindText = 0x02, 0x03 // see package key
	prefix := rowkey.TablePrefix(tableName)
	at := func(tag byte) []byte { return append(slices.Clip(prefix), tag) }
	texts, err := k.tree.CountRange(k.ctx, at(text), at(behindText))
	if err != nil {
		return nil, err
	}
	integers, err := k.tree.CountRange(k.ctx, at(behindText), rowkey.PrefixEnd(prefix))
	known := &keyKinds{texts: texts > 0, integers: integers > 0, rows: texts+integers > 0}
	k.kinds[tableName] = known
	return known, err
}

// maxDoubled bounds the keys that DoubledKeys returns.
const maxDoubled = 10

// DoubledKeys returns the first few keys that two rows of a table have, once as a text and once as an
// integer. It reads no row unless the table has keys of both types.
func DoubledKeys(ctx context.Context, r *plumbing.Repository, tableName, at string) ([][]rowkey.Component, error) {
	if err := CheckCanRead(ctx, r, tableName, at); err != nil {
		return nil, err
	}
	s, err := StateAt(ctx, r, at)
	if err != nil {
		return nil, err
	}
	tableName, err = s.TableID(ctx, tableName)
	if err != nil {
		return nil, err
	}
	view := branch.NewOverlay(ctx, s.Ledger.Runtime, s.Tree)
	k := NewKeyFinder(ctx, s.Tree, view, NewSchemas(ctx, view))
	if kinds, err := k.kindsOf(tableName); err != nil || !kinds.texts || !kinds.integers {
		return nil, err
	}
	var out [][]rowkey.Component
	prefix := rowkey.TablePrefix(tableName)
	c := s.Tree.Cursor(ctx)
	for ok := c.Seek(prefix); ok && bytes.HasPrefix(c.Key(), prefix) && len(out) < maxDoubled; ok = c.Next() {
		comps, err := rowkey.Decode(c.Key()[len(prefix):])
		if err != nil || comps[0].Type() == rowkey.TypeInt {
			return out, err // texts come first
		}
		for _, other := range normalize.KeyVariants(comps) {
			key, err := rowkey.Row(tableName, other...)
			if err != nil {
				continue
			}
			if _, twice, err := s.Tree.Get(ctx, key); err != nil {
				return nil, err
			} else if twice {
				out = append(out, comps)
				break
			}
		}
	}
	return out, c.Err()
}

// keyForNewRow returns the key as a new row is to have it: of the types that the schema states, else like the
// keys that are there.
func (k *KeyFinder) keyForNewRow(tableName string, comps []rowkey.Component, kinds keyKinds) ([]rowkey.Component, error) {
	types, err := k.schemas.KeyTypes(tableName)
	if err != nil {
		return nil, err
	}
	out := make([]rowkey.Component, len(comps))
	for i, c := range comps {
		t := value.TypeAny
		if i < len(types) {
			t = types[i]
		}
		want, stated := table.ComponentType(t)
		if !stated && len(comps) == 1 && kinds.texts != kinds.integers {
			want, stated = rowkey.TypeText, true
			if kinds.integers {
				want = rowkey.TypeInt
			}
		}
		if out[i] = c; !stated {
			continue
		}
		if n, ok := normalize.AsInteger(c); ok && want == rowkey.TypeInt {
			out[i] = n
		} else if want == rowkey.TypeText && c.Type() == rowkey.TypeInt {
			out[i] = rowkey.Text(c.String())
		}
	}
	return out, nil
}
