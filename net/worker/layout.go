package worker

import (
	"aergo/internal/codec"
	"aergo/repo/object"
	"aergo/table/execution"
)

// The functions in this file encode and decode the types of package execution, field by field.
// TestLayoutsCoverAllFields fails when a type gains a field.

func layoutBlock(c *codec.Codec, b *execution.Block) {
	codec.Int(c, &b.Height)
	codec.Int(c, &b.TimeMillis)
	c.Array(b.Parent[:])
	c.Array(b.Lineage[:])
	c.String(&b.Governor)
}

func layoutMember(c *codec.Codec, m *execution.Member) {
	c.Array(m.Key[:])
	codec.Slice(c, &m.Roles, c.String)
	c.String(&m.Permission)
	c.Bool(&m.IsTimed)
}

func layoutOutcome(c *codec.Codec, o *execution.Outcome) {
	codec.Int(c, &o.Verdict)
	codec.Pointer(c, &o.Exclusion, func(e *object.Exclusion) { layoutExclusion(c, e) })
	codec.Slice(c, &o.Effects, func(e *execution.Effect) { layoutEffect(c, e) })
	codec.Int(c, &o.CostUnits)
	c.Bytes(&o.Result)
	codec.Slice(c, &o.Events, func(e *execution.Event) {
		c.String(&e.Contract)
		c.String(&e.Name)
		codec.Slice(c, &e.Values, c.Bytes)
	})
	c.String(&o.Place.Contract)
	codec.Int(c, &o.Place.Line)
	c.Bool(&o.Ruled)
	c.Bool(&o.Timed)
	c.Bool(&o.HasDeltas)
}

func layoutExclusion(c *codec.Codec, e *object.Exclusion) {
	codec.Int(c, &e.Index)
	codec.Int(c, &e.Reason)
	codec.Int(c, &e.Op)
	c.Bytes(&e.Key)
	c.String(&e.Field)
	c.Bytes(&e.Found)
	c.Array(e.Block[:])
}

func layoutEffect(c *codec.Codec, e *execution.Effect) {
	c.Bytes(&e.Key)
	codec.Int(c, &e.Kind)
	c.Bool(&e.Ensure)
	c.Bytes(&e.Row)
	codec.Slice(c, &e.Fields, func(f *execution.FieldEffect) {
		c.String(&f.Name)
		codec.Int(c, &f.Kind)
		c.Bytes(&f.Value)
	})
	codec.Int(c, &e.Op)
}
