package governance

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"aergo/branch"
	"aergo/branch/dirtyrows"
	"aergo/consensus/directory"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
)

// A governor decides who is a delegate, so only administrators may change its inputs: the contract, the
// contracts that it calls, and the tables that it reads. Every node enforces that for an input that is marked
// as closed; an open input can be changed by writers. But a governor with open inputs is valid in edition 2:
// networks have enacted such governors, and an administrator can open or drop a closed input. The blocks of
// these networks have to stay valid, and all nodes have to get the same answers from the governor as before.
//
// So a node makes the two checks in this file when it accepts a vote or makes a block, and never when it
// validates the block of another delegate:
//   - CheckVotes refuses to propose or approve a governor with an open input.
//   - Charter.CheckBlocks refuses a block in which a writer changes an input, from the moment that the
//     governor is proposed.

var (
	// ErrOpenGovernor says that a contract cannot be proposed or approved as governor, since writers could
	// change its answers.
	ErrOpenGovernor = problem.NewSubkind("governance.open-governor", "a governor has to be closed")
	// ErrGovernorInput says that a writer has tried to change a contract or table on which the governor's
	// decisions depend.
	ErrGovernorInput = problem.NewSubkind("governance.governor-input", "only an administrator changes a governor and its tables")
)

// Hints for ErrOpenGovernor and ErrGovernorInput.
const (
	HintOpenGovernor = "a governor is the contract that chooses the delegates, so only administrators may change it and its tables: " +
		"run aergo contract close NAME for a contract, or declare a table CLOSED in its contract; then commit"
	HintGovernorInput = "a governor is the contract that chooses the delegates; " +
		"leave that change out, or have an administrator make it; aergo network status lists the governor's open tables"
)

// input is a contract or table on which the answers of a governor depend. The governor may be in force or
// only proposed.
type input struct {
	vm.Input
	governor  string
	amendment *directory.Amendment // the amendment that proposes the governor; nil if it is in force
}

// String names a table or contract that the governor uses, as in "table NAME" or "contract NAME".
func (in input) String() string {
	switch {
	case in.IsTable:
		return "table " + in.Name
	case in.Name == "":
		return "any contract"
	}
	return "contract " + in.Name
}

// describeOpen returns a sentence that says how writers can influence the governor through this input, a
// table or contract that the governor uses and that is not closed.
func (in input) describeOpen() string {
	switch {
	case in.IsTable:
		return fmt.Sprintf("contract %s reads table %s, which is not closed", in.governor, in.Name)
	case in.Name == "":
		return fmt.Sprintf("contract %s calls a contract through a variable, so it could call an open one", in.governor)
	case in.Name == in.governor:
		return fmt.Sprintf("contract %s is open or missing on the default branch", in.governor)
	}
	return fmt.Sprintf("contract %s calls contract %s, which is open or missing", in.governor, in.Name)
}

// isGuarded reports whether the governor is in force, or can still come into force.
func (in input) isGuarded(nowMillis uint64) bool {
	return in.amendment == nil || isPending(in.amendment, nowMillis)
}

func isPending(a *directory.Amendment, nowMillis uint64) bool {
	stage := a.Stage(nowMillis)
	return stage == directory.Open || stage == directory.Adopted
}

func (in input) refuseChange(author object.Identity) error {
	err := fmt.Errorf("%w: %s may not change %s, on which the governor %s depends: %w",
		plumbing.ErrNotPermitted, author.Name, in, in.governor, ErrGovernorInput)
	return hint.With(err, HintGovernorInput)
}

// proposedGovernor returns the governor that an amendment names, or "".
func proposedGovernor(a *directory.Amendment) string {
	for _, s := range a.Settings {
		if s.Name == directory.SettingGovernor {
			return s.Value
		}
	}
	return ""
}

