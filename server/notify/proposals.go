package notify

import (
	"context"
	"fmt"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/words"
)

// proposalEvents returns an event for each action on a proposal between two heads of the proposals branch.
func proposalEvents(ctx context.Context, r *repo.Repo, before, after object.Hash) ([]Event, error) {
	if before == after || after.IsZero() {
		return nil, nil
	}
	if !before.IsZero() { // report nothing if the branch was rewound, as by a restore from a backup
		if descends, err := r.Inside().IsAncestor(ctx, before, after); err != nil || !descends {
			return nil, err
		}
	}
	acts, err := proposal.Between(ctx, r.Inside(), before, after)
	if err != nil {
		return nil, err
	}

	var events []Event
	var p proposal.Details
	var concerned []string
	for _, act := range acts {
		// A job that a webhook starts must not start itself, and a removal should draw no attention.
		if act.Kind.IsStatus() || act.Kind == proposal.Require || act.Kind == proposal.RemoveComment {
			continue
		}
		if p.Number != act.Number {
			if p, err = r.Proposal(ctx, "", act.Number); err != nil {
				return nil, err
			}
			if concerned, err = participants(ctx, r, p); err != nil {
				return nil, err
			}
		}
		act.Head, act.Block = r.Inside().CommitID(ctx, act.Head), r.Inside().CommitID(ctx, act.Block)
		events = append(events, actEvent(act, p.Proposal, concerned))
	}

	slices.SortStableFunc(events, func(a, b Event) int { return a.Time.Compare(b.Time) })
	return events, nil
}

// participants returns the identities that have acted on a proposal, and the identities and roles whose
// approval its target branch requires.
func participants(ctx context.Context, r *repo.Repo, p proposal.Details) (subjects []string, err error) {
	subjects = lists.Map(p.Events, func(e proposal.Event) string { return e.Name })

	rules, err := r.Rules(ctx, "")
	for _, rule := range rules {
		if rule.Branch == string(p.Into) {
			subjects = append(subjects, rule.From...)
		}
	}
	slices.Sort(subjects)
	return slices.Compact(subjects), err
}

func actEvent(act proposal.Event, p proposal.Proposal, concerned []string) Event {
	kind := map[proposal.Kind]struct {
		Type
		deed string
	}{
		proposal.Open: {ProposalOpened, "opened"}, proposal.Comment: {ProposalCommented, "commented on"},
		proposal.Approve: {ProposalApproved, "approved"}, proposal.RequestChanges: {ProposalObjected, "requested changes to"},
		proposal.Close: {ProposalClosed, "closed"}, proposal.Reopen: {ProposalReopened, "reopened"}, proposal.Merge: {ProposalMerged, "merged"},
	}[act.Kind]

	d := Data{
		Summary: words.Clean(fmt.Sprintf("%s %s proposal %d: %s", act.Name, kind.deed, p.Number, p.Title)),
		Branch:  p.Into, By: act.Name, After: act.Block, Text: act.Text,
		Proposal: &Proposal{Number: p.Number, Title: p.Title, Author: p.Author, From: p.From, Head: act.Head},
	}
	if c := act.Cell; c.Table != "" {
		d.Cell = &Cell{c.Table, c.Row, c.Field}
	}
	return Event{Type: kind.Type, Time: act.Time, Data: d, Concerned: concerned}
}
