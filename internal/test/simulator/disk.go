package simulator

import (
	"bytes"

	"aergo/consensus"
	"aergo/repo/object"
)

// engineOf returns the engine of a host, or nil if the host is down.
func engineOf(w *world, host int) consensus.Engine { return w.hosts[host].engine }

// checkSameState checks that all honest hosts have the same state after the block id.
func (c *cluster) checkSameState(w *world, host int, id object.Hash) {
	state, ok := engineOf(w, host).State(id)
	digest := object.Sum(state)
	known, seen := c.digests[id]
	if !ok || seen && known != digest {
		w.failf("host %d: the state after its head %s is %s, another host's was %s", host, id.Short(), digest.Short(), known.Short())
	}
	c.digests[id] = digest
}

// condense returns the compacted records of a host's engine, and checks that an engine restarted from them
// agrees on the final block. The restarted engine does not know which blocks arrived on time, so it may
// choose the other of two equal heads, and so finalize more blocks.
func (c *cluster) condense(w *world, host int) []consensus.Record {
	e := engineOf(w, host)
	records := e.Records()
	again, err := w.start(w, host, records)
	if err != nil {
		w.failf("host %d: does not start from its own records: %v", host, err)
		return nil
	}
	was, is := e.Status(), again.Status()
	at := is.Final
	for range is.FinalHeight - min(is.FinalHeight, was.FinalHeight) {
		at = w.blocks[at].Parent
	}
	if at != was.Final {
		w.failf("host %d: %s is final at height %d, and from its records %s at height %d",
			host, was.Final.Short(), was.FinalHeight, is.Final.Short(), is.FinalHeight)
	}
	want, _ := e.State(is.Final)
	if got, _ := again.State(is.Final); !bytes.Equal(got, want) {
		w.failf("host %d: the state after %s is another one from its records", host, is.Final.Short())
	}
	return records
}

// join lets the host that the plan has chosen for joining restart from another host's final state. The
// joining host keeps its own votes and its blocks above that state, because its votes bind it to a chain that
// possibly no other host has.
func (c *cluster) join(w *world, host int, disk []consensus.Record) []consensus.Record {
	if host != c.joiner || len(disk) == 0 {
		return nil
	}
	for i := range w.hosts {
		if i == host || !c.honest(i) || engineOf(w, i) == nil {
			continue
		}
		e := engineOf(w, i)
		state, _ := e.State(e.Status().Final)
		records := []consensus.Record{{Kind: consensus.RecordState, Data: state}}
		if disk[0].Kind == consensus.RecordState {
			disk = disk[1:]
		}
		return append(records, disk...)
	}
	return nil
}
