package cellmerge

import (
	"maps"
	"slices"

	"aergo/repo/object"
	"aergo/table/value"
)

// Incoming is a transaction that a merge brings.
type Incoming struct {
	Tx
	Rows []string // that its acts are on
}

// Obstacle is the cell because of which a transaction waits.
type Obstacle struct {
	Row, Field string
	// isFirm says that the target itself is in the way, so that it does not help if others wait.
	isFirm bool
}

// Trial runs what a merge has come to so far, by the rules of its tables and contracts.
type Trial interface {
	// All runs the transactions that are not left, in their order, and returns those that are refused.
	All() []Tx
	// Might says whether a refused transaction is worth another try behind all others.
	Might(t Incoming) bool
	// Late runs a transaction behind all others, and says whether it holds. before are its rows without it.
	Late(t Incoming, before []*Merged) bool
}

// Hold finds the transactions that wait, by rule 8, and adds them to Left. It returns what is in the way of
// each; nil for those that the trial has refused. Each of them is tried once more in the end, the oldest
// first, so that none waits for another one that waits itself.
func (m *Merge) Hold(incoming []Incoming, trial Trial) map[Tx]*Obstacle {
	waiting := map[Tx]*Obstacle{}
	byRow, byTx := map[string][]Incoming{}, map[Tx]Incoming{}
	for _, t := range incoming {
		byTx[t.Tx] = t
		for _, row := range t.Rows {
			byRow[row] = append(byRow[row], t)
		}
	}

	for doubtful := incoming; ; {
		found := map[Tx]*Obstacle{}
		for _, t := range doubtful {
			if o := m.Obstacle(t); o != nil {
				found[t.Tx] = o
			}
		}
		if len(found) == 0 {
			for _, tx := range trial.All() {
				found[tx] = nil
			}
		}
		if len(found) == 0 {
			break
		}
		changed := map[string]bool{}
		for tx, o := range found {
			waiting[tx] = o
			m.Leave(tx, byTx[tx].Rows, true)
			for _, row := range byTx[tx].Rows {
				changed[row] = true
			}
		}
		doubtful = nil
		for row := range changed {
			doubtful = append(doubtful, byRow[row]...)
		}
	}

	for _, t := range incoming {
		if o, waits := waiting[t.Tx]; waits && (o == nil && trial.Might(t) || o != nil && !o.isFirm) && m.retry(t, byRow, trial) {
			delete(waiting, t.Tx)
		}
	}
	return waiting
}

// Leave excludes a transaction on some rows from the merge, or includes it again.
func (m *Merge) Leave(tx Tx, rows []string, left bool) {
	if m.Left[tx] = left; !left {
		delete(m.Left, tx)
	}
	m.Forget(rows)
}

// Forget discards the merged result of rows, since something that they depend on has changed.
func (m *Merge) Forget(rows []string) {
	for _, row := range rows {
		delete(m.rows, row)
	}
}

// retry takes in a transaction that waits if it holds and is in nobody's way, and says whether it has.
func (m *Merge) retry(t Incoming, byRow map[string][]Incoming, trial Trial) bool {
	before := make([]*Merged, len(t.Rows))
	for i, row := range t.Rows {
		before[i] = m.Row(row)
	}
	m.Leave(t.Tx, t.Rows, false)
	isStopped := func(row string) bool {
		return slices.ContainsFunc(byRow[row], func(other Incoming) bool { return m.Obstacle(other) != nil })
	}
	if m.Obstacle(t) == nil && !slices.ContainsFunc(t.Rows, isStopped) && trial.Late(t, before) {
		return true
	}
	m.Left[t.Tx] = true
	for i, row := range t.Rows {
		m.rows[row] = before[i]
	}
	return false
}

// Obstacle returns what keeps a transaction from arriving as a whole, nil if nothing does or it is left.
func (m *Merge) Obstacle(t Incoming) *Obstacle {
	if m.Left[t.Tx] || m.Insisted[t.Tx] {
		return nil
	}
	for _, key := range t.Rows {
		row := m.Row(key)
		for _, a := range row.actsOf(t.Tx) {
			if row.choosesLeft(a) {
				return &Obstacle{Row: key, Field: a.Field}
			}
			if a.Whole == (object.Hash{}) {
				continue
			}
			if field, is := row.inTheWay(a); is {
				shown := row.Cells[field][0]
				return &Obstacle{Row: key, Field: field, isFirm: !a.Exact && (shown.By == Tx{} || m.Has(m.Ours, shown.By))}
			}
		}
	}
	return nil
}

