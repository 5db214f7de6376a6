package dtt

import "slices"

// reducer removes from access lists the pieces of state ([Unit]) that cannot cause a conflict: units that
// only one transaction accesses, that are only read, or that only receive commuting changes such as
// increments. It renumbers the rest in order of first access, which makes the planner's tables small and
// cache-friendly. It reuses its memory.
type reducer struct {
	units    []unitUsage
	stamp    uint32
	starts   []uint32
	accesses []Access
}

// unitUsage records how a [Unit] is accessed, while a reducer shrinks access lists to smaller lists with the
// same conflicts.
type unitUsage struct {
	tag uint32 // stamp<<2 | OR of the modes
	id  uint32 // the new number; until that is assigned, a marker for whether the unit is accessed once or more often
}

const (
	once  = none - 1
	often = none
)

// reduce returns smaller access lists that have the same conflicts as l. Unlike in other Lists, a
// transaction's accesses are not sorted by [Unit].
func (r *reducer) reduce(l *Lists) *Lists {
	if len(r.units) < l.units || r.stamp == maxStamp {
		r.units, r.stamp = make([]unitUsage, l.units), 0
	}
	r.stamp++
	for _, a := range l.accesses {
		u := &r.units[a.Unit()]
		if u.tag>>2 != r.stamp {
			*u = unitUsage{r.stamp<<2 | uint32(a.Mode()), once}
			continue
		}
		u.tag |= uint32(a.Mode())
		u.id = often
	}
	n, next := l.Len(), uint32(0)
	r.starts = append(slices.Grow(r.starts[:0], n+1), 0)
	r.accesses = slices.Grow(r.accesses[:0], len(l.accesses))
	for tx := range n {
		for _, a := range l.At(tx) {
			u := &r.units[a.Unit()]
			if u.id == once || Mode(u.tag&3) != Write {
				continue
			}
			if u.id == often {
				u.id = next
				next++
			}
			r.accesses = append(r.accesses, access(Unit(u.id), a.Mode()))
		}
		r.starts = append(r.starts, uint32(len(r.accesses)))
	}
	return &Lists{r.starts, r.accesses, int(next)}
}
