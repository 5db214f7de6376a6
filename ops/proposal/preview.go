package proposal

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/internal/problem"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/renumber"
	"aergo/table/execution"
)

// previewMerge tries the merge of a proposal, and records in out what would keep it from succeeding. If the
// history or a table is missing, it says so, and leaves the check to the repository that merges.
func (o *origin) previewMerge(ctx context.Context, p *proposalState, out *Details) error {
	trial, err := o.tryMerge(ctx, p, true)
	if plumbing.IsLacking(err) || errors.Is(err, plumbing.ErrFiltered) {
		out.Untried = o.explainUntried(err)
		return nil
	}

	merged := trial.Merged
	out.Proposal = p.Proposal
	out.Conflicts, out.Cells, out.Backfills = trial.Unresolved+countRefused(err), merged.Cells, merged.Backfills
	out.Settled, out.Workbooks = merged.Settled, merged.Workbooks
	reason, remedy := p.describeRefusal(merged, err)
	switch {
	case o.findRevoked(p) != "": // its changes are excluded, but nothing conflicts
		out.Conflicts, out.Cells = 0, nil
	case out.Conflicts > 0:
		out.Remedy, out.AwaitsRules = MergeTarget, o.awaitsRules(ctx, p)
	case errors.Is(err, merging.ErrHolds):
		out.Conflicts, out.Waits, out.Remedy = max(merged.Dropped, 1), reason, remedy
	case reason != "":
		out.Waits, out.Remedy = reason, remedy
	case err != nil && isDeclined(ctx, err):
		out.Waits = err.Error()
	case err != nil:
		return err
	}

	out.Discards, err = o.groupDiscards(ctx, trial.Discarded)
	return err
}

// explainUntried returns the value of Details.Untried for a trial that has lacked something.
func (o *origin) explainUntried(err error) string {
	const consequence = ", so it cannot tell whether the merge would conflict or discard work"
	switch {
	case o.repo.Capabilities().MergeBases: // the branch was pushed after its base had been pruned
		return "This repository has pruned the history" + consequence
	case errors.Is(err, plumbing.ErrBeyond):
		return "This shallow clone lacks the history" + consequence + "; run aergo fetch --unshallow"
	}
	return "This partial clone lacks some tables" + consequence
}

// tryMerge makes the merge of a proposal in memory, and counts the approvals again as the validators of that
// block would.
func (o *origin) tryMerge(ctx context.Context, p *proposalState, findsDiscarded bool) (merging.Trial, error) {
	preview := merging.Preview{
		Repo: o.repo, Ledger: o.ledger, Directory: o.directory, Target: p.target, Source: p.plan.Source, FindsDiscarded: findsDiscarded,
	}
	preview.Approvals, preview.Forward = o.recordApprovals(p)
	trial, err := preview.Run(ctx)
	if err == nil && o.directory.ProtectionOf(p.target.ID) != nil {
		p.decided = trial.Signers
		o.countReviews(p)
	}
	return trial, err
}

// confirmApprovals leaves p with only the approvals that its merge would count. It tries the merge only if
// a rule has any to count.
func (o *origin) confirmApprovals(ctx context.Context, p *proposalState) error {
	if len(p.approvals) == 0 || p.plan.UpToDate || o.directory.ProtectionOf(p.target.ID) == nil {
		return nil
	}
	_, _ = o.tryMerge(ctx, p, false) // a merge that fails counts nothing, and its preview says why
	return ctx.Err()
}

// confirmReady is like confirmApprovals, and also sets p.Waits if the merge would be refused.
func (o *origin) confirmReady(ctx context.Context, p *proposalState) error {
	var d Details
	err := o.previewMerge(ctx, p, &d)
	switch {
	case err != nil: // the other proposals can still be listed, and its preview says why
		p.Waits = "its merge cannot be tried"
	case d.Conflicts > 0:
		p.Waits = "it conflicts with " + string(p.Into)
	default:
		p.Waits = d.Waits
	}
	return ctx.Err()
}

