package accesslist

import (
	"bytes"
	"slices"

	"aergo/branch/dirtyrows"
	"aergo/dtt/optimistic"
	"aergo/repo/object"
)

// Touched is what a transaction has touched, each key once, in the order in which it has first done so.
type Touched struct {
	Read    []string // rows that it has read and not written
	Written []string
	Below   []string // prefixes that it has scanned
	// IsPartial says that it has touched more than a list can hold, or a key that no list can.
	IsPartial bool
}

// note adds a key to one of the three, if there is room, and returns it as a string.
func (t *Touched) note(keys *[]string, k []byte) string {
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

// View is the state as one execution of a transaction sees it: all of it, as the transactions before have
// left it as far as is known. The transaction reads first, and then writes. What the view returns never
// changes.
type View struct {
	before  *settled
	units   *optimistic.KeyView[unit, content]
	touched *Touched

	// window has all changes of the window so far, once the transaction has touched more than a list holds.
	// From then on it reads the unit of all rows: so the engine need not remember each, and its memory is
	// bounded.
	window    []dirtyrows.Entry
	hasWindow bool
}

// begin readies the view for an execution, which notes what it touches in t.
func (v *View) begin(units *optimistic.KeyView[unit, content], t *Touched) {
	*t = Touched{Read: t.Read[:0], Written: t.Written[:0], Below: t.Below[:0]}
	*v = View{before: v.before, units: units, touched: t}
}

// Worker returns the number of the worker, below that of the pool's: no two executions have the same one at
// once.
func (v *View) Worker() int { return v.units.Worker() }

// Row returns a row, and false if it is absent.
func (v *View) Row(k []byte) ([]byte, bool, error) {
	u := unit{key: v.touched.note(&v.touched.Read, k)}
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

// Exists says whether a row is there.
func (v *View) Exists(k []byte) (bool, error) {
	_, exists, err := v.Row(k)
	return exists, err
}

// Rows calls fn for the rows whose keys begin with a prefix, in the order of keys, until it returns false.
func (v *View) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	v.touched.note(&v.touched.Below, prefix)
	own, err := v.changesBelow(prefix)
	if err != nil {
		return err
	}
	return dirtyrows.OverEach(v.before.ctx, v.before.rows.Each(prefix, own), v.before.base, prefix, fn)
}

// changesBelow returns the rows below a prefix that earlier transactions of the window have changed,
// ascending.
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

// Claim returns a row that the transaction wants to change. It counts as written even if nothing comes of
// that.
func (v *View) Claim(k []byte) (dirtyrows.Row, error) {
	data, exists, err := v.Row(k)
	t := v.touched
	if i := index(t.Read, k); i >= 0 && !t.IsPartial {
		t.Written = append(t.Written, t.Read[i])
		t.Read = slices.Delete(t.Read, i, i+1)
	}
	return dirtyrows.Row{Data: data, Exists: exists}, err
}

// Write changes a row that has been claimed. The view keeps the row's data.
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
