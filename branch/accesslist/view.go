package accesslist

import (
	"bytes"
	"slices"

	"aergo/branch/dirtyrows"
	"aergo/repo/object"
)

// Accesses holds the distinct keys that a transaction has touched, in order of first use.
type Accesses struct {
	Read    []string // rows read but not written
	Written []string
	Below   []string // scanned key prefixes
	// IsPartial is set if the keys do not fit an access list: there are too many, or one is empty or too
	// long.
	IsPartial bool
}

// add adds k to keys, which is one of the slices of t, unless t has stopped recording keys (t.IsPartial). It
// returns k as a string.
func (t *Accesses) add(keys *[]string, k []byte) string {
	if t.IsPartial {
		return string(k)
	}
	if i := index(*keys, k); i >= 0 {
		return (*keys)[i]
	}
	*keys = append(*keys, string(k))
	t.IsPartial = len(k) == 0 || len(k) > object.MaxAccessKeyBytes || len(t.Read)+len(t.Written)+len(t.Below) > object.MaxAccessList
	return (*keys)[len(*keys)-1]
}

func index(keys []string, k []byte) int {
	return slices.IndexFunc(keys, func(known string) bool { return known == string(k) })
}

// unitView is an *optimistic.View[unit, content]. Behind an interface, the generic engine is compiled
// once, and not again in each of the many packages whose types lead to View.
type unitView interface {
	Worker() int
	Read(unit) (content, error)
	Write(unit, content)
	Delta(unit, content)
}

// View is the state that one execution of a transaction sees when no access list restricts it. It includes
// the changes of earlier transactions as far as they are known. A transaction must do all reads before its
// writes. Returned rows are never modified.
type View struct {
	before  *windowBase
	units   unitView
	touched *Accesses

	// window holds all changes made so far by the group of transactions that is now running. It is filled
	// once the current transaction's keys no longer fit an access list (Accesses.IsPartial). From then on the
	// view tells the engine that it depends on all rows at once, instead of on each row that it reads. That
	// bounds the engine's memory.
	window    []dirtyrows.Entry
	hasWindow bool
}

// begin resets the view for a new execution of a transaction, whose reads and writes are recorded in t.
func (v *View) begin(units unitView, t *Accesses) {
	*t = Accesses{Read: t.Read[:0], Written: t.Written[:0], Below: t.Below[:0]}
	*v = View{before: v.before, units: units, touched: t}
}

// Worker returns the index of the pool's worker that runs the execution. Concurrent executions have different
// indices.
func (v *View) Worker() int { return v.units.Worker() }

// Row returns a row, and whether it exists.
func (v *View) Row(k []byte) ([]byte, bool, error) {
	u := unit{key: v.touched.add(&v.touched.Read, k)}
	if !v.touched.IsPartial {
		c, err := v.units.Read(u)
		return c.row.Data, c.row.Exists, err
	}

	own, err := v.changesBelow(k)
	if err != nil {
		return nil, false, err
	}
	if len(own) > 0 && bytes.Equal(own[0].Key, k) {
		return own[0].Data, own[0].Exists, nil
	}
	c, err := v.before.Load(u)
	return c.row.Data, c.row.Exists, err
}

// Exists reports whether a row exists.
func (v *View) Exists(k []byte) (bool, error) {
	_, exists, err := v.Row(k)
	return exists, err
}

// Rows calls fn for the rows whose keys begin with a prefix, in the order of keys, until it returns false.
func (v *View) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	v.touched.add(&v.touched.Below, prefix)
	own, err := v.changesBelow(prefix)
	if err != nil {
		return err
	}
	get := func(k []byte) (dirtyrows.Row, bool) { return v.before.rows.Get(string(k)) }
	changed := dirtyrows.Layer{Each: v.before.rows.Each(prefix), Get: get, Indexes: &v.before.indexes, Recent: own}
	return dirtyrows.ScanLazy(v.before.ctx, changed, v.before.base, prefix, fn)
}

// changesBelow returns, in ascending order, the rows with the given key prefix that earlier transactions have
// changed. Only the transactions in the current window are considered.
func (v *View) changesBelow(prefix []byte) ([]dirtyrows.Entry, error) {
	if !v.touched.IsPartial {
		c, err := v.units.Read(v.before.unitAbove(prefix))
		return c.changes.newest(prefix), err
	}

	if !v.hasWindow {
		c, err := v.units.Read(unit{isPrefix: true})
		if err != nil {
			return nil, err
		}
		v.window, v.hasWindow = c.changes.newest(nil), true
	}
	from, _ := slices.BinarySearchFunc(v.window, prefix, func(e dirtyrows.Entry, k []byte) int { return bytes.Compare(e.Key, k) })
	to := from
	for to < len(v.window) && bytes.HasPrefix(v.window[to].Key, prefix) {
		to++
	}
	return v.window[from:to], nil
}

// Claim returns a row that the transaction intends to change. The row counts as written even if Write is
// never called.
func (v *View) Claim(k []byte) (dirtyrows.Row, error) {
	data, exists, err := v.Row(k)
	t := v.touched
	if i := index(t.Read, k); i >= 0 && !t.IsPartial {
		t.Written = append(t.Written, t.Read[i])
		t.Read = slices.Delete(t.Read, i, i+1)
	}
	return dirtyrows.Row{Data: data, Exists: exists}, err
}

// Write sets the row with the key k, which the transaction has read through [View.Claim]. The view retains
// row.Data.
func (v *View) Write(k []byte, row dirtyrows.Row) {
	name := string(k)
	v.units.Write(unit{key: name}, content{row: row})

	delta := content{changes: &change{Entry: dirtyrows.Entry{Key: bytes.Clone(k), Row: row}}}
	for _, n := range v.before.lengths {
		if n <= len(name) {
			v.units.Delta(unit{key: name[:n], isPrefix: true}, delta)
		}
	}
}
