package merging

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// A table often gets a new key because the old one has stopped being unique. Its rows then cannot all move
// back to that key for a merge. Of the rows with one value, the one most like the merge base's row moves. The
// others, and rows without a value, are set aside, and return once the merged rows have the new key.

// setAside deletes the rows of a table that do not fit its key at the merge base, and records them in
// k.aside.
func (k *keySetter) setAside(change *plumbing.Change, on edit.Base, schema *table.Schema, t *keyChange) error {
	columns := columnNames(schema, t.base)
	isMissing := func(name string) bool {
		_, ok := schema.Column(name)
		return !ok
	}
	if hiddenkey.Is(t.base) || slices.ContainsFunc(columns, isMissing) || !slices.Equal(t.next, keyFields(schema)) {
		return nil
	}
	tree, err := k.ledger.PendingState(k.ctx, on.Pending, on.Head)
	if err != nil {
		return err
	}
	type rival struct {
		table.Spec
		likeness int
	}
	var aside []table.Spec
	kept, spelling := map[string]rival{}, query.SpellingOf(schema)
	base, prefix := k.ledger.State(t.shared), rowkey.TablePrefix(t.table)
	err = tree.Range(k.ctx, prefix, rowkey.PrefixEnd(prefix), func(at, row []byte) (err error) {
		r := rival{Spec: table.Spec{Code: table.Insert, Table: t.table, Fields: table.FieldList(slices.Clone(row)), Whole: true}}
		if r.Key, err = rowkey.Decode(slices.Clone(at[len(prefix):])); err != nil {
			return err
		}
		former, ok := keyUnder(columns, schema, r.Key, row)
		if !ok {
			aside = append(aside, r.Spec)
			return nil
		}
		old, _, err := base.Get(k.ctx, rowkey.RowFromEncoded(t.table, rowkey.Append(nil, former...)))
		r.likeness = countSame(r.Fields, old)
		name := spelling.Canonical(former)
		if other, isTaken := kept[name]; isTaken {
			if other.likeness >= r.likeness {
				r, other = other, r
			}
			aside = append(aside, other.Spec)
		}
		kept[name] = r
		return err
	})
	if err != nil {
		return err
	}

	k.addAside(t, aside)
	for i := range aside {
		aside[i] = table.Spec{Code: table.Del, Table: t.table, Key: aside[i].Key}
	}
	return edit.WriteEach(k.ctx, change, on, aside)
}

// addAside records one side's rows. Under generated keys, a row that the other side has set aside too counts
// once, like the rows that both have added under the old key.
func (k *keySetter) addAside(t *keyChange, rows []table.Spec) {
	if !hiddenkey.Is(t.ours.Key) || !hiddenkey.Is(t.theirs.Key) {
		k.aside = append(k.aside, rows...)
		return
	}
	others := map[string][]int{}
	for i := range k.aside {
		if row := &k.aside[i]; row.Table == t.table {
			common, _ := t.splitFields(row.Fields)
			others[fmt.Sprint(common)] = append(others[fmt.Sprint(common)], i)
		}
	}
	for _, row := range rows {
		common, own := t.splitFields(row.Fields)
		text := fmt.Sprint(common)
		if len(others[text]) == 0 {
			k.aside = append(k.aside, row)
			continue
		}
		twin := &k.aside[others[text][0]]
		twin.Fields, others[text] = append(twin.Fields, own...), others[text][1:]
		slices.SortFunc(twin.Fields, func(a, b value.Field) int { return cmp.Compare(a.Name, b.Name) })
		if row.Key[0].String() < twin.Key[0].String() { // whichever side merges
			twin.Key = row.Key
		}
	}
}

// splitFields separates the fields that both sides have columns for from the others.
func (t *keyChange) splitFields(fields []value.Field) (common, own []value.Field) {
	for _, f := range fields {
		_, inOurs := t.ours.For(f.Name)
		_, inTheirs := t.theirs.For(f.Name)
		if inOurs && inTheirs || f.Name == t.next[0] {
			common = append(common, f)
		} else {
			own = append(own, f)
		}
	}
	return common, own
}

// keyUnder returns the key that a row would have under other columns, if it has values for them.
func keyUnder(columns []string, schema *table.Schema, key []rowkey.Component, row []byte) (other []rowkey.Component, ok bool) {
	for _, name := range columns {
		if at := slices.Index(schema.Key, name); at >= 0 && at < len(key) {
			other = append(other, key[at])
			continue
		}
		column, _ := schema.Column(name)
		enc, _ := table.Lookup(row, column.Field())
		part, ok := format.KeyOf(column.Type, enc)
		if !ok {
			return nil, false
		}
		other = append(other, part)
	}
	return other, true
}

func countSame(fields []value.Field, row []byte) (n int) {
	for _, f := range fields {
		if enc, ok := table.Lookup(row, f.Name); ok && value.Same(enc, f.Enc) {
			n++
		}
	}
	return n
}

// bringBack inserts the rows of a table that setAside has deleted.
func (k *keySetter) bringBack(change *plumbing.Change, on edit.Base, schema *table.Schema, tableName string) error {
	rows := slices.DeleteFunc(slices.Clone(k.aside), func(s table.Spec) bool { return s.Table != tableName })
	for i := range rows {
		rows[i].Fields = slices.DeleteFunc(rows[i].Fields, func(f value.Field) bool { return isDropped(schema, f.Name) })
	}
	return edit.WriteEach(k.ctx, change, on, rows)
}
