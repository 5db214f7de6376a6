package optimistic

import "aergo/dtt"

// Changes calls fn for every piece of state ([dtt.Unit]) that the last block changed, with its value after
// the block, in the order in which the block first changes them. It fails with the errors of Ledger.Load and
// of fn.
func (e *Engine[V]) Changes(fn func(u dtt.Unit, value V) error) error {
	if !e.complete {
		return ErrNoResult
	}
	v := View[V]{memory: &e.memory, ledger: e.ledger}
	for tx := range e.records[:e.ran] {
		changes := e.records[tx].Load().changes
		for i := range changes {
			u := changes[i].unit
			cell := e.memory.cell(u)
			if cell.versions[0].tx != uint32(tx) {
				continue
			}
			s := cell.read(noTx, v.deltas)
			value, err := v.resolve(u, &s)
			if err == nil {
				err = fn(u, value)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
