package governance

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/contract/vm"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table/value"
)

// Contracts can restrict who receives data. Their answers never make a block invalid: before a node sends
// data, it calls the contract on the state of the node's own final blocks.

const (
	// blocksTopic is the argument of a governor's may_receive that means the ledger as a whole.
	blocksTopic = "blocks"
	// mayRead is the name of the function that is called when a private file lists a contract among its
	// readers. Its signature is (name TEXT, topic TEXT) RETURNS BOOLEAN.
	mayRead = "may_read"
)

// currentCharter returns the [Charter], the rules that govern the network, as of the newest final block. It
// returns nil if there is no governor.
func currentCharter(ctx context.Context, r *plumbing.Repository, d *directory.Directory) (*Charter, error) {
	if n := d.Network(); n == nil || n.Governor == "" {
		return nil, nil
	}
	governed, err := r.CurrentBranch(ctx)
	if err != nil {
		return nil, err
	}
	return CharterAt(ctx, r, d.ID, governed.Head)
}

// MayReceiveFile reports whether the governor, if there is one, lets a reader of a private file receive it.
func MayReceiveFile(ctx context.Context, r *plumbing.Repository, d *directory.Directory, name string, file object.Hash) (bool, error) {
	c, err := currentCharter(ctx, r, d)
	if c == nil || c.governor == nil {
		return err == nil, err
	}
	may, err := c.governor.callBool(ctx, mayReceive, encodeText(name), encodeText(file.String()))
	return may, plumbing.Ignore(err, ErrNoAnswer)
}

// MayReceiveBlocks reports whether the governor, if there is one, lets the holder of a key read the ledger.
func MayReceiveBlocks(ctx context.Context, r *plumbing.Repository, d *directory.Directory, who key.Public) (bool, error) {
	c, err := currentCharter(ctx, r, d)
	if c == nil || c.governor == nil {
		return err == nil, err
	}
	may, err := c.mayReceiveBlocks(ctx, who)
	return may, plumbing.Ignore(err, ErrNoAnswer)
}

// mayReceiveBlocks asks the governor whether the holder of a key may receive blocks. Candidates always may,
// since no block could become final without them, and so may administrators, who must be able to correct the
// governor. An unknown key is passed as the empty name.
func (c *Charter) mayReceiveBlocks(ctx context.Context, who key.Public) (bool, error) {
	record, _ := c.Directory.Record(who)
	stands := func(x directory.Candidate) bool { return x.Name == record.Identity && !x.Resigned }
	if slices.ContainsFunc(c.Directory.Candidates(), stands) || c.Directory.Administers(who) {
		return true, nil
	}
	return c.governor.callBool(ctx, mayReceive, encodeText(record.Identity), encodeText(blocksTopic))
}

// findExcluded finds the servers that receive no blocks.
func (c *Charter) findExcluded(ctx context.Context) error {
	if !c.governor.hasFunction(mayReceive) {
		return nil
	}
	for _, who := range c.Directory.Identities() {
		if who.Kind != directory.Server {
			continue
		}
		may, err := c.mayReceiveBlocks(ctx, who.Key)
		if c.recordNoAnswer(err) != nil {
			return err
		}
		if !may {
			c.Excluded = append(c.Excluded, who.Key)
		}
	}
	return nil
}

// AskMayRead asks a contract on the checked-out branch whether a person may read the private files of a
// topic. The error wraps ErrNoAnswer if the contract fails to answer, or if writers could change its answer.
func AskMayRead(ctx context.Context, r *plumbing.Repository, d *directory.Directory, contract, name, topic string) (bool, error) {
	current, err := r.CurrentBranch(ctx)
	if err != nil {
		return false, err
	}
	head, err := r.NewLedger(r.Store, d).Block(ctx, current.Head)
	if err != nil {
		return false, err
	}
	g, err := contractAt(ctx, r, d, head, contract)
	if err != nil {
		return false, err
	}
	if !g.hasFunction(mayRead) {
		return false, noAnswerError("it has no function " + mayRead)
	}

	runtime := g.state.Ledger.Runtime.(*vm.Runtime) // contractAt has already used this runtime
	inputs, err := runtime.Inputs(branch.NewOverlay(ctx, runtime, g.state.Tree), contract, []string{mayRead})
	if err != nil {
		return false, err
	}
	if at := slices.IndexFunc(inputs, func(in vm.Input) bool { return in.IsOpen }); at >= 0 {
		return false, noAnswerError(input{Input: inputs[at], governor: contract}.describeOpen())
	}

	answer, err := g.call(ctx, mayRead, encodeText(name), encodeText(topic))
	yes, _ := value.AsBool(answer)
	return yes && err == nil, err
}
