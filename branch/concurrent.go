package branch

// maxSpareTransactions limits the size of the working memory that is kept for another block.
const maxSpareTransactions = 1 << 13

// ForConcurrentChecks returns a copy of l for validating many blocks, several at a time. They do not wait for
// each other's workers, and reuse each other's working memory.
func (l *Ledger) ForConcurrentChecks() *Ledger {
	own := *l
	own.Workers, own.spareStages = l.Workers.Borrow(), make(chan *stage, l.Workers.Workers())
	return &own
}

// takeStage returns a stage that no executor uses.
func (l *Ledger) takeStage() *stage {
	select {
	case s := <-l.spareStages:
		return s
	default:
		return newStage(l.Runtime, l.Workers.Workers())
	}
}

func (l *Ledger) releaseStage(s *stage) {
	if cap(s.txs)+cap(s.tail.txs) > maxSpareTransactions {
		return
	}
	select {
	case l.spareStages <- s:
	default:
	}
}
