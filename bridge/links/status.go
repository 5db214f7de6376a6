package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo"
)

// Condition is the state of a link in relation to its ledger.
type Condition string

// The conditions that a link can be in. A link is stuck in every condition except Current, Behind and
// Unasked.
const (
	Current      Condition = "current"      // the link is at the newest block that it may follow
	Behind       Condition = "behind"       // there is a later block to follow
	Unasked      Condition = "unasked"      // the other ledger was not contacted
	Frozen       Condition = "frozen"       // an administrator must resume the link
	Contradicted Condition = "contradicted" // following the link will freeze it
	Untrusted    Condition = "untrusted"    // the address has another repository, or an untrusted signer
	Unreachable  Condition = "unreachable"
	Waiting      Condition = "waiting" // the other ledger has no block to follow yet
	Pruned       Condition = "pruned"  // the other ledger has pruned the rows of the block to follow
)

// Status is the condition of a link, and the reason for it.
type Status struct {
	Condition Condition
	Height    uint64 // height of the newest block that the link may follow; 0 if unknown
	Why       string // why the link is stuck or at risk; empty otherwise
	Fix       string // how to fix the problem, including the command
}

// Status compares a link with its ledger, and changes nothing.
func (c *Client) Status(ctx context.Context, l *link.Link) Status {
	if l.Frozen != "" {
		return Status{Condition: Frozen, Why: l.Frozen, Fix: c.AdviseResume(ctx, l)}
	}
	s, err := c.Open(ctx, l)
	if err != nil {
		return c.statusOfError(ctx, l, err)
	}
	defer func() { _ = s.Close() }() // nothing was written

	ledger, isLedger := s.(*Ledger)
	if isLedger {
		if _, err := ledger.count(ctx, link.Table); errors.Is(err, ErrPruned) {
			return c.statusOfError(ctx, l, err)
		}
	}

	out := Status{Condition: Current, Height: s.Block().Height}
	if held, ok := s.(interface{ Held() string }); out.Height > l.Height {
		out.Condition = Behind
	} else if ok && held.Held() != "" {
		out.Condition, out.Why = Waiting, held.Held()
		out.Fix = "ask that ledger to run aergo link resume, or link the target directly with aergo link add"
	}
	if isLedger && ledger.repoInfo.isUnsafe() { // the repository became a clone after it was linked
		out.Why, out.Fix = "the repository at its address is a clone, and its next pull may freeze the link", problem.HintOf(cloneError(l))
	}
	return out
}

// statusOfError returns the status of a link whose ledger cannot be opened.
func (c *Client) statusOfError(ctx context.Context, l *link.Link, err error) Status {
	why := strings.TrimPrefix(err.Error(), l.Name+": ")
	advise := func(otherwise string) string {
		return strings.ReplaceAll(cmp.Or(problem.HintOf(err), otherwise), "link set NAME", "link set "+l.Name)
	}
	const moved = "if the ledger has moved, run aergo link set NAME --address ADDRESS"

	found, isContradicted := errors.AsType[*Contradiction](err)
	switch {
	case isContradicted:
		fix := fmt.Sprintf("run aergo link follow %s to freeze it with the evidence; then %s", l.Name, c.AdviseResume(ctx, l))
		if found.Link != l.Name {
			fix = fmt.Sprintf("its route begins with link %s; run aergo link follow %[1]s to freeze that with the evidence", found.Link)
		}
		return Status{Condition: Contradicted, Why: found.Why, Fix: fix}
	case errors.Is(err, errors.ErrUnsupported), errors.Is(err, ErrNoAddress):
		return Status{Condition: Unasked}
	case errors.Is(err, ErrUntrusted), errors.Is(err, ErrClone):
		fix := fmt.Sprintf("%s; to accept a new owner, run aergo link resume %s --key KEY --height %d", moved, l.Name, l.Height)
		return Status{Condition: Untrusted, Why: why, Fix: advise(fix)}
	case errors.Is(err, ErrPruned):
		return Status{Condition: Pruned, Why: err.Error(), Fix: problem.HintOf(err)}
	case errors.Is(err, ErrFrozen): // the first link of the route is frozen
		return Status{Condition: Waiting, Why: why, Fix: problem.HintOf(err)}
	case errors.Is(err, ErrTooEarly), errors.Is(err, ErrDropped):
		return Status{Condition: Waiting, Why: why, Fix: advise("wait, and then run aergo link follow " + l.Name)}
	}

	fix := problem.HintOf(c.AdviseAccess(ctx, l, err))
	if !errors.Is(err, repo.ErrNoRepository) || !strings.Contains(c.Address(l), "://") {
		fix = "check that it is running; " + strings.Replace(moved, "NAME", l.Name, 1)
	}
	return Status{Condition: Unreachable, Why: why, Fix: fix}
}

// AdviseResume returns a hint on how to resume a link. The hint includes the height if the other ledger can
// be asked for it.
func (c *Client) AdviseResume(ctx context.Context, l *link.Link) string {
	height := "HEIGHT"
	if HasHistory(l) {
		switch kept, err := c.IntactHeight(ctx, l); {
		case errors.Is(err, ErrDropped): // the route must be repaired first
			return problem.HintOf(err) + ", and then run aergo link resume " + l.Name + " here"
		case err == nil:
			height = fmt.Sprint(kept)
		}
	}
	return "an administrator can run aergo link resume " + l.Name + " --height " + height
}

// AdviseAccess adds a hint to err if it may mean that the daemon at a link's address has denied access. A
// daemon answers an unknown key as if the repository did not exist.
func (c *Client) AdviseAccess(ctx context.Context, l *link.Link, err error) error {
	if !errors.Is(err, repo.ErrNoRepository) || !strings.Contains(c.Address(l), "://") {
		return err
	}
	name, public := "NAME", "KEY"
	if self, err := c.self(ctx); err == nil {
		name, public = self.Name, self.Key.String()
	}
	return hint.With(err, fmt.Sprintf("if the address is right, you may not read it; its administrator can run aergo directory add %s "+
		"--key %s --grant read, or link back with your aergo link ticket", name, public))
}
