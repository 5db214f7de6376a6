package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"aergo/ops/explain"
	"aergo/ops/proposal"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/words"
	"aergo/table/keytext"
)

// Heads maps a repository's branches to their newest blocks.
type Heads map[ref.Name]object.Hash

// HeadsOf returns the current heads of all branches.
func HeadsOf(ctx context.Context, r repo.Brancher) (Heads, error) {
	all, _, err := r.Branches(ctx)
	heads := Heads{}
	for _, b := range all {
		heads[b.Name] = b.Head
	}
	return heads, err
}

// WithProposalsFrom returns a copy of h in which the head of the branch that stores proposals is taken from
// the argument later.
func (h Heads) WithProposalsFrom(later Heads) Heads {
	out := maps.Clone(h)
	if head, has := later[proposal.Branch]; has {
		out[proposal.Branch] = head
	}
	return out
}

// EventsBetween returns the events between two sets of heads, without ID, repository and URL. Branch events
// come first, sorted by branch name, and then proposal events, sorted by time. Several moves of one branch
// are reported as one. The cost is proportional to the number of blocks in between.
func EventsBetween(ctx context.Context, r *repo.Repo, before, after Heads, now time.Time) ([]Event, error) {
	all := maps.Clone(after)
	maps.Copy(all, before)

	var events []Event
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if before[name] == after[name] || name == proposal.Branch {
			continue
		}
		d := Data{Branch: name, Before: r.Inside().CommitID(ctx, before[name]), After: r.Inside().CommitID(ctx, after[name])}
		switch {
		case d.Before.IsZero():
			d.Summary = fmt.Sprintf("Branch %s was created at %s", name, d.After.Short())
			events = append(events, Event{Type: BranchCreated, Time: now, Data: d})
		case d.After.IsZero():
			d.Summary = fmt.Sprintf("Branch %s was deleted", name)
			events = append(events, Event{Type: BranchDeleted, Time: now, Data: d})
		default:
			m := branchMove{Data: d, from: before[name], to: after[name]}
			if err := m.read(ctx, r); err != nil {
				return nil, fmt.Errorf("branch %s: %w", name, err)
			}
			events = append(events, m.events(now)...)
		}
	}

	acts, err := proposalEvents(ctx, r, before[proposal.Branch], after[proposal.Branch])
	return append(events, acts...), err
}

// branchMove summarizes the blocks between two heads of a branch.
type branchMove struct {
	Data
	from, to          object.Hash // the heads, which Before and After may name by other hashes
	broken, conflicts Data        // only Count and LeftOut are collected
}

// errReached ends a walk through the log.
var errReached = errors.New("the earlier head is reached")

func (m *branchMove) read(ctx context.Context, r *repo.Repo) error {
	descends, err := r.Inside().IsAncestor(ctx, m.from, m.to)
	m.Rewound = !descends
	if err != nil || m.Rewound {
		return err
	}

	// Stop at any ancestor of the earlier head. The log can miss the earlier head itself, if the branch has
	// fast-forwarded to a commit that merged that head.
	err = r.Log(ctx, m.to.String(), 0, func(b repo.Block) error {
		known, err := r.Inside().IsAncestor(ctx, b.ID, m.from)
		if err != nil || known {
			return cmp.Or(err, errReached)
		}
		m.add(ctx, r, b)
		return nil
	})
	if err != nil && !errors.Is(err, errReached) {
		return err
	}

	// The number of conflicts that was counted in the new blocks can be too high, because a conflict that one
	// side has won needs no decision. It can also be too low, because a conflict inherited from the merged
	// branch appears in none of the new blocks. So correct it by the number of open conflicts.
	before, after := repo.MergeResult{Block: m.from}, repo.MergeResult{Block: m.to}
	if err := errors.Join(explain.CountOpen(ctx, r.Inside(), &before), explain.CountOpen(ctx, r.Inside(), &after)); err != nil {
		return err
	}
	m.conflicts.Count = min(after.Open, max(m.conflicts.Count, after.Open-min(after.Open, before.Open+m.broken.Count)))
	return nil
}

func (m *branchMove) add(ctx context.Context, r *repo.Repo, b repo.Block) {
	m.Blocks++
	list := func(id object.Hash, author, message string) {
		if len(m.Commits) < maxListed {
			m.Commits = append(m.Commits, Commit{id, author, words.Cut(words.FirstLine(message), maxLineBytes)})
		}
	}
	if len(b.Parents) > 1 && len(b.Orders) > 0 && !b.IsRoutineMerge() {
		list(b.ID, b.Orders[0].Signer.Name, b.Orders[0].Message)
	}
	for i, block := range slices.Backward(query.BlocksIn(ctx, r.Inside(), &b)) {
		list(block, b.Batches[i].Author.Name, b.Batches[i].Message)
	}

	for _, x := range b.Excluded {
		list := &m.conflicts
		switch {
		case x.Reason.HasWords():
			list = &m.broken
		case x.Reason == object.ReasonOurs, x.Reason == object.ReasonSuperseded, x.Reason == object.ReasonInherited:
			continue
		}
		list.Count++
		if len(list.LeftOut) < maxListed {
			cell := Cell{x.Table, words.Cut(keytext.Format(x.Key), maxLineBytes), x.Field}
			list.LeftOut = append(list.LeftOut, Exclusion{x.Transaction.String(), x.Reason.String(), words.Cut(x.Words, maxLineBytes), cell})
		}
	}
}

func (m *branchMove) events(now time.Time) []Event {
	m.Summary = fmt.Sprintf("Branch %s moved to %s", m.Branch, m.After.Short())
	if m.Rewound {
		m.Summary = fmt.Sprintf("Branch %s was reset to %s", m.Branch, m.After.Short())
	}
	if len(m.Commits) > 0 {
		m.Summary = words.Clean(fmt.Sprintf("%s: %s (%s)", m.Summary, m.Commits[0].Message, m.Commits[0].Author))
	}
	events := []Event{{Type: BranchMoved, Time: now, Data: m.Data}}

	also := func(t Type, d Data, summary string) {
		if d.Count > 0 {
			d.Branch, d.Before, d.After = m.Branch, m.Before, m.After
			d.Summary = fmt.Sprintf(summary, words.Count(int64(d.Count), "transaction", "transactions"), m.Branch)
			events = append(events, Event{Type: t, Time: now, Data: d})
		}
	}
	also(RuleBroken, m.broken, "Rule violations excluded %s from %s")
	also(MergeConflicts, m.conflicts, "Conflicts in %s on %s must be resolved")
	return events
}
