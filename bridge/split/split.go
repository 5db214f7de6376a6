package split

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/handover"
	"aergo/contract/refusals"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrSplit is wrapped by the errors that say why a table cannot be split as requested.
var ErrSplit = problem.New("split.refused", "cannot split")

// Request asks for a split.
type Request struct {
	Table string
	By    string // the column to split by; empty for the first key column
	Into  []Target
	// Address is the address at which the new ledgers reach the ledger whose table is split.
	Address string
	// Index names the contract that should list the new ledgers; empty for none. A missing contract is
	// installed from its template.
	Index  string
	DryRun bool
	// Force allows a split on a branch other than the default branch, even if the default branch has the
	// table too. The default branch then keeps its copy of the rows until the split is merged into it.
	Force bool
	// Open opens the repository at an address. If there is none, it creates one if create is set, and
	// otherwise returns an error that wraps repo.ErrNoRepository. The caller of the split must close the
	// opened repositories afterwards.
	Open func(ctx context.Context, address string, create bool) (*links.Client, error)
}

// Target is a ledger that should receive rows.
type Target struct {
	Name    string // name of the link to the ledger
	Address string
	Rows    string // VALUE,VALUE... or FROM..TO, including FROM but not TO; either bound may be omitted
}

// Part describes the rows that one ledger receives.
type Part struct {
	Target
	Condition string // the AERGOSQL condition that selects the rows
	Count     uint64
	// Before is the state that the handover of these rows had when the current attempt to split the table
	// began. It is empty if there was no handover yet.
	Before string

	isRange bool
	digest  object.Hash
	from    *source
	ledger  *links.Client
	parent  string // name of the part's link to the old ledger
}

// Result describes a completed split, or the plan of a dry run.
type Result struct {
	Parts []*Part
	Stay  uint64   // number of rows that stay in the old ledger
	Notes []string // messages about rules, contracts and branches
}

// refuse returns an ErrSplit with a hint.
func refuse(advice, format string, args ...any) error {
	return hint.With(problem.Mark(fmt.Errorf(format, args...), ErrSplit), advice)
}

// job holds the state of a running split.
type job struct {
	*Request
	Result
	old *links.Client
}

