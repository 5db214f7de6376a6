package migrating

import (
	"cmp"
	"maps"
	"slices"

	"aergo/table/operation"
)

// Migrations that share no table have nothing to do with each other. Each side may have one of them, and rows
// that the other one has missed. No single order of the two sides is then right for both tables.

// Split divides the work into parts whose data steps share no table, in the order of their first tables. In
// each part, the data steps of the others are ordinary transactions.
func (w *Work) Split() (parts []*Work) {
	var sets []map[string]bool
	for _, x := range slices.Concat(w.steps[:]...) {
		if len(x.tables) == 0 {
			continue
		}
		joined := maps.Clone(x.tables)
		if x.twin != nil {
			maps.Copy(joined, x.twin.tables)
		}
		own := maps.Clone(joined)
		sets = slices.DeleteFunc(sets, func(set map[string]bool) bool {
			isShared := overlap(set, own)
			if isShared {
				maps.Copy(joined, set)
			}
			return isShared
		})
		sets = append(sets, joined)
	}

	owners := map[string]*Work{}
	for _, set := range sets {
		part := w.restrictTo(set)
		part.owners = owners
		for id := range set {
			owners[id] = part
		}
		parts = append(parts, part)
	}
	slices.SortFunc(parts, func(a, b *Work) int { return cmp.Compare(a.Name, b.Name) })
	return parts
}

func overlap(a, b map[string]bool) bool {
	for id := range a {
		if b[id] {
			return true
		}
	}
	return false
}

// restrictTo returns the part that has the data steps on some tables.
func (w *Work) restrictTo(tables map[string]bool) *Work {
	part := *w
	part.Tables, part.Name = tables, slices.Min(slices.Collect(maps.Keys(tables)))
	copies := map[*step]*step{}
	for side, steps := range w.steps {
		part.steps[side] = make([]*step, len(steps))
		for i, x := range steps {
			copies[x] = new(*x)
			part.steps[side][i] = copies[x]
		}
	}

	isOwn := func(x *step) bool {
		return overlap(x.tables, tables) || x.hasOp(func(op *operation.Op) bool { return tables[op.Table] })
	}
	for x, c := range copies {
		if !overlap(x.tables, tables) {
			c.tables = nil
		}
		c.twin = nil
		if x.twin != nil && (x.twin.first().Tx == x.first().Tx || isOwn(x) || isOwn(x.twin)) {
			c.twin = copies[x.twin]
		}
	}
	return &part
}

// claim adds a table to w.Tables, unless another part has it.
func (w *Work) claim(id string) bool {
	if owner := w.owners[id]; owner != nil && owner != w {
		return false
	}
	w.Tables[id], w.owners[id] = true, w
	return true
}
