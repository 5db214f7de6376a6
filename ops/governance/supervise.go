package governance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
)

// With the setting admins_under_vote, an administrator needs the delegates' votes for a power
// ([directory.Power]): a change to the people who run the network, or to the governor and what it uses. The
// powers of a change are summed up in a permit, a short text that names them and ends with their hash. The
// change is valid only if the delegates have adopted that permit.
//
// Unlike the checks in guard.go, these are rules for blocks: every delegate applies them to every proposal.

// ErrNeedsVote says that the delegates have not adopted the permit for an administrator's change.
var ErrNeedsVote = problem.NewSubkind("governance.needs-vote", "the delegates must allow it first")

const (
	permitSummaryBytes = 80
	permitHashDigits   = 40
)

// permitFor returns the permit for a list of powers. It needs no quotes in a shell.
func permitFor(powers []directory.Power) string {
	var names []string
	var all []byte
	for _, p := range powers {
		if name := p.Verb + ":" + p.Subject; !slices.Contains(names, name) {
			names = append(names, name)
		}
		all = object.AppendText(object.AppendText(object.AppendText(all, p.Verb), p.Subject), p.Details)
	}

	summary := strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.ContainsRune(".,:@_-", c) {
			return c
		}
		return '_'
	}, strings.Join(names, ","))
	if len(summary) > permitSummaryBytes {
		summary = summary[:permitSummaryBytes-len("...")] + "..."
	}
	return summary + "/" + object.Sum(all).String()[:permitHashDigits]
}

// checkPermit fails with ErrNeedsVote unless the delegates allow the powers. The command is in the message,
// because hints do not cross the network.
func checkPermit(d *directory.Directory, powers []directory.Power, advice string) error {
	if len(powers) == 0 || d.Permits(permitFor(powers)) {
		return nil
	}
	err := fmt.Errorf("%w: %w; ask for their vote with aergo network change --allow %s",
		plumbing.ErrNotPermitted, ErrNeedsVote, permitFor(powers))
	return hint.With(err, advice)
}

const (
	// HintVote is the hint for ErrNeedsVote.
	HintVote = "run that command, have the delegates run aergo network approve, and then repeat this one"
	hintPush = "a vote is for one signed commit, so make it in a clone, and push it to a new branch for the delegates to read; " +
		"run that command as the push to this branch prints it, and push again after their aergo network approve"
)

// CheckDirectoryPowers fails with ErrNeedsVote if a batch of author changes the Directory d into after in a
// way that the delegates must allow, and have not.
func CheckDirectoryPowers(d *directory.Directory, author directory.Key, after *directory.View) error {
	if !d.IsSupervised(author) {
		return nil
	}
	return checkPermit(d, d.Powers(author, after), HintVote)
}

// dependencies caches the contracts and tables that the governors use.
type dependencies struct {
	mu      sync.Mutex
	isKnown bool
	all     []vm.Input
}

// findDependencies returns all that the governor and the proposed governors use. head is the block of c.
func (c *Charter) findDependencies(ctx context.Context, l *branch.Ledger, head branch.Block) ([]vm.Input, error) {
	c.used.mu.Lock()
	defer c.used.mu.Unlock()
	runtime, knowsContracts := l.Runtime.(*vm.Runtime)
	if c.used.isKnown || !knowsContracts {
		return c.used.all, nil
	}

	governors := []string{c.Directory.Network().Governor}
	for _, a := range c.Directory.Amendments() {
		if isPending(&a, head.TimeMillis) {
			governors = append(governors, proposedGovernor(&a))
		}
	}
	all, err := runtime.Dependencies(branch.NewOverlay(ctx, runtime, l.CachedState(head)), governors...)
	c.used.all, c.used.isKnown = all, err == nil
	return all, err
}

// isSupervised reports whether a batch is by an administrator who is under the delegates' vote.
func (c *Charter) isSupervised(b branch.Batch) bool {
	return c.Directory.IsSupervised(b.Author.Key) && !b.IsSystem() && c.Directory.Administers(b.Author.Key)
}

