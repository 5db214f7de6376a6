package cellmerge

// opList holds the ops on a row that one block has and another does not, sorted by position.
type opList struct {
	all     []*CellOp
	byField map[string][]*CellOp // an index of all; nil if there are at most maxScannedOps ops
	byTx    map[Tx][]*CellOp     // likewise, but built on demand
}

// maxScannedOps is the number of ops up to which a scan is cheaper than an index.
const maxScannedOps = 32

func (l *opList) forField(field string) []*CellOp {
	if l.byField == nil {
		return filterOps(l.all, func(a *CellOp) bool { return a.Field == field })
	}
	return l.byField[field]
}

func newOpList(ops ...[]*CellOp) *opList {
	l := &opList{all: sortedOps(ops...)}
	if len(l.all) > maxScannedOps {
		l.byField = map[string][]*CellOp{}
		for _, a := range l.all {
			l.byField[a.Field] = append(l.byField[a.Field], a)
		}
	}
	return l
}

func (l *opList) forTx(tx Tx) []*CellOp {
	if l.byField == nil {
		return filterOps(l.all, func(a *CellOp) bool { return a.Tx == tx })
	}
	if l.byTx == nil {
		l.byTx = map[Tx][]*CellOp{}
		for _, a := range l.all {
			l.byTx[a.Tx] = append(l.byTx[a.Tx], a)
		}
	}
	return l.byTx[tx]
}

// rowPast holds what a merge has learnt about a row's history. None of it depends on which transactions are
// excluded, so a row with many ops keeps it: such a row may be merged again for each transaction that waits.
type rowPast struct {
	lists map[[2]Block]*opList // the results of opsOnlyIn
	// hasOneOrigin is set once a search of the row's hidden history has found no rivals.
	hasOneOrigin bool
	// search is the last search for rivals that has met a creation or a deletion; see Merge.mixesRivals.
	search *rivalry
}
