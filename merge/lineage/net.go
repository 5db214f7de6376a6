package lineage

import (
	"bytes"
	"slices"

	"aergo/merge/cellwise"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// A Net adds up the effects of transactions, to find out whether they cancel out. In doubt they do not.
type Net struct {
	rows      map[string]*netRow // only rows that differ from how they were found
	isUnknown bool
}

type netRow struct {
	isCreated bool
	deleted   []byte              // the version of the row, if it was deleted
	sums      map[string][]byte   // by field
	writes    map[string]netWrite // by field
}

// netWrite holds the hashes of the first value that was seen in a field, and of the last that was written.
type netWrite struct{ seen, written []byte }

// IsZero reports whether the transactions so far leave every row as they found it.
func (n *Net) IsZero() bool { return !n.isUnknown && len(n.rows) == 0 }

// Add adds the next transaction.
func (n *Net) Add(c *cellwise.Change) {
	n.isUnknown = n.isUnknown || c.Ops == nil
	if n.rows == nil {
		n.rows = map[string]*netRow{}
	}
	for i := 0; i < len(c.Ops) && !n.isUnknown; i++ {
		op := &c.Ops[i]
		row := n.rows[string(op.Key)]
		if row == nil {
			row = &netRow{sums: map[string][]byte{}, writes: map[string]netWrite{}}
			n.rows[string(op.Key)] = row
		}
		n.isUnknown = !row.add(op)
		if row.isUnchanged() {
			delete(n.rows, string(op.Key))
		}
	}
}

func (r *netRow) isUnchanged() bool {
	return !r.isCreated && r.deleted == nil && len(r.sums)+len(r.writes) == 0
}

// add reports whether it can tell the effect of op.
func (r *netRow) add(op *operation.Op) bool {
	switch {
	case r.isCreated:
		r.isCreated = op.Code != operation.Del
		return true
	case op.Flags&(operation.Create|operation.Force) != 0:
		return false
	case r.deleted != nil:
		r.isCreated = !r.restore(op)
		return !r.isCreated || op.MakesRow()
	case op.MakesRow():
		r.isCreated = true
		return true
	case op.Code == operation.Del && r.isUnchanged():
		r.deleted = op.RowSeen
		return true
	case op.Code == operation.Incr:
		return !slices.ContainsFunc(op.Fields, func(f operation.Arg) bool { return !r.increment(f) })
	case op.Code == operation.Put:
		return !slices.ContainsFunc(op.Fields, func(f operation.Arg) bool { return !r.write(f) })
	}
	return false
}

func (r *netRow) restore(op *operation.Op) bool {
	if row := encodeFields(op); row == nil || !bytes.Equal(rowcodec.VersionOf(row), r.deleted) {
		return false
	}
	r.deleted = nil
	return true
}

func (r *netRow) increment(f operation.Arg) bool {
	zero := value.AppendInt(nil, 0)
	if r.sums[f.Name] == nil {
		r.sums[f.Name] = zero
	}
	sum, err := value.Add(r.sums[f.Name], f.Value)
	r.sums[f.Name] = sum
	if value.Equal(sum, zero) {
		delete(r.sums, f.Name)
	}
	return err == nil
}

func (r *netRow) write(f operation.Arg) bool {
	w, ok := r.writes[f.Name]
	if !ok {
		w = netWrite{f.Seen, f.Seen}
	}
	follows := bytes.Equal(w.written, f.Seen)
	w.written = operation.SeenHash(f.Value)
	r.writes[f.Name] = w
	if bytes.Equal(w.seen, w.written) {
		delete(r.writes, f.Name)
	}
	return follows
}