// findInputs returns the contracts and tables that a governor contract can use, in the state after the block
// head.
func findInputs(ctx context.Context, l *branch.Ledger, head branch.Block, governor string, by *directory.Amendment) ([]input, error) {
	runtime, knowsContracts := l.Runtime.(*vm.Runtime)
	if governor == "" || !knowsContracts {
		return nil, nil
	}
	view := branch.NewOverlay(ctx, runtime, l.CachedState(head))
	found, err := runtime.Inputs(view, governor, governorFunctions())
	if err != nil {
		return nil, err
	}
	// The governor's functions end_term and convict call optional contracts whose names are in a variable.
	// These calls add no [input]: from a closed contract, which only administrators can change, such a call
	// reaches only other closed contracts.
	ofHooks, err := runtime.NamedInputs(view, governor, termHooks())

	var inputs []input
	for _, in := range slices.Concat(found, ofHooks) {
		if next := (input{in, governor, by}); !slices.Contains(inputs, next) {
			inputs = append(inputs, next)
		}
	}
	return inputs, err
}

// readInputs finds the contracts and tables on which the current governor and the proposed governors depend.
// It adds a notice for each input of the current governor that writers can change.
func (c *Charter) readInputs(ctx context.Context, l *branch.Ledger, head branch.Block) (err error) {
	if c.inputs, err = findInputs(ctx, l, head, c.Directory.Network().Governor, nil); err != nil {
		return err
	}
	for _, in := range c.inputs {
		if in.IsOpen && c.governor != nil { // a failing governor already has a notice
			c.Notices = append(c.Notices, "the governing "+in.describeOpen()+": writers can change it through delegates that run an older aergo")
		}
	}

	all := c.Directory.Amendments()
	for i := range all {
		if !isPending(&all[i], 0) {
			continue
		}
		proposed, err := findInputs(ctx, l, head, proposedGovernor(&all[i]), &all[i])
		if err != nil {
			return err
		}
		c.inputs = append(c.inputs, proposed...)
	}
	return nil
}

// CheckVotes fails with ErrOpenGovernor if a change of the ledger's Directory proposes or approves a governor
// that depends on a contract or table that is not closed. It checks this at head, the head of the default
// branch. The argument after lists the amendments as they are after the change.
func CheckVotes(ctx context.Context, l *branch.Ledger, head branch.Block, after []directory.Amendment) error {
	before := l.Directory.Amendments()
	for i := range after {
		if i < len(before) && len(after[i].Yes) <= len(before[i].Yes) {
			continue
		}
		if err := CheckClosed(ctx, l, head, proposedGovernor(&after[i])); err != nil {
			return err
		}
	}
	return nil
}

// CheckClosed fails with ErrOpenGovernor if, at the head of the default branch, the governor's answers depend
// on a contract or table that every writer can change or create.
func CheckClosed(ctx context.Context, l *branch.Ledger, head branch.Block, governor string) error {
	inputs, err := findInputs(ctx, l, head, governor, nil)
	for _, in := range inputs {
		if in.IsOpen {
			return hint.With(fmt.Errorf("%w: %s: %w", plumbing.ErrNotPermitted, in.describeOpen(), ErrOpenGovernor), HintOpenGovernor)
		}
	}
	return err
}

// CheckBatch fails with ErrGovernorInput if, in a trial run, a writer's batch has changed a contract or table
// that the governor depends on and that is not closed. before and after are the changed rows before and after
// that run. The check only gives submitters early feedback: a batch can act differently in its block, so
// CheckBlocks is authoritative.
func (c *Charter) CheckBatch(author object.Identity, before, after *dirtyrows.Rows, nowMillis uint64) error {
	for _, in := range c.inputs {
		if !in.IsOpen || !in.isGuarded(nowMillis) || c.Directory.Administers(author.Key) {
			continue
		}
		for _, prefix := range in.Prefixes() {
			if !reflect.DeepEqual(before.Below(prefix), after.Below(prefix)) {
				return in.refuseChange(author)
			}
		}
	}
	return nil
}