// CheckPowers fails with ErrNeedsVote if an administrator changes what the governor uses without a permit.
// from is the head of the default branch at which c was read, and to is its new head.
func (c *Charter) CheckPowers(ctx context.Context, l *branch.Ledger, from, to branch.Block) error {
	if !c.Directory.Network().Supervised {
		return nil
	}
	entries, err := readEntries(ctx, l, from, to)
	if err != nil {
		return err
	}
	var batches []branch.Batch
	for _, e := range entries {
		if c.isSupervised(e.batch) {
			batches = append(batches, e.batch)
		}
	}
	slices.SortFunc(batches, func(a, b branch.Batch) int { return a.ID.Compare(b.ID) })

	var powers []directory.Power
	for _, b := range slices.CompactFunc(batches, func(a, b branch.Batch) bool { return a.ID == b.ID }) {
		f, err := c.newPowerFinder(ctx, l, from, b)
		if err == nil {
			err = l.Transactions(ctx, b, 0, b.Count, func(_ uint64, tx *object.Transaction, chunk *object.Chunk) error { return f.add(tx, chunk) })
		}
		if err != nil {
			return err
		}
		powers = append(powers, f.powers...)
	}
	return checkPermit(c.Directory, powers, hintPush)
}

// CheckSubmission is like CheckPowers, for a batch that is in no block yet.
func (c *Charter) CheckSubmission(ctx context.Context, l *branch.Ledger, head branch.Block, a *branch.AcceptedBatch) error {
	if !c.isSupervised(a.Batch) {
		return nil
	}
	f, err := c.newPowerFinder(ctx, l, head, a.Batch)
	for _, chunk := range a.Chunks {
		for i := 0; i < len(chunk.Transactions) && err == nil; i++ {
			err = f.add(&chunk.Transactions[i], chunk)
		}
	}
	if err != nil {
		return err
	}
	return checkPermit(c.Directory, f.powers, hintPush)
}

// powerFinder collects the powers of one batch. Their details are the batch's ID, so a permit works once.
type powerFinder struct {
	runtime branch.Runtime
	state   *branch.Overlay
	used    []vm.Input
	batch   object.Hash
	powers  []directory.Power

	chunk *object.Chunk // the last chunk, and its prepared names
	names any
}

func (c *Charter) newPowerFinder(ctx context.Context, l *branch.Ledger, head branch.Block, b branch.Batch) (*powerFinder, error) {
	used, err := c.findDependencies(ctx, l, head)
	return &powerFinder{runtime: l.Runtime, state: branch.NewOverlay(ctx, l.Runtime, l.CachedState(head)), used: used, batch: b.ID}, err
}

// add notes a transaction that writes what the governor uses, or calls one of its functions that treats
// administrators specially.
func (f *powerFinder) add(tx *object.Transaction, chunk *object.Chunk) error {
	if chunk != f.chunk {
		f.chunk, f.names = chunk, f.runtime.Prepare(chunk.Names)
	}
	if tx.Kind != object.TransactionCall {
		f.runtime.Operations(tx, f.names, func(ops []table.Op) {
			for _, op := range ops {
				if i := slices.IndexFunc(f.used, func(in vm.Input) bool { return in.Holds(op.Key) }); i >= 0 {
					f.note("change", f.used[i].Name)
				}
			}
		})
		return nil
	}

	call, malformed := vm.ReadCall(tx, f.names)
	if malformed != nil || !slices.Contains(f.used, vm.Input{Name: call.Contract}) {
		return nil //nolint:nilerr // a malformed call does nothing
	}
	contract, err := f.runtime.(*vm.Runtime).Find(f.state, call.Contract)
	if contract != nil && contract.Function(call.Function) != nil && contract.Function(call.Function).AsksPermission {
		f.note("call", call.Contract+"."+call.Function)
	}
	return err
}

func (f *powerFinder) note(verb, subject string) {
	if p := (directory.Power{Verb: verb, Subject: subject, Details: f.batch.String()}); !slices.Contains(f.powers, p) {
		f.powers = append(f.powers, p)
	}
}

// CheckErasure fails with ErrNeedsVote if an erasure removes values that the governor uses without a permit.
// head is the block of c.
func (c *Charter) CheckErasure(ctx context.Context, l *branch.Ledger, head branch.Block, e erasure.SignedRecord) error {
	if !c.Directory.IsSupervised(e.Tagger.Key) {
		return nil
	}
	used, err := c.findDependencies(ctx, l, head)
	if err != nil {
		return err
	}

	var powers []directory.Power
	for _, v := range e.Record.Values {
		if v.Table == vm.ContractTable || slices.Contains(used, vm.Input{Name: v.Table, IsTable: true}) {
			powers = append(powers, directory.Power{Verb: "erase", Subject: v.Table, Details: fmt.Sprintf("%x %s", v.Key, v.Field)})
		}
	}
	slices.SortFunc(powers, func(a, b directory.Power) int { return strings.Compare(a.Subject+a.Details, b.Subject+b.Details) })
	return checkPermit(c.Directory, slices.Compact(powers), HintVote)
}
