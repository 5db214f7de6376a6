package optimistic

// Changes calls fn for every key that the last block changed, with its value after the block, in the order in
// which the block first changes them. It fails with the errors of State.Load.
func (e *Engine[K, V]) Changes(fn func(key K, value V)) error {
	if !e.complete {
		return ErrNoResult
	}
	v := View[K, V]{memory: &e.memory, keys: e.keys, state: e.state}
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
			if err != nil {
				return err
			}
			fn(e.keys.key(u), value)
		}
	}
	return nil
}
