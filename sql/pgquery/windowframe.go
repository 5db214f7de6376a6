package pgquery

import (
	"sort"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// windowFrame says which rows of its partition a window function sees for a row.
type windowFrame struct {
	unit, exclusion string // as in pgparse.Frame
	start, end      frameBound
	key             sortKey // for RANGE with an offset
}

type frameBound struct {
	kind   pgparse.BoundKind
	offset *expr
	count  int // the offset of ROWS and GROUPS
	// For a RANGE bound, limit computes the boundary value by shifting a row's ORDER BY value by the offset,
	// and widen converts an ORDER BY value to the type of that boundary.
	limit, widen func(v value) value
	compare      func(a, b value) int
	isNegative   *expr
}

func (c *compiler) windowFrame(given *pgparse.Frame, w *windowCall, sc *scope) windowFrame {
	if given == nil {
		return windowFrame{unit: "range", start: frameBound{kind: pgparse.UnboundedPreceding}, end: frameBound{kind: pgparse.CurrentRow}}
	}
	f := windowFrame{unit: given.Unit, exclusion: given.Exclusion}
	order := w.keys[w.partition:]
	if given.Start.Kind > given.End.Kind || given.Start.Kind == pgparse.UnboundedFollowing || given.End.Kind == pgparse.UnboundedPreceding {
		panic(errorf(codeWindowing, "the frame of a window must not start after its end"))
	}
	if f.unit == "groups" && len(order) == 0 {
		panic(errorf(codeWindowing, "GROUPS mode requires an ORDER BY clause"))
	}

	compile := func(b pgparse.Bound) frameBound {
		out := frameBound{kind: b.Kind}
		if b.Offset == nil {
			return out
		}
		out.offset = c.expr(b.Offset, sc.in("window frames"))
		if len(out.offset.uses) > 0 {
			panic(errorf(codeColumnReference, "the offset of a window frame must not contain variables"))
		}
		if f.unit != "range" {
			out.offset = c.require(out.offset, pgtype.Int8, "ROWS")
			return out
		}
		if len(order) != 1 {
			panic(errorf(codeWindowing, "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column"))
		}
		f.key = order[0]
		c.rangeBound(&out, w.inputs[f.key.at].typ, f.key.isDescending)
		return out
	}
	f.start = compile(given.Start)
	f.end = compile(given.End)
	return f
}

// rangeBound prepares the arithmetic of RANGE n PRECEDING over values of a type.
func (c *compiler) rangeBound(b *frameBound, t pgtype.Type, isDescending bool) {
	wide, distance, zero := t, pgtype.Interval, "0 seconds"
	switch {
	case isInteger(t):
		if b.offset.typ == pgtype.Unknown {
			b.offset = c.implicit(b.offset, t)
		}
		if !isInteger(b.offset.typ) {
			panic(unsupported("RANGE over %s with an offset of type %s", t, b.offset.typ))
		}
		wide, distance, zero = pgtype.Numeric, pgtype.Numeric, "0" // numeric arithmetic cannot overflow
	case t == pgtype.Numeric:
		distance, zero = t, "0"
	case t == pgtype.Float4, t == pgtype.Float8:
		wide, distance, zero = pgtype.Float8, pgtype.Float8, "0"
	case t == pgtype.Date:
		wide = pgtype.Timestamp
	case t != pgtype.Timestamp && t != pgtype.TimestampZ && t != pgtype.Interval:
		panic(unsupported("RANGE with an offset over %s", t))
	}
	if b.offset.typ != pgtype.Unknown && !pgtype.CanCast(b.offset.typ, distance, pgtype.Implicit) {
		panic(unsupported("RANGE over %s with an offset of type %s", t, b.offset.typ))
	}
	b.offset = c.implicit(b.offset, distance)
	b.isNegative = c.operator("<", b.offset, constant(pgtype.Unknown, zero))

	operator := "+"
	if b.kind == pgparse.Preceding != isDescending {
		operator = "-"
	}
	f := newFrame(1)
	widened := c.implicit(slot(f, 0, Column{Type: t, Mod: pgtype.NoMod}), wide)
	of := func(x *expr) func(value) value {
		return func(v value) value {
			f.useOwnRow()[0] = v
			return x.eval()
		}
	}
	b.widen, b.limit = of(widened), of(c.operator(operator, widened, b.offset))
	b.compare = must(pgtype.Comparer(wide))
}

func (f *windowFrame) evaluateOffsets() {
	for _, b := range [...]*frameBound{&f.start, &f.end} {
		if b.offset == nil {
			continue
		}
		v := b.offset.eval()
		if v == nil {
			panic(errorf(codeNullValue, "frame offset must not be null"))
		}
		n, _ := v.(int64)
		if n < 0 || b.isNegative != nil && isTrue(b.isNegative.eval()) {
			panic(errorf(codeFrameOffset, "frame offset must not be negative"))
		}
		b.count = int(min(n, 1<<30)) // more rows than a partition has, and no overflow in locate
		if b.kind == pgparse.Preceding {
			b.count = -b.count
		}
	}
}

// bounds returns the first row of the frame of row i, and the row after its last.
func (f *windowFrame) bounds(p *partition, i int) (from, to int) {
	from = f.locate(&f.start, p, i, 0)
	return from, max(from, f.locate(&f.end, p, i, 1))
}

// locate returns the index of the first row at the bound b if past is 0, and of the first row after b if past
// is 1.
func (f *windowFrame) locate(b *frameBound, p *partition, i, past int) int {
	switch {
	case b.kind == pgparse.UnboundedPreceding:
		return 0
	case b.kind == pgparse.UnboundedFollowing:
		return len(p.rows)
	case f.unit == "rows":
		return min(max(i+b.count+past, 0), len(p.rows))
	case f.unit == "groups":
		return p.starts[min(max(p.peers[i]+b.count+past, 0), len(p.starts)-1)]
	case b.kind == pgparse.CurrentRow || p.rows[i][f.key.at] == nil:
		return p.starts[p.peers[i]+past]
	}

	key, limit := f.key, b.limit(p.rows[i][f.key.at])
	key.compare = b.compare
	return sort.Search(len(p.rows), func(at int) bool {
		order := key.order(b.widen(p.rows[at][key.at]), limit)
		return order > 0 || order == 0 && past == 0
	})
}

// excludes reports whether EXCLUDE removes the row with index at from the frame of row i.
func (f *windowFrame) excludes(p *partition, i, at int) bool {
	switch f.exclusion {
	case "current":
		return at == i
	case "group":
		return p.peers[at] == p.peers[i]
	case "ties":
		return at != i && p.peers[at] == p.peers[i]
	}
	return false
}
