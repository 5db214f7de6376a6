package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/problem"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/repo/store/bucket"
)

// errNotErased means that this repository needs the erased version of an object, but the repository from
// which it fetches has only the version from before the erasure.
var errNotErased = problem.New("repo.not-erased-there", "the other repository has not received an erasure that this one has")

// incomingErasures holds the erasures of another repository that this repository does not know yet. An
// erasure replaces objects that hold an erased value, and the other side no longer has the originals, so the
// replacements must be known before any object is requested.
//
// The erasures take effect in two stages. Replacements for objects that are not stored locally apply
// immediately, since they hide nothing. Replacements for stored objects apply only in finish, after the
// signers' permissions have been checked and the exchange has succeeded.
type incomingErasures struct {
	*erase.Arrival
	repo      *plumbing.Repository
	stored    []erasure.SignedRecord // the erasures, with only the replacements of objects that are stored here
	isCloning bool
	isJudged  bool     // the origin has accepted the erasures, and so has judged their signers
	notes     []string // printed if the exchange succeeds
}

// isErasure reports whether t has the name of an erasure tag.
func isErasure(t ref.Tag) bool { return strings.HasPrefix(string(t.Name), erasure.Prefix) }

// readFreshErasures returns the erasures among another repository's tags that r does not have, and checks
// their signatures.
func readFreshErasures(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, from exchange.Source, tags []ref.Tag,
) ([]erasure.SignedRecord, error) {
	var fresh []erasure.SignedRecord
	rc := Receiver{Ledger: l, From: CheckedSource{From: from}}
	for _, t := range tags {
		if !isErasure(t) || t.Object.IsZero() || r.Erasures().Contains(t.Object) {
			continue
		}
		signed, err := plumbing.ReadErasure(ctx, rc.From, t.Object)
		if err != nil {
			return nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
		if signed.Record == nil {
			continue
		}
		if _, err := rc.fetchSeal(ctx, object.KindTag, t.Object, signed.Encode()); err != nil {
			return nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
		fresh = append(fresh, signed)
	}
	return fresh, nil
}

// readIncomingErasures reads the new erasures among another repository's tags, and starts their first stage.
// The caller must call finish when the exchange ends.
func readIncomingErasures(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, from exchange.Source, tags []ref.Tag,
) (*incomingErasures, error) {
	fresh, err := readFreshErasures(ctx, r, l, from, tags)
	if err != nil {
		return nil, err
	}
	arrival, err := erase.NewArrival(ctx, r, fresh, tags)
	if err != nil {
		return nil, err
	}
	e := &incomingErasures{Arrival: arrival, repo: r, stored: slices.Clone(arrival.Fresh)}
	return e, e.replaceAbsent(ctx, l.Objects)
}

// replaceAbsent moves the replacements of objects that are not stored from e.stored into effect.
func (e *incomingErasures) replaceAbsent(ctx context.Context, objects store.Reader) error {
	if len(e.stored) == 0 {
		return nil
	}
	absent := slices.Clone(e.stored)
	for i, signed := range e.stored {
		here, others := &erasure.Record{}, &erasure.Record{Blocks: signed.Record.Blocks}
		for j, p := range signed.Record.Replacements() {
			switch has, err := objects.Has(ctx, p.Object); {
			case err != nil:
				return err
			case !has:
				others.States = append(others.States, p) // a Set treats states and chunks alike
			case j < len(signed.Record.States):
				here.States = append(here.States, p)
			default:
				here.Chunks = append(here.Chunks, p)
			}
		}
		e.stored[i].Record, absent[i].Record = here, others
	}
	e.repo.SetErasures(e.repo.Erasures().With(absent...))
	return nil
}

// receive computes the replacements of the objects that are stored here, and receives the Directories that
// the erasures cite.
func (e *incomingErasures) receive(ctx context.Context, rc *Receiver) (err error) {
	if len(e.Fresh) == 0 {
		return nil
	}
	// Before the lock was taken, the remains of an interrupted transfer still counted as stored.
	if err := e.replaceAbsent(ctx, rc.to); err != nil {
		return err
	}
	if e.isCloning || e.repo.IsFiltered() {
		err = e.download(ctx, rc)
	} else {
		err = e.Recompute(ctx, rc.to, CheckedSource{From: rc.From.From})
	}
	if err != nil {
		return err
	}
	for _, signed := range e.Fresh {
		if err := rc.receiveAll(ctx, signed.Block); err != nil {
			return err
		}
	}
	rc.erasures = e.Set
	return nil
}

// download receives the replacements of stored objects for a clone that lacks the rows to compute them from.
func (e *incomingErasures) download(ctx context.Context, rc *Receiver) error {
	var stored erasure.Record
	for _, signed := range e.stored {
		stored.States, stored.Chunks = append(stored.States, signed.Record.States...), append(stored.Chunks, signed.Record.Chunks...)
	}
	for _, p := range stored.States {
		if err := rc.walker().State(ctx, e.Set.Resolve(p.Object)); err != nil {
			return err
		}
	}
	for _, p := range stored.Chunks {
		by, kind := e.Set.Resolve(p.Object), object.KindChunk
		if none, _ := erasure.NoLists(); by == none {
			kind = object.KindAccess
		}
		if none, _ := erasure.NoTree(); by == none {
			kind = object.KindTree
		}
		if err := rc.walker().Leaf(ctx, kind, by); err != nil {
			return err
		}
	}
	return nil
}

// executionView returns the ledger and writer for executing the received blocks. Both behave as if the
// incoming erasures had already been applied. That is necessary because blocks made after an erasure build on
// states without the erased value, but the store applies incoming erasures only after the transfer.
func (rc *Receiver) executionView(r *plumbing.Repository) (*branch.Ledger, store.Writer) {
	if rc.erasures == nil {
		return rc.Ledger, rc.to
	}
	return erase.View(r, rc.Ledger, rc.to, rc.erasures)
}

// admit checks that the signers of the incoming erasures were authorized, and erases the same values from the
// work that only this repository has. rc must have received the transfer's blocks. c is nil in a new clone.
func (e *incomingErasures) admit(ctx context.Context, c *plumbing.Change, rc *Receiver, from erase.Sender) error {
	authorize := erase.Authorize
	if e.isJudged {
		authorize = erase.AuthorizeStored
	}
	e.notes = nil
	for _, signed := range erasure.Join(e.Fresh) {
		if err := authorize(ctx, e.repo, rc.Ledger, signed, rc.blocks...); err != nil {
			return fmt.Errorf("tag %s: %w", signed.Name, err)
		}
		e.notes = append(e.notes, erase.Describe(signed))
		if e.isJudged && !erase.IsConfirmed(ctx, e.repo, rc.Ledger, signed) {
			e.repo.Opts.Note("the erasure " + signed.Name + " is " + erase.DescribeUnconfirmed(signed))
		}
	}
	if e.isCloning || e.repo.IsFiltered() {
		return nil
	}

	hasAbandoned := from.IsOrigin && e.AbandonUnsent(ctx, rc.Ledger)
	if len(e.Fresh) == 0 && !hasAbandoned {
		return nil
	}
	notes, err := e.Apply(ctx, c, from)
	e.notes, rc.erasures = append(e.notes, notes...), e.Set
	return err
}

// finish ends a transfer that may have brought erasures. The argument failure is the transfer's error, or
// nil. On success, finish puts the erasures into effect and removes the replaced objects, retaining the
// received blocks even if no ref points to them yet. On failure it restores the repository's own erasures.
func (e *incomingErasures) finish(ctx context.Context, failure error, received ...object.Hash) error {
	isUnfinished := false
	if failure == nil && e.repo.Capabilities().DecidesAlone {
		isUnfinished, failure = erase.IsInterrupted(e.repo)
	}
	if len(e.Fresh)+len(e.notes) == 0 && !isUnfinished {
		return failure
	}
	if failure != nil {
		return errors.Join(failure, e.repo.LoadErasures(context.WithoutCancel(ctx)))
	}
	for _, note := range slices.Compact(e.notes) {
		e.repo.Opts.Note(note)
	}
	if err := erase.Finish(ctx, e.repo, received...); err != nil {
		return errors.Join(err, e.repo.LoadErasures(ctx))
	}
	return nil
}

// withoutErasures separates the tags that record erasures which r does not have from the other tags. It
// returns the former as tag conflicts.
func withoutErasures(r *plumbing.Repository, tags []ref.Tag) (others []ref.Tag, erasures []exchange.TagConflict) {
	return refuseTags(tags, func(t ref.Tag) bool { return isErasure(t) && !r.Erasures().Contains(t.Object) })
}

func refuseTags(tags []ref.Tag, isRefused func(ref.Tag) bool) (others []ref.Tag, refused []exchange.TagConflict) {
	for _, t := range tags {
		if isRefused(t) {
			refused = append(refused, exchange.TagConflict{Name: t.Name, Theirs: t.Block})
		} else {
			others = append(others, t)
		}
	}
	return others, refused
}

// FollowErasures applies the new erasures from another node of the same network, and reports whether there
// were any.
func FollowErasures(ctx context.Context, r *plumbing.Repository, other exchange.Remote) (followed bool, err error) {
	refs, err := remoteRefs(ctx, r, other)
	if err != nil {
		return false, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return false, err
	}
	tags := slices.DeleteFunc(slices.Clone(refs.Tags), func(t ref.Tag) bool { return !isErasure(t) || r.Erasures().Contains(t.Object) })
	if len(tags) == 0 {
		return false, nil
	}

	erased, err := readIncomingErasures(ctx, r, l, other.Objects(), refs.Tags)
	if err != nil || len(erased.Fresh) == 0 {
		return false, err
	}
	defer func() { err = erased.finish(ctx, err) }()
	err = receiveFrom(ctx, r, other.Objects(), "network", func(c *plumbing.Change, rc *Receiver) (err error) {
		c.Delegated = true
		if err := Admit(ctx, r, c, rc, blocksOf(tags)...); err != nil {
			return err
		}
		if err := erased.receive(ctx, rc); err != nil {
			return err
		}
		if err := erased.admit(ctx, c, rc, erase.Sender{}); err != nil {
			return err
		}
		_, _, err = rc.setTags(ctx, c, tags)
		return err
	})
	return err == nil, err
}

// settleErasures follows a successful push. It fetches the tags by which the remote has extended the pushed
// erasures, without which its new head cannot be read, and records whether the origin has all erasures.
func (p *PushResult) settleErasures(ctx context.Context, r *plumbing.Repository, remote string) {
	if slices.ContainsFunc(p.Tags, isErasure) {
		_, _ = Fetch(ctx, r, remote, p.Branch) // if the tags are needed, receiving the head fails and says so
	}
	if p.Remote == DefaultName {
		erase.NoteSent(ctx, r, func(tag ref.Name) bool {
			return slices.ContainsFunc(p.Conflicts, func(c exchange.TagConflict) bool { return c.Name == tag })
		})
	}
}

// pushErasures sends the erasures among tags without a commit, after a protected branch has refused a
// push. The values must not wait for a review. Its caller fails anyway, and p.Tags shows the outcome.
func (p *PushResult) pushErasures(ctx context.Context, r *plumbing.Repository, other exchange.Remote, req PushRequest, tags []ref.Tag) {
	if !slices.ContainsFunc(tags, isErasure) {
		return
	}
	refs, err := remoteRefs(ctx, r, other)
	if err != nil {
		return
	}
	b, err := branchNamed(refs, req.Branch)
	if err != nil {
		return
	}
	tags = slices.DeleteFunc(slices.Clone(tags), func(t ref.Tag) bool { return !isErasure(t) })
	if !slices.ContainsFunc(tags, func(t ref.Tag) bool { return !slices.Contains(refs.Tags, t) }) {
		return
	}

	// Tags travel with a merge, so ask for one that has nothing to do.
	answer, err := other.Merge(ctx, localSource{repo: r}, exchange.RemoteMerge{Branch: b.Name, Head: b.Head, Tags: tags})
	if err != nil && !errors.Is(err, bucket.ErrPurgeOwed) {
		r.Opts.Note(fmt.Sprintf("the remote has not taken the erasures either: %v", err))
		return
	}
	p.Tags, p.Conflicts = answer.Tags, answer.Refused
	p.settleErasures(ctx, r, req.Remote)
	if len(p.Tags) > 0 {
		r.Opts.Note("the remote has taken the erasures, without the commits")
	}
}
