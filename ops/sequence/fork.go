package sequence

import (
	"context"

	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// Fork prepares a branch to set the position of a sequence, and returns the definition to set it with. That
// has a counter of the branch's own, so that other branches count on as before. The main branch keeps the
// shared counter, and so does a branch that has made a sequence which no other has used.
func (c *Counters) Fork(ctx context.Context, d Definition, branch string) (Definition, error) {
	all, err := c.refs.Branches(ctx)
	if err != nil {
		return d, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	own := d
	err = c.update(ctx, d.Counter, func(n *counter, exists bool) (err error) {
		if !exists {
			n.IsRandom = true
			n.Last, err = d.randomStart()
		}
		if branch == string(plumbing.MainBranch(all)) || n.Creator == branch && !n.isUsedBeside(branch) {
			n.SetBy = branch
			delete(n.Forks, branch)
			return err
		}
		forks := map[string]uint64{} // without deleted branches
		for _, b := range all {
			if nonce, ok := n.Forks[string(b.Name)]; ok && nonce == b.Nonce || string(b.Name) == branch {
				forks[string(b.Name)] = b.Nonce
			}
		}
		n.Forks, own = forks, d.forkedFor(branch)
		return err
	})
	return own, err
}

// findFork returns d with the counter from which a branch draws.
func (c *Counters) findFork(ctx context.Context, d Definition, branch string) (_ Definition, err error) {
	n := c.byID[d.Counter]
	if n == nil || n.reserved == 0 {
		n, _, err = c.read(d.Counter)
		if err != nil {
			return d, err
		}
	}
	nonce, ok := n.Forks[branch]
	if !ok {
		return d, nil
	}
	b, err := c.refs.Branch(ctx, ref.Name(branch))
	if err != nil || b.Nonce != nonce { // a new branch has the name
		return d, err
	}
	return d.forkedFor(branch), nil
}

func (d Definition) forkedFor(branch string) Definition {
	d.Counter += "\x00" + branch
	return d
}

func (n *counter) isUsedBeside(branch string) bool {
	return n.IsShared || n.Branch != "" && n.Branch != branch
}
