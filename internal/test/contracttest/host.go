package contracttest

import (
	"maps"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/editions"
)

// Table implements builtin.Host.
func (l *Ledger) Table(name string) (*lang.Table, error) { return l.tables[name], nil }

// Row implements builtin.Host.
func (l *Ledger) Row(t *lang.Table, key []lang.Value) (lang.Row, error) {
	return l.rows[idOf(t, key)], nil
}

// Rows implements builtin.Host. It treats each condition as an equality, and ignores the order of the search.
func (l *Ledger) Rows(t *lang.Table, s lang.Search, fn func(lang.Row) (bool, error)) error {
	prefix := idOf(t, s.Key).key
	var keys []string
	for id, row := range l.rows {
		differs := func(c lang.Condition) bool { return lang.Compare(row.(storedRow)[c.Column], c.Value) != 0 }
		if id.table == t.Name && strings.HasPrefix(id.key, prefix) && !slices.ContainsFunc(s.Where, differs) {
			keys = append(keys, id.key)
		}
	}

	slices.Sort(keys)
	for _, key := range keys {
		if more, err := fn(l.rows[rowID{t.Name, key}]); err != nil || !more {
			return err
		}
	}
	return nil
}

// Rules implements builtin.Host.
func (l *Ledger) Rules() editions.Rules { return editions.Of(l.Edition) }

// Tuple implements builtin.Host. It ignores the types of the key's columns.
func (*Ledger) Tuple(_ *lang.Table, key []lang.Value) ([]byte, error) {
	tuple, _, err := (&relation.Table{}).Tuple(key)
	return tuple, err
}

// RowsBetween implements builtin.Host.
func (l *Ledger) RowsBetween(t *lang.Table, from, to []byte, fn func(lang.Row) (bool, error)) error {
	found := map[string]lang.Row{}
	for id, row := range l.rows {
		if id.table != t.Name {
			continue
		}
		tuple, err := l.Tuple(t, row.(storedRow).key(t))
		if err != nil {
			return err
		}
		if string(tuple) >= string(from) && string(tuple) < string(to) {
			found[string(tuple)] = row
		}
	}

	for _, tuple := range slices.Sorted(maps.Keys(found)) {
		if more, err := fn(found[tuple]); err != nil || !more {
			return err
		}
	}
	return nil
}

// SourceRow implements builtin.Host. It always returns nil, because no call here comes from the source branch
// of a merge.
func (*Ledger) SourceRow(*lang.Table, []lang.Value) (lang.Row, error) { return nil, nil }

// Insert implements builtin.Host.
func (l *Ledger) Insert(t *lang.Table, columns []string, values []lang.Value) error {
	return l.Update(t, make(storedRow, len(t.Columns)), columns, values)
}

// Update implements builtin.Host.
func (l *Ledger) Update(t *lang.Table, row lang.Row, columns []string, values []lang.Value) error {
	changed := slices.Clone(row.(storedRow))
	for i, name := range columns {
		changed[t.ColumnIndex(name)] = values[i]
	}
	l.rows[changed.id(t)] = changed
	return nil
}

// Delete implements builtin.Host.
func (l *Ledger) Delete(t *lang.Table, row lang.Row) error {
	delete(l.rows, row.(storedRow).id(t))
	return nil
}

func (r storedRow) id(t *lang.Table) rowID { return idOf(t, r.key(t)) }

func (r storedRow) key(t *lang.Table) (key []lang.Value) {
	for _, name := range t.Key {
		key = append(key, r[t.ColumnIndex(name)])
	}
	return key
}

// HandOver implements builtin.Host. Every row meets the condition, and none is deleted.
func (l *Ledger) HandOver(t *lang.Table, _, _ string, visit func(lang.Row, bool) error) error {
	return l.Rows(t, lang.Search{}, func(row lang.Row) (bool, error) { return true, visit(row, true) })
}

// Mark implements builtin.Host.
func (l *Ledger) Mark() lang.Mark {
	l.marks = append(l.marks, maps.Clone(l.rows))
	return lang.Mark(len(l.marks) - 1)
}

// Keep implements builtin.Host.
func (l *Ledger) Keep(m lang.Mark) (int, error) {
	l.marks = l.marks[:m]
	return 0, nil
}

// Revert implements builtin.Host.
func (l *Ledger) Revert(m lang.Mark) {
	l.rows = l.marks[m]
	l.marks = l.marks[:m]
}

// Call implements builtin.Host.
func (l *Ledger) Call(contract, function string, _ []lang.Value, _ int) (lang.Value, int, error) {
	l.Calls = append(l.Calls, contract+"."+function)
	return l.Answer, 0, l.Failure
}

// CallAs implements builtin.Host.
func (l *Ledger) CallAs(_, contract, function string, args []lang.Value, limit int) (lang.Value, int, error) {
	return l.Call(contract, function, args, limit)
}

// Emit implements builtin.Host. It drops the event.
func (*Ledger) Emit(string, []lang.Value) error { return nil }

// Caller implements builtin.Host.
func (l *Ledger) Caller() (lang.Value, error) { return Value(l.CallerName), nil }

// SignedAt implements builtin.Host.
func (l *Ledger) SignedAt() lang.Value { return Value(l.Millis) }

// Block implements builtin.Host.
func (l *Ledger) Block() (height, time lang.Value) { return Value(l.Height), Value(l.Millis) }

// Member implements builtin.Host.
func (l *Ledger) Member(name string) lang.Member { return l.Members[name] }

// Administers implements builtin.Host.
func (l *Ledger) Administers() bool { return l.IsAdmin }

// IsClosed implements builtin.Host.
func (l *Ledger) IsClosed(contract string) (bool, error) { return contract != l.OpenContract, nil }

// IsMoved implements builtin.Host.
func (l *Ledger) IsMoved() bool { return l.Moved }

// IsKeyReplaced implements builtin.Host.
func (l *Ledger) IsKeyReplaced() bool { return l.KeyReplaced }

// Lineage implements builtin.Host.
func (*Ledger) Lineage() [32]byte { return Lineage }

// Parent implements builtin.Host.
func (*Ledger) Parent() [32]byte { return [32]byte{} }