// countRefused returns the number of conflicts that a merge's error lists.
func countRefused(err error) uint64 {
	if schemas, ok := errors.AsType[*merge.SchemaConflictError](err); ok {
		return uint64(len(schemas.Conflicts))
	}
	if rows, ok := errors.AsType[*merge.RowConflictError](err); ok {
		return uint64(len(rows.Conflicts))
	}
	return 0
}

// isDeclined reports whether a merge's error is about the proposed changes, and not a failure to read them.
func isDeclined(ctx context.Context, err error) bool {
	return problem.Of(ctx, err).Exit == problem.ExitNo ||
		errors.Is(err, execution.ErrResolver) || errors.Is(err, branch.ErrAhead) || errors.Is(err, branch.ErrErased)
}

// recordApprovals says how a merge records the approvals of p: it makes a commit, whose message names them.
// Only on a protected branch does that commit carry their signatures. It may then add nothing to the approved
// changes, and elsewhere an approval must not keep a column's rule from ending a conflict.
func (o *origin) recordApprovals(p *proposalState) (carried []approval.Approval, _ merging.Forwarding) {
	if o.directory.ProtectionOf(p.target.ID) == nil {
		return nil, merging.Forwarding{Never: len(p.approvals) > 0}
	}
	return p.approvals[:min(len(p.approvals), approval.MaxCarried)], merging.Forwarding{}
}

// awaitsRules reports whether only the target's protection keeps the rules of columns from ending all
// conflicts of p.
func (o *origin) awaitsRules(ctx context.Context, p *proposalState) bool {
	hasRules := query.HasColumnRules(ctx, o.ledger, p.plan.Target) || query.HasColumnRules(ctx, o.ledger, p.plan.Source)
	if o.directory.ProtectionOf(p.target.ID) == nil || !hasRules {
		return false
	}
	trial, err := merging.Preview{
		Repo: o.repo, Ledger: o.ledger, Directory: o.directory, Target: p.target, Source: p.plan.Source, IgnoresProtection: true,
	}.Run(ctx)
	return err == nil && trial.Unresolved == 0 && len(trial.Merged.Settled) > 0
}

// describeRefusal says why a proposal cannot be merged and what its author must do, given the outcome of its
// merge or preview. The reason is empty for a success, and for an error that it does not know.
func (p *proposalState) describeRefusal(merged exchange.MergeResult, err error) (reason string, _ Remedy) {
	switch {
	case err == nil && merged.UpToDate:
		return "it has no changes to merge", ""
	case errors.Is(err, merging.ErrHolds):
		return fmt.Sprintf("it conflicts with %s, which would leave out or correct some changes; %s must merge it into a new branch "+
			"from %[1]s, resolve any conflicts there, and propose that", p.Into, p.Author), NewBranch
	case errors.Is(err, merging.ErrNeedsSteps):
		return fmt.Sprintf("%v; %s must first propose a branch that ends with that call", err, p.Author), ""
	case errors.Is(err, merging.ErrStrayRevert):
		return fmt.Sprintf("%v; %s must merge it into a new branch from %s, and propose that", err, p.Author, p.Into), NewBranch
	case edit.IsViolation(err):
		return fmt.Sprintf("%v; %s must merge %s into it and propose again", err, p.Author, p.Into), MergeTarget
	case errors.Is(err, edit.ErrConflict), errors.Is(err, merging.ErrKeyChanged), errors.Is(err, merge.ErrSchemaConflict):
		return fmt.Sprintf("it conflicts with %s; %s must merge %s into it, resolve the conflicts and propose again",
			p.Into, p.Author, p.Into), MergeTarget
	case errors.Is(err, renumber.ErrOtherRow):
		return fmt.Sprintf("%v; %s must make the calls again on a new branch from %s, and propose that", err, p.Author, p.Into), ""
	}
	return "", ""
}
