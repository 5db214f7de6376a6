package query

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// KeyFinder finds rows by key, accepting any equivalent spelling of the key; see table/normalize.
type KeyFinder struct {
	ctx     context.Context
	tree    state.Tree
	view    *branch.Overlay // tree plus the changes made since
	schemas *Schemas
	kinds   map[string]*keyKinds
}

// keyKinds records which types occur as the first component of a table's keys.
type keyKinds struct {
	texts, integers bool
	hasRows         bool // the stored state has rows, whose keys may have any spelling
	hasNonCanonical bool // a key added since is not spelled canonically
}

// NewKeyFinder returns a KeyFinder for view, which is an overlay on tree. ctx bounds all reading.
func NewKeyFinder(ctx context.Context, tree state.Tree, view *branch.Overlay, schemas *Schemas) *KeyFinder {
	return &KeyFinder{ctx: ctx, tree: tree, view: view, schemas: schemas, kinds: map[string]*keyKinds{}}
}

// Find looks for the row whose key has the components comps, in any equivalent notation. If the row exists,
// Find returns the key as it is stored, and true. Otherwise it returns the key that a new row should get, and
// false.
func (k *KeyFinder) Find(tableName string, comps []rowkey.Component) ([]rowkey.Component, bool, error) {
	if exists, err := k.has(tableName, comps); err != nil || exists {
		return comps, exists, err
	}
	return k.FindVariant(tableName, comps)
}

// FindVariant is like Find, but looks only for the other spellings of a key.
func (k *KeyFinder) FindVariant(tableName string, comps []rowkey.Component) ([]rowkey.Component, bool, error) {
	kinds, err := k.kindsOf(tableName)
	if err != nil {
		return nil, false, err
	}
	var others [][]rowkey.Component
	isText := comps[0].Type() == rowkey.TypeText
	if len(comps) > 1 || !isText && kinds.texts || // the other spellings of an integer are texts
		isText && (kinds.hasRows || kinds.hasNonCanonical || kinds.integers || !isCanonical(comps)) {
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
		kinds.hasNonCanonical = kinds.hasNonCanonical || !isCanonical(comps)
		kinds.texts = kinds.texts || comps[0].Type() == rowkey.TypeText
		kinds.integers = kinds.integers || comps[0].Type() == rowkey.TypeInt
	}
	return comps, false, err
}

func isCanonical(comps []rowkey.Component) bool {
	var memory [64]byte
	return !slices.ContainsFunc(comps, func(c rowkey.Component) bool { return c.Type() == rowkey.TypeText }) ||
		normalize.IsCanonicalKey(rowkey.Append(memory[:0], comps...))
}

// Spelling returns the rules that decide which notations of a key name the same row in a table.
func (k *KeyFinder) Spelling(tableName string) (KeySpelling, error) {
	schema, err := k.schemas.Of(tableName)
	return SpellingOf(schema), err
}

func (k *KeyFinder) has(tableName string, comps []rowkey.Component) (bool, error) {
	key, err := rowkey.Row(tableName, comps...)
	if err != nil {
		return false, nil // no row can have an invalid key
	}
	return k.view.Exists(key)
}

func (k keyKinds) has(c rowkey.Component) bool {
	return c.Type() == rowkey.TypeText && k.texts || c.Type() == rowkey.TypeInt && k.integers || c.Type() == rowkey.TypeBytes
}

// Kinds reports whether a table has keys that begin with a text, and whether it has keys that begin with an
// integer.
func (k *KeyFinder) Kinds(tableName string) (texts, integers bool, err error) {
	kinds, err := k.kindsOf(tableName)
	if err != nil {
		return false, false, err
	}
	return kinds.texts, kinds.integers, nil
}

// kindsOf returns the cached keyKinds of a table. On first use it counts the keys that begin with a text and
// the keys that begin with an integer, which form two contiguous ranges.
func (k *KeyFinder) kindsOf(tableName string) (*keyKinds, error) {
	if known := k.kinds[tableName]; known != nil {
		return known, nil
	}
	const text, behindText = 0x02, 0x03 // type tags; see package rowkey
	prefix := rowkey.TablePrefix(tableName)
	at := func(tag byte) []byte { return append(slices.Clip(prefix), tag) }
	texts, err := k.tree.CountRange(k.ctx, at(text), at(behindText))
	if err != nil {
		return nil, err
	}
	integers, err := k.tree.CountRange(k.ctx, at(behindText), rowkey.PrefixEnd(prefix))
	known := &keyKinds{texts: texts > 0, integers: integers > 0, hasRows: texts+integers > 0}
	k.kinds[tableName] = known
	return known, err
}

// maxDoubledKeys limits the number of keys that DoubledKeys returns.
const maxDoubledKeys = 10

// DoubledKeys returns the first few keys that occur twice in a table, once as a text and once as an integer.
// It reads no row unless the table has keys of both types.
func (v Service) DoubledKeys(ctx context.Context, tableName, at string) ([][]rowkey.Component, error) {
	if err := CheckCanRead(ctx, v.repo, tableName, at); err != nil {
		return nil, err
	}
	s, err := StateAt(ctx, v.repo, at)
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
	for ok := c.Seek(prefix); ok && bytes.HasPrefix(c.Key(), prefix) && len(out) < maxDoubledKeys; ok = c.Next() {
		comps, err := rowkey.Decode(c.Key()[len(prefix):])
		if err != nil || comps[0].Type() == rowkey.TypeInt {
			return out, err // text keys sort first, so all have been seen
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

// keyForNewRow converts comps to the key types that the schema declares. Without a declared type, a key of
// one component gets the type of the table's existing keys, if they all have the same type.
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
		out[i] = c
		if !stated {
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
