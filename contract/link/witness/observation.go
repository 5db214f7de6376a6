package witness

import (
	"math"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo/object"
)

const observationMark = "aergo/observation/v1"

// Observation is the body of a statement about a block of another chain, and about rows as of that block.
type Observation struct {
	link.Block
	Depth uint64 // minimum number of blocks that follow Block
	// IsComplete is set if the statement omits nothing within its scope, which each kind of link defines.
	IsComplete bool
	Rows       *Rows // nil for none
}

// Encode returns o as the body of a statement. It refuses a number that a row cannot store.
func (o *Observation) Encode() (b []byte, err error) {
	var rows []byte
	if o.Rows != nil {
		if rows, err = o.Rows.Encode(); err != nil {
			return nil, err
		}
	}

	b = object.AppendText(object.AppendArray(nil, 8), observationMark)
	b = object.AppendBytes(object.AppendBytes(b, o.ID[:]), o.State[:])
	for _, n := range []uint64{o.Height, o.TimeMillis, o.Depth} {
		b = object.AppendUint(b, n)
	}
	return object.AppendBytes(object.AppendBool(b, o.IsComplete), rows), nil
}

// DecodeObservation is the inverse of Encode, and refuses any other encoding.
func DecodeObservation(body []byte) (o *Observation, err error) {
	r := object.NewReader(body)
	r.ArrayOf(8)
	mark := r.Text(len(observationMark))
	o = &Observation{
		Block: link.Block{ID: r.Hash(), State: r.Hash(), Height: r.UintMax(math.MaxInt64), TimeMillis: r.UintMax(math.MaxInt64)},
		Depth: r.UintMax(link.MaxDepth), IsComplete: r.UintMax(1) == 1,
	}
	rows := r.Bytes(MaxBodyBytes)
	if r.End() != nil || mark != observationMark {
		return nil, lang.Refuse("the statement is not about a block")
	}

	if len(rows) > 0 {
		o.Rows, err = DecodeRows(rows)
	}
	return o, err
}

// ObservedTable returns the table whose rows the witnesses report in an encoded statement, or nil if the
// statement reports no rows.
func ObservedTable(statement []byte) *lang.Table {
	s, err := DecodeStatement(statement)
	if err != nil {
		return nil
	}
	o, err := DecodeObservation(s.Body)
	if err != nil || o.Rows == nil {
		return nil
	}
	return o.Rows.Table
}

// CertifiedObservation returns the [Observation] in an encoded statement. It refuses unless the witnesses'
// vote on the statement has passed, and the witnesses have waited for at least as many further blocks as the
// link currently demands (l.Depth).
func CertifiedObservation(c *builtin.Call, l *link.Link, t *Trust, statement []byte) (*Observation, error) {
	s, err := Certified(c, l, t, statement)
	if err != nil {
		return nil, err
	}
	o, err := DecodeObservation(s.Body)
	if err == nil && o.Depth < l.Depth {
		err = lang.Refuse("the witnesses have waited for %d blocks, but link %s needs %d", o.Depth, l.Name, l.Depth)
	}
	return o, err
}
