package links

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// Follow moves a link to the newest block that it may follow, and returns it as it is then. It makes no call
// if there is no later block, and no change of delegates. If the ledger contradicts itself, the error is that
// of Convict.
func (c *Client) Follow(ctx context.Context, l *link.Link) (*link.Link, error) {
	if err := c.follow(ctx, l, false); err != nil {
		return nil, err
	}

	l, err := c.Link(ctx, l.Name)
	if err == nil && l.Frozen != "" { // by what the proof has shown
		return nil, c.frozenError(ctx, l)
	}
	return l, err
}

// FollowTask is the Task that follows a link. It skips blocks that do nothing but follow. Otherwise two
// ledgers that link each other would answer each other's blocks for ever.
func FollowTask(ctx context.Context, c *Client, l *link.Link) error {
	if err := c.follow(ctx, l, true); !errors.Is(err, ErrTooEarly) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}

func (c *Client) follow(ctx context.Context, l *link.Link, onlyNews bool) (err error) {
	s, err := c.Open(ctx, l)
	if err != nil {
		return c.Convict(ctx, err)
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	b := s.Block()
	isLater := b.Height >= l.Height && b.ID != l.ID
	if ledger, ok := s.(*Ledger); ok {
		isLater = isLater && (!onlyNews || ledger.hasNews(ctx, l)) || ledger.hasChanges()
	}
	if !isLater {
		return nil
	}

	proof, err := s.Prove(ctx, "")
	if err != nil {
		return c.Convict(ctx, err)
	}
	return c.Submit(ctx, fmt.Sprintf("Follow %s to height %d", l.Name, b.Height), CallOf("follow", l.Name, proof))
}

// hasChanges reports whether the delegates have changed since the link last followed.
func (s *Ledger) hasChanges() bool {
	return s.proof.Finality != nil && len(s.proof.Finality.Changes) > 0
}

// hasNews reports whether anything but links has changed since a link's block. In doubt it says yes.
func (s *Ledger) hasNews(ctx context.Context, l *link.Link) bool {
	if l.State.IsZero() {
		return true
	}

	followed, heads, news := rowkey.TablePrefix(link.Table), rowkey.TablePrefix(link.HeadsTable), errors.New("news")
	return state.Diff(ctx, StateOf(s.Remote.Objects(), l.State).tree, s.tree, func(k, before, after []byte) error {
		if bytes.HasPrefix(k, heads) || bytes.HasPrefix(k, followed) && before != nil && after != nil {
			return nil
		}
		return news
	}) != nil
}

// Convict freezes a link if an error is a *Contradiction, and returns one that wraps ErrFrozen. It returns
// any other error, and one for which the caller may not freeze the link, as it is.
func (c *Client) Convict(ctx context.Context, err error) error {
	found, ok := errors.AsType[*Contradiction](err)
	if !ok {
		return err
	}

	committing := *c
	committing.Pending = false
	if c.Pending {
		if err := c.checkPendingQuotes(ctx, &committing, found); err != nil {
			return err
		}
	}

	calls := []Call{{Function: "freeze", Args: []lang.Value{link.Text(found.Link), link.Text(found.Why)}}}
	if found.Evidence != nil && len(found.Evidence) <= link.MaxProofBytes {
		calls = append([]Call{CallOf("follow", found.Link, found.Evidence)}, calls...)
	}
	for _, call := range calls { // evidence can be too young for the link
		if failed := committing.Submit(ctx, "Freeze "+found.Link, call); failed != nil && !errors.Is(failed, repo.ErrRefused) {
			return errors.Join(err, failed)
		}
		if l, failed := committing.Link(ctx, found.Link); failed == nil && l.Frozen != "" {
			return committing.frozenError(ctx, l)
		}
	}
	return err
}

// checkPendingQuotes returns an error if uncommitted quotes have moved a contradicted link. The evidence is
// then about a block that no commit has relied on, so the committed link is judged on its own. Following it
// discards those quotes, or freezes it.
func (c *Client) checkPendingQuotes(ctx context.Context, committing *Client, found *Contradiction) error {
	moved, err := c.Link(ctx, found.Link)
	if err != nil {
		return err
	}
	committed, err := committing.Link(ctx, found.Link)
	if err != nil || committed.Block == moved.Block {
		return err
	}
	if _, err := committing.Follow(ctx, committed); err != nil {
		return err
	}

	err = fmt.Errorf("an uncommitted quote is from a dropped block: %w", found)
	if now, failed := c.Link(ctx, found.Link); failed != nil || now.Block == moved.Block {
		return hint.With(err, "run aergo restore to discard the uncommitted changes")
	}
	return hint.With(err, "that quote is now discarded; run the command again")
}

// frozenError returns the error about a link that has just frozen, with the way to resume it.
func (c *Client) frozenError(ctx context.Context, l *link.Link) error {
	return hint.With(fmt.Errorf("%s: %w: %s", l.Name, ErrFrozen, l.Frozen), c.AdviseResume(ctx, l))
}