// CheckBlocks fails with ErrGovernorInput if, in the new blocks of the default branch, a writer changes a
// governor's input: a contract or table on which the governor's answers depend. The argument from is the head
// at which c was read, and to is the new head. l must be able to read the blocks between them.
//
// It begins with CheckPowers.
//
// Closed inputs, which writers normally cannot change, are checked too if the blocks contain a batch of an
// administrator: one merge can bring an administrator's transaction that opens a contract, and a writer's
// transaction that replaces it. Without such a batch, a change of a closed input is no reason to read the
// transactions. That matters because fees change a closed table in every block.
func (c *Charter) CheckBlocks(ctx context.Context, l *branch.Ledger, from, to branch.Block, nowMillis uint64) error {
	if err := c.CheckPowers(ctx, l, from, to); err != nil {
		return err
	}
	modified, err := c.findModified(ctx, l.CachedState(from), l.CachedState(to), nowMillis)
	if err != nil || len(modified) == 0 {
		return err
	}
	entries, err := readEntries(ctx, l, from, to)
	if err != nil {
		return err
	}
	entries = slices.DeleteFunc(entries, func(e blockEntry) bool { return e.batch.IsSystem() })
	isAdministrators := func(e blockEntry) bool { return c.Directory.Administers(e.batch.Author.Key) }
	hasAdministrator := slices.ContainsFunc(entries, isAdministrators)
	if !hasAdministrator && !slices.ContainsFunc(modified, func(in input) bool { return in.IsOpen }) {
		return nil
	}

	for _, e := range slices.DeleteFunc(entries, isAdministrators) {
		if err := e.check(ctx, l, modified); err != nil {
			return err
		}
	}
	return nil
}

// blockEntry holds the transactions that a block takes from one batch.
type blockEntry struct {
	batch branch.Batch
	runs  []object.Run
}

// readEntries returns the entries of the blocks that follow the block from, up to and including the block to.
func readEntries(ctx context.Context, l *branch.Ledger, from, to branch.Block) ([]blockEntry, error) {
	var entries []blockEntry
	for block := to; block.Height > from.Height; {
		batches, body, err := l.Batches(ctx, block)
		if err != nil {
			return nil, err
		}
		for i, batch := range batches {
			entries = append(entries, blockEntry{batch, body.Entries[i].Runs})
		}
		if block, err = l.Block(ctx, block.Parent); err != nil {
			return nil, err
		}
	}
	return entries, nil
}

// findModified returns the contracts and tables that differ between two states and on which a governor
// depends. It considers only governors that are in force or can still come into force.
func (c *Charter) findModified(ctx context.Context, before, after state.Tree, nowMillis uint64) ([]input, error) {
	var modified []input
	for _, in := range c.inputs {
		if !in.isGuarded(nowMillis) {
			continue
		}
		for _, prefix := range in.Prefixes() {
			differs, err := state.Differs(ctx, before, after, state.Span{From: prefix, To: key.PrefixEnd(prefix)}, nil)
			if differs {
				modified = append(modified, in)
				break
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return modified, nil
}

// check returns an error if an applied transaction of the block entry e may have changed one of the inputs in
// modified. An input is a contract or table on which a governor's answers depend.
func (e blockEntry) check(ctx context.Context, l *branch.Ledger, modified []input) error {
	for _, run := range e.runs {
		if !run.Verdict.Applied() {
			continue
		}
		err := l.Transactions(ctx, e.batch, run.First, run.Count, func(_ uint64, tx *object.Transaction, chunk *object.Chunk) error {
			at := slices.IndexFunc(modified, func(in input) bool { return in.mayBeChangedBy(l.Runtime, tx, chunk) })
			if at < 0 {
				return nil
			}
			return modified[at].refuseChange(e.batch.Author)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// mayBeChangedBy reports whether a transaction can change the contract or table in a way that closing it
// would forbid. Blocks do not record the tables that a call has written, so every call counts as a change of
// a table that is not closed.
func (in input) mayBeChangedBy(runtime branch.Runtime, tx *object.Transaction, chunk *object.Chunk) (found bool) {
	if tx.Kind == object.TransactionCall {
		return in.IsTable && in.IsOpen
	}
	runtime.Operations(tx, runtime.Prepare(chunk.Names), func(ops []table.Op) {
		found = slices.ContainsFunc(ops, func(op table.Op) bool {
			isReference := op.Code == table.Define && !in.IsOpen // writers may refer to a closed table
			return !isReference && in.Holds(op.Key)
		})
	})
	return found
}
