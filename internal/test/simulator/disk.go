package simulator

import (
	"bytes"

	"aergo/consensus"
	"aergo/repo/object"
)

// running returns the engine of a host that is up, or nil.
func running(w *world, host int) consensus.Engine { return w.hosts[host].engine }

// compare holds all honest hosts to one state after each block.
func (c *cluster) compare(w *world, host int, id object.Hash) {
	state, ok := running(w, host).State(id)
	digest := object.Sum(state)
	known, seen := c.digests[id]
	if !ok || seen && known != digest {
		w.wrong("host %d: the state after its head %s is %s, another host's was %s", host, id.Short(), digest.Short(), known.Short())
	}
	c.digests[id] = digest
}

// condense returns the records of a host's engine. One that starts from them has to take
// the same for final. It does not know which blocks came in time, so it may choose another
// of two equal heads, and find more final by that.
func (c *cluster) condense(w *world, host int) []consensus.Record {
	e := running(w, host)
	records := e.Records()
	again, err := w.start(host, records)
	if err != nil {
		w.wrong("host %d: does not start from its own records: %v", host, err)
		return nil
	}
	was, is := e.Status(), again.Status()
	at := is.Final
	for range is.FinalHeight - min(is.FinalHeight, was.FinalHeight) {
		at = w.blocks[at].Parent
	}
	if at != was.Final {
		w.wrong("host %d: %s is final at height %d, and from its records %s at height %d",
			host, was.Final.Short(), was.FinalHeight, is.Final.Short(), is.FinalHeight)
	}
	want, _ := e.State(is.Final)
	if got, _ := again.State(is.Final); !bytes.Equal(got, want) {
		w.wrong("host %d: the state after %s is another one from its records", host, is.Final.Short())
	}
	return records
}

// join lets one host start from what another takes for final. It keeps what it promised,
// and the blocks above: nobody else may have the chain that the promise binds it to.
func (c *cluster) join(w *world, host int, disk []consensus.Record) []consensus.Record {
	if host != c.joiner || len(disk) == 0 {
		return nil
	}
	for i := range w.hosts {
		if i == host || !c.honest(i) || running(w, i) == nil {
			continue
		}
		e := running(w, i)
		state, _ := e.State(e.Status().Final)
		records := []consensus.Record{{Kind: consensus.RecordState, Data: state}}
		if disk[0].Kind == consensus.RecordState {
			disk = disk[1:]
		}
		return append(records, disk...)
	}
	return nil
}
