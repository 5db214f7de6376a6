package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/repo/words"
)

// repoCollector collects the events of one repository.
type repoCollector struct {
	*collector
	name string
	repo *repo.Repo
}

func (l repoCollector) read(ctx context.Context) error {
	if l.wants(Access) {
		if err := l.collectDirectory(ctx); err != nil || l.Kind == Access {
			return err
		}
	}

	for op, err := range l.repo.Operations(ctx) {
		if err != nil || l.isTooOld(op.Time) {
			return err
		}
		if l.isTooNew(op.Time) {
			continue
		}
		for _, c := range op.Refs {
			if err := l.collectChange(ctx, op, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// collectChange emits the events for an operation's change of a branch or a tag. Other refs are internal, and
// ignored.
func (l repoCollector) collectChange(ctx context.Context, op oplog.Entry, c oplog.Change) error {
	folder, name, _ := strings.Cut(c.Name, "/")
	e := Event{Time: op.Time, Who: op.Who, Kind: Data, Verb: op.Verb, Repository: l.name, Subject: name}

	switch folder {
	case "branches":
		before, after, err := statesOf[ref.Branch](c)
		if err != nil {
			return err
		}
		if ref.Name(name) == proposal.Branch {
			return l.collectReviews(ctx, e, before.Head, after.Head)
		}
		return l.collectBranch(ctx, e, before.Head, after.Head)
	case "tags":
		before, after, err := statesOf[ref.Tag](c)
		l.add(l.describeMove(ctx, e, "tag", before.Block, after.Block))
		return err
	}
	return nil
}

func statesOf[T any](c oplog.Change) (before, after T, err error) {
	if c.Before != nil {
		err = json.Unmarshal(c.Before, &before)
	}
	if c.After != nil {
		err = errors.Join(err, json.Unmarshal(c.After, &after))
	}
	return before, after, err
}

// describeMove completes the event for a ref that moved from one block to another. A zero hash means that the
// ref was created or deleted.
func (l repoCollector) describeMove(ctx context.Context, e Event, kind string, from, to object.Hash) Event {
	from, to = l.repo.Inside().CommitID(ctx, from), l.repo.Inside().CommitID(ctx, to)
	e.Block = cmp.Or(to, from).String()
	switch {
	case from.IsZero():
		e.What = fmt.Sprintf("%s %s was created at %s", kind, e.Subject, to.Short())
	case to.IsZero():
		e.What = fmt.Sprintf("%s %s was deleted (was %s)", kind, e.Subject, from.Short())
	default:
		e.What = fmt.Sprintf("%s %s moved from %s to %s", kind, e.Subject, from.Short(), to.Short())
	}
	return e
}

// describeCommit returns e, an event about a branch, rewritten to describe the commit of a batch on that
// branch.
func describeCommit(e Event, block object.Hash, batch repo.Batch) Event {
	e.Who, e.Verb, e.Block = batch.Author.Name, "commit", block.String()
	e.What = words.Count(int64(min(batch.Transactions, 1<<62)), "transaction", "") + " on " + e.Subject
	if batch.Message != "" {
		e.What += ": " + words.FirstLine(batch.Message)
	}
	return e
}

// addSigned adds an event whose author has signed with the key k. It says so if that is a token's key.
func (g *collector) addSigned(e Event, k key.Public) {
	if t := g.registry.TokenOfKey(k); t.Token != "" {
		e.Who, e.What = t.Person, "with the token "+t.Token+": "+e.What
	}
	g.add(e)
}

// errReached ends a walk back through blocks.
var errReached = errors.New("reached the earlier head")

// collectBranch emits an event for the move of a branch, and one for each signed batch that the move brought
// to it.
func (l repoCollector) collectBranch(ctx context.Context, e Event, from, to object.Hash) error {
	if !l.wants(Data) {
		return nil
	}
	if e.Verb != "commit" && e.Verb != "seal" || from.IsZero() || to.IsZero() { // otherwise the batches' events suffice
		l.add(l.describeMove(ctx, e, "branch", from, to))
	}
	if from.IsZero() || to.IsZero() {
		return nil
	}

	was, err := l.repo.Resolve(ctx, from.String())
	if err == nil {
		err = l.repo.Log(ctx, to.String(), 0, func(b repo.Block) error {
			if b.Height <= was.Height {
				return errReached
			}
			for i, block := range query.BlocksIn(ctx, l.repo.Inside(), &b) {
				l.addSigned(describeCommit(e, block, b.Batches[i]), b.Batches[i].Author.Key)
			}
			return nil
		})
	}

	// The blocks of a deleted branch may have been removed by gc, but its moves are still reported.
	if errors.Is(err, repo.ErrNoRevision) || errors.Is(err, store.ErrNotFound) {
		if e.Verb == "commit" || e.Verb == "seal" {
			l.add(l.describeMove(ctx, e, "branch", from, to))
		}
		return nil
	}
	return plumbing.Ignore(err, errReached)
}

// collectReviews emits an event for each action on a proposal, attributed to its signer.
func (l repoCollector) collectReviews(ctx context.Context, e Event, from, to object.Hash) error {
	if !l.wants(Review) || to.IsZero() {
		return nil
	}

	acts, err := proposal.Between(ctx, l.repo.Inside(), from, to)
	for _, act := range acts {
		e.Who, e.Kind, e.Verb, e.Block = act.Name, Review, string(act.Kind), to.String()
		e.Subject = fmt.Sprintf("proposal %d", act.Number)
		e.What = fmt.Sprintf("%s: %s at %s", e.Subject, act.Kind, l.repo.Inside().CommitID(ctx, act.Head).Short())
		switch {
		case act.Kind.IsStatus():
			e.What += ", for the status " + act.Title
		case act.Kind == proposal.Require:
			e.Subject, e.What = string(act.Into), fmt.Sprintf("%s requires the statuses: %s", act.Into, cmp.Or(act.Text, "none"))
		case act.Kind == proposal.Open:
			e.What = fmt.Sprintf("%s was opened to merge %s into %s: %s", e.Subject, act.From, act.Into, act.Title)
		}
		l.addSigned(e, act.By)
	}
	return err
}
