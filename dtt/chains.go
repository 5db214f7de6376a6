package dtt

// chains computes the longest chain of conflicts among transactions that are added in order. The total cost
// of that chain is a lower bound on the running time of any transaction tree on any number of workers, unless
// the tree has cuts, which let dependent transactions run in parallel.
type chains struct {
	units []chain
	pass  uint32
}

// chain tracks the times at which the accesses to one [Unit] of data finish. It divides the accesses into
// groups, here called epochs: a single write, consecutive reads, or consecutive deltas such as increments.
// The accesses within an epoch can run in parallel.
type chain struct {
	pass    uint32
	mode    Mode   // mode of the last epoch
	before  uint64 // end time of the second to last epoch
	current uint64 // end time of the last epoch
}

// reset forgets all transactions, and makes room to track the accesses to the given number of [Unit] values.
func (c *chains) reset(units int) {
	if len(c.units) < units {
		c.units, c.pass = make([]chain, units), 0
	} else if c.pass == maxStamp {
		clear(c.units)
		c.pass = 0
	}
	c.pass++
}

// add adds a transaction and returns the length of the longest chain that ends with it.
func (c *chains) add(run []Access, cost uint64) uint64 {
	start := uint64(0)
	for _, a := range run {
		u := &c.units[a.Unit()]
		switch {
		case u.pass != c.pass:
			*u = chain{pass: c.pass, mode: a.Mode()}
		case u.mode.Conflicts(a.Mode()):
			u.before, u.mode = u.current, a.Mode()
		}
		start = max(start, u.before)
	}
	end := start + cost
	for _, a := range run {
		u := &c.units[a.Unit()]
		u.current = max(u.current, end)
	}
	return end
}

// longestChain returns the cost of the longest chain of conflicts among the transactions [a, b).
func (p *Planner) longestChain(a, b int) uint64 {
	p.chains.reset(p.lists.Units())
	p.visits += b - a
	longest := uint64(0)
	for tx := a; tx < b; tx++ {
		longest = max(longest, p.chains.add(p.lists.At(tx), p.weights.between(tx, tx+1)))
	}
	return longest
}