// choosesLeft says whether an act chooses a value that a transaction has written or added to which the merge
// goes without. It would bring a part of that.
func (r *Merged) choosesLeft(a *Act) bool {
	m := r.merge
	if len(m.Left) == 0 || a.Kind != Write {
		return false
	}
	if a.deletes() {
		isInIt := func(d *Act) bool { return d.adds() && m.Left[d.Tx] && m.sawAct(a, d) }
		for field, cell := range m.Open(m.Before(a.Tx), m.key) {
			if m.Left[cell[0].By] || slices.ContainsFunc(m.own(1).of(field), isInIt) {
				return true
			}
		}
	}
	// Every edit says that the row is there, and is no choice for that.
	if a.Field == Existence && (!a.Chooses || len(r.actsOf(a.Tx)) > 1 && !a.Makes) {
		return false
	}
	return slices.ContainsFunc(m.own(1).of(a.Field), func(w *Act) bool {
		return m.Left[w.Tx] && m.isChoice(a) && !m.bringsBack(a) && (w.adds() && m.sawAct(a, w) || !w.adds() && m.isChosenBy(a, w))
	})
}

// inTheWay returns the cell because of which an act of a transaction that belongs together would not show,
// or was done already.
func (r *Merged) inTheWay(a *Act) (field string, is bool) {
	m := r.merge
	cell := r.Cells[a.Field]
	at := slices.IndexFunc(cell, func(x Alternative) bool { return x.By == a.Tx })
	counts := func() bool {
		isLater := func(w *Act) bool { // a number that is chosen has its additions in it
			return w.Kind == Write && !m.Left[w.Tx] && m.sawAct(w, a) && !(a.adds() && m.isChoice(w))
		}
		return !slices.ContainsFunc(m.own(1).of(a.Field), isLater)
	}

	switch {
	case cell == nil:
		return "", false
	case r.IsHidden() && !a.deletes():
		isErased := func(x Alternative) bool { return x.Value == nil && x.By != (Tx{}) && m.Saw(x.By, a.Tx) }
		return Existence, counts() && !slices.ContainsFunc(r.Cells[Existence], isErased)
	case a.Exact && (a.Field != Existence || a.deletes()) && counts() && !r.isAsOnSource(a):
		return a.Field, true
	case a.Field == Existence && a.Replaces: // it has written the fields that it leaves out
		isListed := func(x Alternative) bool { return x.By == a.Tx && x.Value == nil }
		for _, field := range slices.Sorted(maps.Keys(r.Open)) {
			if slices.ContainsFunc(r.Open[field].Listed(), isListed) {
				return field, true
			}
		}
		return "", false
	case at < 0 || a.Field == Existence && !a.deletes():
		return "", false
	case !value.Equal(cell[at].Value, cell.Shown()):
		return a.Field, true
	}
	// Equal values are one, but two who have moved one thing have not done the same.
	return a.Field, slices.ContainsFunc(cell, func(x Alternative) bool {
		others := r.actsOf(x.By)
		return value.Equal(x.Value, cell.Shown()) && len(others) > 0 && !m.Has(m.Theirs, x.By) && others[0].Whole != a.Whole
	})
}

// isAsOnSource says whether the cell of an exact act is what the source has, and the target has not done the
// same by itself.
func (r *Merged) isAsOnSource(a *Act) bool {
	isSame := func(b *Act) bool { return !r.merge.Left[b.Tx] && b.Kind == a.Kind && value.Equal(b.Value, a.Value) }
	if a.Kind != Add && a.adds() && slices.ContainsFunc(r.merge.own(0).of(a.Field), isSame) {
		return false
	}
	return r.Cells[a.Field].alike(r.merge.at(r.merge.Theirs).cell(a.Field)) || r.Theirs.Fields == nil && a.Field != Existence
}
