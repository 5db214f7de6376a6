package refedit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

var (
	// ErrUnmerged means that deleting a branch would lose blocks, pending transactions or submissions.
	ErrUnmerged = problem.New("repo.unmerged", "branch is not merged")
	// ErrCurrent means that a branch or tag cannot be deleted because it is checked out.
	ErrCurrent = problem.New("repo.current", "branch is checked out")
)

// Branches returns all branches sorted by name, and the name of the checked-out branch.
func (v Service) Branches(ctx context.Context) (all []ref.Branch, current ref.Name, err error) {
	err = v.repo.ReadConsistent(ctx, func() error {
		all, err = v.repo.Refs.Branches(ctx)
		if err != nil {
			return err
		}
		h, err := v.repo.Refs.Head(ctx)
		current = h.Branch
		return err
	})
	return all, current, err
}

// CreateBranch creates a branch at a revision, or at HEAD if at is empty. The cost does not depend on the
// size of the tables.
func (v Service) CreateBranch(ctx context.Context, name ref.Name, at string) (ref.Branch, error) {
	var b ref.Branch
	err := v.repo.Update(ctx, "branch", func(c *plumbing.Change) (err error) {
		b, err = newBranch(ctx, v.repo, c, name, at)
		return err
	})
	return b, err
}

func newBranch(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, name ref.Name, at string) (ref.Branch, error) {
	if err := edit.CheckIdentity(ctx, r); err != nil {
		return ref.Branch{}, err
	}
	b, err := PrepareBranch(ctx, r, name, at)
	if err == nil {
		c.SetBranch(ref.Branch{}, b)
	}
	return b, err
}

// PrepareBranch returns the record of a new branch without storing it.
func PrepareBranch(ctx context.Context, r *plumbing.Repository, name ref.Name, at string) (ref.Branch, error) {
	if err := checkNameFree(ctx, r, name); err != nil {
		return ref.Branch{}, err
	}
	start, parent, err := resolveStart(ctx, r, at)
	if err != nil {
		return ref.Branch{}, err
	}

	b := NewBranch(r, name, start)
	b.Parent = parent
	return b, nil
}

// NewBranch is like PrepareBranch, but checks nothing.
func NewBranch(r *plumbing.Repository, name ref.Name, start object.Hash) ref.Branch {
	nonce := r.Now()
	id := object.BranchID(r.Config().Directory, start, string(name), nonce)
	return ref.Branch{Name: name, ID: id, Root: start, Head: start, Nonce: nonce}
}

// checkNameFree fails if name is invalid or is used by a branch or tag.
func checkNameFree(ctx context.Context, r *plumbing.Repository, name ref.Name) error {
	if err := r.CheckNewName(ctx, name); err != nil {
		return err
	}
	if _, err := r.Refs.Branch(ctx, name); err == nil {
		return fmt.Errorf("branch %s: %w", name, ref.ErrExists)
	}
	if _, err := r.Refs.Tag(ctx, name); err == nil {
		return fmt.Errorf("tag %s: %w", name, ref.ErrExists)
	}
	return nil
}

// resolveStart returns the first block and the parent branch of a new branch. If at is empty, it reads only
// refs.
func resolveStart(ctx context.Context, r *plumbing.Repository, at string) (start object.Hash, parent ref.Name, err error) {
	if at != "" {
		b, err := r.Resolve(ctx, at)
		if err == nil {
			err = walk.CheckWithin(ctx, r, b)
		}
		return b.ID, "", err
	}
	h, err := r.Refs.Head(ctx)
	if err != nil {
		return object.Hash{}, "", err
	}
	start, err = r.CheckedOut(ctx)
	return start, h.Branch, err
}

