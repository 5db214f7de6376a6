package execution

import "math"

// Growth accumulates an upper bound on how much a block's transactions lengthen one row: see
// Access.GrowBytes. The zero value is ready to use.
type Growth struct {
	bytes  int64
	fields []fieldGrowth
}

type fieldGrowth struct {
	name  string
	bytes int
}

// Add counts an access to the row.
func (g *Growth) Add(a *Access) {
	if a.GrowBytes == 0 {
		return
	}
	if a.Part != PartField {
		g.bytes += int64(a.GrowBytes)
		return
	}
	for i := range g.fields {
		f := &g.fields[i]
		if f.name == a.Field {
			g.bytes += int64(max(0, a.GrowBytes-f.bytes))
			f.bytes = max(f.bytes, a.GrowBytes)
			return
		}
	}
	g.fields = append(g.fields, fieldGrowth{a.Field, a.GrowBytes})
	g.bytes += int64(a.GrowBytes)
}

// Bytes returns the upper bound on the row's growth, in bytes. It is capped far above the size of any row, so
// that a caller can add a row's size to it even where int has 32 bits.
func (g *Growth) Bytes() int { return int(min(g.bytes, math.MaxInt/2)) }

// Reset clears the bound that g has accumulated on how much longer a row becomes, and keeps g's buffer for
// reuse.
func (g *Growth) Reset() { g.bytes, g.fields = 0, g.fields[:0] }
