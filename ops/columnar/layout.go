package columnar

import (
	"math/big"
	"slices"

	"aergo/internal/codec"
	"aergo/repo/object"
	"aergo/table/decimal"
)

// shareJob asks a worker to group and aggregate the rows in some subtrees ([state.Part]) of a table.
type shareJob struct {
	fields   []Field
	where    []Condition
	by       []int
	measures []Measure
	maxBytes int
	from, to []byte // range of encoded row keys; a nil to means no upper bound

	table    []byte      // prefix of the table's state keys
	contents object.Hash // the repository's ContentVersion
	parts    []object.Hash
}

func (j *shareJob) layout(c *codec.Codec) {
	codec.Slice(c, &j.fields, func(f *Field) { f.layout(c) })
	codec.Slice(c, &j.where, func(w *Condition) {
		codec.Int(c, &w.Column)
		codec.Int(c, &w.Operator)
		codec.Slice(c, &w.Keys, c.Bytes)
	})
	layoutIndexes(c, &j.by, len(j.fields))
	codec.Slice(c, &j.measures, func(m *Measure) {
		codec.Int(c, &m.Function)
		layoutFormula(c, &m.Of)
	})
	codec.Int(c, &j.maxBytes)
	c.Bytes(&j.from)
	c.Bytes(&j.to)
	c.Bytes(&j.table)
	c.Array(j.contents[:])
	codec.Slice(c, &j.parts, func(h *object.Hash) { c.Array(h[:]) })
}

// shareResult is a worker's answer to a [shareJob], which aggregates a part of a table's rows.
type shareResult struct {
	groups *summary // nil if the rows cannot be aggregated
	read   uint64   // rows examined, including filtered ones
}

func (r *shareResult) layout(c *codec.Codec, of *shareJob) {
	codec.Int(c, &r.read)
	codec.Pointer(c, &r.groups, func(s *summary) {
		if c.IsReading() {
			*s = *of.newSummary()
		}
		for _, v := range s.firsts.vectors()[:1+len(s.fields)] {
			v.layout(c)
			c.Check(v.Len() == s.firsts.Len())
		}
		codec.Slice(c, &s.totals, func(t *total) { t.layout(c) })
		c.Check(len(s.totals) == s.firsts.Len()*len(s.measures))
	})
}

func (t *total) layout(c *codec.Codec) {
	codec.Int(c, &t.count)
	layoutNumber(c, &t.sum)
	codec.Pointer(c, &t.extreme, func(e *extremum) { c.Bytes(&e.enc) })
}

func (f *Field) layout(c *codec.Codec) {
	c.String(&f.Name)
	c.Bool(&f.InKey)
	codec.Int(c, &f.Part)
	codec.Int(c, &f.Type)
}

func (v *Vector) layout(c *codec.Codec) {
	c.Bytes(&v.data)
	codec.Slice(c, &v.ends, func(end *uint32) { codec.Int(c, end) })
	c.Bool(&v.irregular)
	c.Check(slices.IsSorted(v.ends) && (v.Len() == 0 || int(v.ends[v.Len()-1]) == len(v.data)))
}

func layoutFormula(c *codec.Codec, p **Formula) {
	codec.Pointer(c, p, func(f *Formula) {
		codec.Int(c, &f.Operator)
		layoutFormula(c, &f.Left)
		layoutFormula(c, &f.Right)
		codec.Int(c, &f.Column)
		layoutNumber(c, &f.Number)
		codec.Int(c, &f.MaxInteger)
	})
}

func layoutNumber(c *codec.Codec, n *decimal.Number) {
	magnitude, isNegative, scale := n.Coefficient().Bytes(), n.Sign() < 0, n.Scale()
	c.Bytes(&magnitude)
	c.Bool(&isNegative)
	codec.Int(c, &scale)
	if !c.IsReading() {
		return
	}

	coefficient := new(big.Int).SetBytes(magnitude)
	if isNegative {
		coefficient.Neg(coefficient)
	}
	*n = decimal.NewFromBig(coefficient, scale)
}

// layoutIndexes encodes or decodes a list of slice indexes, and checks that each is at least 0 and less than
// length.
func layoutIndexes(c *codec.Codec, indexes *[]int, length int) {
	codec.Slice(c, indexes, func(i *int) {
		codec.Int(c, i)
		c.Check(*i >= 0 && *i < length)
	})
}