// Run splits a table of the branch that a client's repository has checked out, or finishes an interrupted
// split.
func Run(ctx context.Context, old *links.Client, req Request) (Result, error) {
	j := &job{Request: &req, old: old}
	if err := j.plan(ctx); err != nil || req.DryRun {
		return j.Result, err
	}

	open := j.filterParts(func(p *Part) bool { return p.Before != handover.Confirmed })
	for _, p := range open {
		if err := j.prepare(ctx, p); err != nil {
			return j.Result, fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	if err := j.handOver(ctx); err != nil {
		return j.Result, err
	}

	var confirmations []links.Call
	for _, p := range open {
		call, err := j.takeOver(ctx, p)
		if err != nil {
			return j.Result, wrapIncomplete(fmt.Errorf("%s: %w", p.Name, err))
		}
		confirmations = append(confirmations, call)
	}
	return j.Result, wrapIncomplete(old.Submit(ctx, "Confirm the split of "+req.Table, confirmations...))
}

// wrapIncomplete adds a hint to an error that occurs after the rows have left the old ledger.
func wrapIncomplete(err error) error {
	return hint.With(err, "the rows were already handed over; run the same command again to finish the split")
}

func (j *job) filterParts(is func(*Part) bool) []*Part {
	return slices.DeleteFunc(slices.Clone(j.Parts), func(p *Part) bool { return !is(p) })
}

// remainingParts returns the parts of the table that had not yet been moved to their ledgers when the split
// began.
func (j *job) remainingParts() []*Part {
	return j.filterParts(func(p *Part) bool { return p.Before == "" })
}

// plan determines the parts into which the table is split, and how far an earlier run has got with each part.
func (j *job) plan(ctx context.Context) error {
	status, err := j.readStatus(ctx)
	if err != nil {
		return err
	}
	current, err := sourceAt(ctx, j.old.API, j.Request, status.Head)
	if err != nil {
		return err
	}
	if j.Parts, err = current.parseTargets(j.Into); err != nil {
		return err
	}
	for _, p := range j.Parts {
		if err := j.loadProgress(ctx, p, current); err != nil {
			return err
		}
	}

	waiting := j.remainingParts()
	if len(waiting) > 0 && status.Pending > 0 {
		isOfIndex := func(table string) bool {
			return j.Index != "" && strings.HasPrefix(table, j.Index+"_") && table != j.Table
		}
		if err := checkPending(ctx, j.old.API, isOfIndex, vm.ContractTable); err != nil {
			return err
		}
	}
	if err := current.measure(ctx, waiting); err != nil {
		return err
	}

	j.Notes, j.Stay = current.notes, current.rows
	for _, p := range waiting {
		j.Stay -= p.Count
	}

	if len(waiting) == 0 {
		return nil
	}
	return j.checkBranches(ctx, status.Branch)
}

// checkBranches adds notes on how other branches should catch up. Unless forced, it refuses to split on a
// branch other than the main branch if that branch has the table: the rows would be in both ledgers until
// a merge, and permanently if they changed before the merge.
func (j *job) checkBranches(ctx context.Context, current ref.Name) error {
	branches, _, err := j.old.API.Branches(ctx)
	if err != nil || len(branches) < 2 {
		return err
	}
	j.Notes = append(j.Notes, "if other branches have edited these rows, merge them here, and run aergo split "+j.Table+" --follow")

	main := plumbing.MainBranch(branches)
	if current == main {
		return nil
	}
	schema, err := j.old.API.Schema(ctx, j.Table, string(main))
	if err != nil || schema == nil {
		return err
	}
	if !j.Force {
		return refuse(fmt.Sprintf("run aergo checkout %s first; if %[1]s is protected, add --force and merge this branch at once", main),
			"this is branch %s, so %s would keep a second copy of the rows", current, main)
	}
	j.Notes = append(j.Notes, fmt.Sprintf(
		"warning: %s keeps its copy of the rows until you run aergo merge %s there; do that before any of them changes",
		main, current))
	return nil
}

// readStatus returns the status of the ledger that is being split. It first puts into a block the batches
// that an earlier attempt at the split has submitted. It refuses a clone, because the clone's origin would
// keep the rows that are to be moved.
func (j *job) readStatus(ctx context.Context) (status repo.Status, err error) {
	if err := refuseClone(ctx, j.old, "would keep the rows"); err != nil {
		return status, err
	}

	if !j.DryRun {
		if err := sealSubmitted(ctx, j.old.API); err != nil {
			return status, err
		}
	}
	return j.old.API.Status(ctx)
}

// refuseClone returns an error if the repository is a clone. consequence completes the sentence "its origin
// ...".
func refuseClone(ctx context.Context, c *links.Client, consequence string) error {
	origin, err := c.FindOrigin(ctx)
	if err == nil && origin != "" {
		err = refuse("run it in the origin; aergo remote shows its address", "this is a clone, and its origin %s", consequence)
	}
	return err
}

// loadProgress records in p, a set of rows that moves to a new ledger, how far its handover has got, and the
// block from which its rows must be read.
func (j *job) loadProgress(ctx context.Context, p *Part, current *source) error {
	if err := link.CheckName(p.Name); err != nil {
		return refuse("choose another folder name, since it becomes the link's name", "%s: %v", p.Name, err)
	}
	h, err := handoverOf(ctx, j.old, j.Table, p.Name)
	switch p.from = current; {
	case err != nil || h.State == "":
		return err
	case h.State == handover.Received || h.Condition != p.Condition:
		return refuse("run aergo ls "+handover.Table+" to see which rows", "other rows of %s were already moved between this ledger and %s", j.Table, p.Name)
	}

	p.Before, p.Count, p.digest = h.State, h.Rows, h.Digest
	if h.State == handover.Sent {
		p.from, err = sourceAt(ctx, j.old.API, j.Request, h.Block)
	}
	return err
}

// handoverOf returns the handover of a table over the named link. Its State is empty if there is none.
func handoverOf(ctx context.Context, c *links.Client, table, name string) (handover.Handover, error) {
	rows, err := c.Records(ctx, handover.Table)
	for _, r := range rows {
		if h := handover.Of(r); h.Table == table && h.Link == name {
			return h, nil
		}
	}
	return handover.Handover{}, err
}

// handOver deletes from the old ledger, in one block, the rows of every [Part] of the split that has not been
// handed over yet.
func (j *job) handOver(ctx context.Context) error {
	var calls []links.Call
	var names []string
	for _, p := range j.remainingParts() {
		args := []lang.Value{link.Text(j.Table), link.Text(p.Name), link.Text(p.Condition), link.Hex(p.digest), link.Text(p.from.at)}
		calls, names = append(calls, links.Call{Function: "send_rows", Args: args, Steps: lang.MaxSteps}), append(names, p.Name)
	}

	err := j.old.Submit(ctx, "Hand rows of "+j.Table+" over to "+strings.Join(names, ", "), calls...)
	if refusals.RowsChanged.Matches(refusals.Text(err)) {
		return refuse("run the same command again while nobody is changing them", "rows of %s changed while they were being copied",
			j.Table)
	}
	return err
}

// takeOver commits the rows that a split moves (p) in their new ledger, and returns the call that confirms
// the commit to the old ledger.
func (j *job) takeOver(ctx context.Context, p *Part) (links.Call, error) {
	h, err := handoverOf(ctx, p.ledger, j.Table, p.parent)
	if err != nil {
		return links.Call{}, err
	}
	if h.State == "" {
		pending := *p.ledger
		pending.Pending = true
		call, err := j.prove(ctx, "receive_rows", side{p.ledger, p.parent}, side{j.old, p.Name})
		if err == nil {
			err = pending.Submit(ctx, "", call)
		}
		if err == nil {
			_, err = p.ledger.API.Commit(ctx, repo.CommitRequest{Message: "Take over the rows of " + j.Table + " with " + p.Condition})
		}
		if err != nil {
			return links.Call{}, err
		}
	}
	return j.prove(ctx, "confirm_rows", side{j.old, p.Name}, side{p.ledger, p.parent})
}

// side is one ledger of a handover, with the name of its link to the other.
type side struct {
	*links.Client
	link string
}

// How long a split waits for the proof of a block, and how often it polls. A network node has the proof a
// little later than the block.
const (
	proofWait  = 30 * time.Second
	proofPause = 50 * time.Millisecond
)

// prove returns a call for one side of a handover, with the proof of the other side's handover record.
func (j *job) prove(ctx context.Context, function string, to, from side) (links.Call, error) {
	l, err := to.Link(ctx, to.link)
	if err != nil {
		return links.Call{}, err
	}
	noted, err := from.API.Status(ctx)
	if err != nil {
		return links.Call{}, err
	}

	for waited := time.Duration(0); waited < proofWait; waited += proofPause {
		proof, at, err := to.Prove(ctx, l, handover.Table, []lang.Value{link.Text(j.Table), link.Text(from.link)})
		if at.ID.IsZero() || at.Height >= noted.Height {
			args := []lang.Value{link.Text(j.Table), link.Text(to.link), lang.OfBytes(string(proof))}
			return links.Call{Function: function, Args: args, Steps: lang.MaxSteps}, err
		}
		time.Sleep(proofPause)
	}
	return links.Call{}, hint.With(fmt.Errorf("%s: %w: the link has not reached its commit #%d", l.Name, links.ErrTooEarly, noted.Height),
		"run the same aergo split command again to continue; aergo link shows what the link is waiting for")
}
