package optimistic

import "aergo/dtt"

// Lists resets b, and uses it to build the access lists of the block that e has run most recently.
func (e *Engine[V]) Lists(b *dtt.ListBuilder) (*dtt.Lists, error) {
	return e.lists(b, func(u dtt.Unit) dtt.Unit { return u })
}

func (e *Engine[V]) lists(b *dtt.ListBuilder, number func(dtt.Unit) dtt.Unit) (*dtt.Lists, error) {
	b.Reset()
	if !e.complete {
		return nil, ErrNoResult
	}
	for tx := range e.records[:e.ran] {
		r := e.records[tx].Load()
		b.Begin()
		for i := range r.reads {
			b.Add(number(r.reads[i].unit), dtt.Read)
		}
		for i := range r.changes {
			mode := dtt.Write
			if r.changes[i].kind == kindDelta {
				mode = dtt.Delta
			}
			b.Add(number(r.changes[i].unit), mode)
		}
	}
	return b.Lists()
}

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