// DeleteBranch deletes a branch. Unless force is set, it fails with ErrUnmerged if the branch has pending
// transactions, waiting submissions, or blocks that no other branch or tag contains.
func (v Service) DeleteBranch(ctx context.Context, name ref.Name, force bool) (ref.Branch, error) {
	r := v.repo
	var b ref.Branch
	err := r.Update(ctx, "branch", func(c *plumbing.Change) (err error) {
		if err := edit.CheckIdentity(ctx, r); err != nil {
			return err
		}
		b, err = r.Refs.Branch(ctx, name)
		if err != nil {
			return err
		}
		if h, err := r.Refs.Head(ctx); err == nil && h.Branch == name {
			return fmt.Errorf("branch %s: %w", name, ErrCurrent)
		}
		contents, err := r.LoadPending(ctx, b)
		if err != nil {
			return err
		}
		c.DiscardsAcknowledged = force
		if !force {
			if plumbing.PendingIn(contents).CountAcknowledged() > 0 {
				return hint.With(fmt.Errorf("branch %s: %w: it has changes that Postgres clients have committed", name, ErrUnmerged),
					"keep them with aergo merge "+hint.Quote(string(name))+"; if they were a trial, run aergo branch -D "+hint.Quote(string(name)))
			}
			if p := plumbing.PendingIn(contents); p != nil {
				return hint.With(fmt.Errorf("branch %s: %w: it has uncommitted changes (%d)", name, ErrUnmerged, p.Count()),
					"commit or discard them first, or delete it anyway: aergo branch -D NAME")
			}
			inbox, err := r.Inbox(name).Load()
			if err != nil {
				return err
			}
			if n := len(inbox.Open); n > 0 {
				return hint.With(fmt.Errorf("branch %s: %w: it has submissions that are not committed yet (%d)", name, ErrUnmerged, n),
					"wait until aergo daemon has committed them, or delete it anyway: aergo branch -D NAME")
			}
			if merged, err := isMergedElsewhere(ctx, r, b); err != nil || !merged {
				if err == nil {
					err = fmt.Errorf("branch %s: %w: no other branch contains its last commit, %s", name, ErrUnmerged, b.Head.Short())
				}
				return err
			}
		}
		if contents.Pending != nil {
			c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: name, From: contents})
		}
		c.SetBranch(b, ref.Branch{})
		return nil
	})
	return b, err
}

// isMergedElsewhere reports whether another branch or a tag contains the head of b.
func isMergedElsewhere(ctx context.Context, r *plumbing.Repository, b ref.Branch) (bool, error) {
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return false, err
	}
	tags, err := r.Refs.Tags(ctx)
	if err != nil {
		return false, err
	}
	heads := lists.Map(tags, func(t ref.Tag) object.Hash { return t.Block })
	for _, o := range branches {
		if o.Name != b.Name {
			heads = append(heads, o.Head)
		}
	}
	for _, h := range heads {
		if in, err := r.IsAncestor(ctx, b.Head, h); err != nil || in {
			return in, err
		}
	}
	return false, nil
}

// Tags returns all tags sorted by name.
func (v Service) Tags(ctx context.Context) ([]ref.Tag, error) { return v.repo.Refs.Tags(ctx) }

// CreateTag tags the block that a revision names. The tag is signed by the default identity.
func (v Service) CreateTag(ctx context.Context, name ref.Name, at, message string) (ref.Tag, error) {
	r := v.repo
	var t ref.Tag
	err := r.Update(ctx, "tag", func(c *plumbing.Change) error {
		if err := checkNameFree(ctx, r, name); err != nil {
			return err
		}
		if err := edit.CheckMessage(message); err != nil {
			return err
		}
		block, _, err := resolveStart(ctx, r, cmp.Or(at, "HEAD"))
		if err != nil {
			return err
		}

		l, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		tagger, err := r.Signer(ctx, r.Opts.Identity)
		if err == nil {
			err = edit.CheckIdentity(ctx, r)
		}
		if err != nil {
			return err
		}

		record := object.Tag{
			Lineage:    l.Directory.Lineage,
			Name:       string(name),
			Block:      block,
			Tagger:     tagger.Identity,
			Message:    message,
			TimeMillis: r.Now(),
		}
		data := record.Encode()
		id := object.Sum(data)
		sig := tagger.Private.Sign(key.DomainTag, l.Directory.Lineage, id)
		if err := w.PutSealed(object.KindTag, id, data, sig[:]); err != nil {
			return err
		}
		t = ref.Tag{Name: name, Object: id, Block: block}
		c.SetTag(ref.Tag{}, t)
		return nil
	})
	return t, err
}

// DeleteTag deletes a tag.
func (v Service) DeleteTag(ctx context.Context, name ref.Name) (ref.Tag, error) {
	var t ref.Tag
	err := v.repo.Update(ctx, "tag", func(c *plumbing.Change) (err error) {
		if err := edit.CheckIdentity(ctx, v.repo); err != nil {
			return err
		}
		t, err = v.repo.Refs.Tag(ctx, name)
		if err != nil {
			return err
		}
		if h, err := v.repo.Refs.Head(ctx); err == nil && h.Tag == name {
			return fmt.Errorf("tag %s: %w", name, ErrCurrent)
		}
		c.SetTag(t, ref.Tag{})
		return nil
	})
	return t, err
}

// Checkout is the result of a checkout.
type Checkout struct {
	Branch  ref.Name
	Tag     ref.Name
	Block   object.Hash
	Created bool
	Left    uint64 // transactions that stay pending on the previous branch
	Carried uint64 // pending transactions that have moved to the new branch
}

// Previous is the name that CheckOut takes for the previously checked-out branch or tag.
const Previous ref.Name = "-"

// Checkout checks out a branch, or a tag for reading. Pending transactions stay on their branch.
func (v Service) Checkout(ctx context.Context, name ref.Name) (Checkout, error) {
	r := v.repo
	var out Checkout
	err := r.Update(ctx, "checkout", func(c *plumbing.Change) error {
		h, err := r.Refs.Head(ctx)
		if err != nil {
			return err
		}
		if name == Previous {
			name, err = r.PreviousHead(ctx)
			if err != nil {
				return err
			}
		}

		next := ref.Head{Branch: name}
		b, err := r.Refs.Branch(ctx, name)
		out.Branch = name
		out.Block = b.Head
		if errors.Is(err, ref.ErrNotFound) {
			t, tagErr := r.Refs.Tag(ctx, name)
			if tagErr != nil {
				if errors.Is(tagErr, ref.ErrNotFound) {
					tagErr = fmt.Errorf("%q: %w: no branch or tag has this name", name, plumbing.ErrNoRevision)
				}
				return tagErr
			}
			next = ref.Head{Tag: name}
			out = Checkout{Tag: name, Block: t.Block}
		} else if err != nil {
			return err
		}

		if h == next {
			return nil
		}
		if h.Branch != "" {
			old, err := r.Refs.Branch(ctx, h.Branch)
			if err != nil {
				return err
			}
			contents, err := r.LoadPending(ctx, old)
			if err != nil {
				return err
			}
			if p := plumbing.PendingIn(contents); p != nil {
				out.Left = p.Count()
			}
		}
		c.SetHead(h, next)
		return nil
	})
	return out, err
}

// CheckoutNew creates a branch and checks it out. If it starts at the head of the previous branch, the
// pending transactions move to the new branch, unless [MarkServed] or [MarkPinned] keeps them.
func (v Service) CheckoutNew(ctx context.Context, name ref.Name, at string) (Checkout, error) {
	r := v.repo
	var out Checkout
	err := r.Update(ctx, "checkout", func(c *plumbing.Change) error {
		h, err := r.Refs.Head(ctx)
		if err != nil {
			return err
		}
		if !strings.HasSuffix(at, "/"+string(name)) { // checking out a remote's branch is a way to read it
			if err := c.BeginWrite(ctx); err != nil {
				return err
			}
		}
		b, err := newBranch(ctx, r, c, name, at)
		if err != nil {
			return err
		}
		out = Checkout{Branch: name, Block: b.Head, Created: true}
		c.SetHead(h, ref.Head{Branch: name})
		if h.Branch == "" {
			return nil
		}
		old, err := r.Refs.Branch(ctx, h.Branch)
		if err != nil {
			return err
		}
		contents, err := r.LoadPending(ctx, old)
		if err != nil {
			return err
		}
		l, err := r.Ledger(ctx)
		if err != nil {
			return err
		}
		p, canCommit := plumbing.PendingIn(contents), plumbing.CheckUnprotected(l.Directory, old) == nil
		switch {
		case p == nil:
		case old.Head != b.Head || canCommit && (isServed(r, old.Name) || p.CountAcknowledged() > 0 && isPinned(r, old.Name)):
			out.Left = p.Count()
		default:
			out.Carried = p.Count()
			if n := p.CountAcknowledged(); n > 0 {
				c.Note("moved %s of Postgres clients from %s to %s, to which they now connect", plumbing.CountOfChanges(n), old.Name, name)
			}
			return c.MovePending(old.Name, contents, name)
		}
		return nil
	})
	return out, err
}
