package erase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/table/value"
)

// ErrNeedsSignature is returned if a clone can take an erasure only by signing another, which no fetch does.
var ErrNeedsSignature = errors.New("the erasure must be extended to another erasure, or to commits from clones of this repository")

const hintExtend = "an administrator can sign that, and pull, with aergo erase --extend"

// An Arrival takes in the erasures that a push or a fetch brings. The caller calls Recompute before it
// receives blocks, Apply afterwards, and [Finish] once the change is made.
type Arrival struct {
	Fresh []erasure.SignedRecord // the tags that are new here
	Set   *erasure.Set           // all erasures, by which the received blocks are read

	recomputation
	all    []erasure.SignedRecord // the local and the fresh erasures
	known  *erasure.Set
	signed *erasure.Set           // known and Fresh
	unsent []erasure.SignedRecord // the local erasures that the sender lacks
	// abandoned are the tags by which aergo 0.4 has continued the sender's erasures over unpushed blocks.
	abandoned *erasure.Set
	steps     []step
	// isCrossed is set if an unsent and a fresh erasure replace the same object. Each replacement still has
	// the values of the other erasure, so a third tag has to name the object without both.
	isCrossed bool
	maySign   bool // this repository is the origin for the erasures, or its user has asked
}

// A step is a fresh erasure, with what it affects here.
type step struct {
	erasure.SignedRecord
	found erasure.Record
}

// Sender describes the repository from which erasures arrive.
type Sender struct {
	IsOrigin  bool
	IsPusher  bool
	MayExtend bool                     // the user has asked to sign further tags, if a clone needs them
	Heads     []object.Hash            // blocks that it has; they need not be stored here
	Branches  map[ref.Name]object.Hash // the heads of its branches
}

// NewArrival returns the Arrival of the erasures in fresh, from a repository that has the given tags.
func NewArrival(ctx context.Context, r *plumbing.Repository, fresh []erasure.SignedRecord, tags []ref.Tag) (*Arrival, error) {
	known, err := plumbing.ReadErasures(ctx, r)
	if err != nil {
		return nil, err
	}
	all := slices.Concat(known, fresh)
	erasure.Sort(all)
	erasure.Sort(fresh)
	a := &Arrival{Fresh: fresh, all: all, Set: erasure.SetOf(all...), known: erasure.SetOf(known...), unsent: notAmong(known, tags)}
	a.repo, a.signed = r, a.Set
	return a, nil
}

// notAmong returns the erasures that are not among tags.
func notAmong(all []erasure.SignedRecord, tags []ref.Tag) []erasure.SignedRecord {
	return slices.DeleteFunc(slices.Clone(all), func(e erasure.SignedRecord) bool {
		return slices.ContainsFunc(tags, func(t ref.Tag) bool { return t.Object == e.ID })
	})
}

// Recompute writes to w the replacements of the objects that are stored here. It fails with ErrOther if a
// fresh erasure names any others. The caller must hold the lock.
func (a *Arrival) Recompute(ctx context.Context, w store.Writer, from object.Getter) (err error) {
	defer a.repo.SetErasures(a.repo.Erasures())
	a.repo.SetErasures(a.known) // nothing that a fresh tag says may affect the result
	l, err := a.repo.Ledger(ctx)
	if err != nil {
		return err
	}
	a.recomputation = recomputation{repo: a.repo, ledger: l, writer: w, applied: a.known, versions: map[object.Hash][]object.Hash{}}
	a.Set, a.steps = a.signed, nil
	fresh := erasure.Join(a.Fresh)
	a.covered = erasure.SetOf(fresh...)
	for _, e := range fresh {
		if err := a.addStep(ctx, e); err != nil {
			return err
		}
	}

	stored, err := walk.SelectStored(ctx, a.ledger.Objects, slices.Collect(maps.Keys(a.covered.Replaced())))
	if err != nil {
		return err
	}
	unsent := erasure.SetOf(a.unsent...)
	var crossed, doubtful []erasure.Replacement
	for _, h := range stored {
		switch by := a.signed.Resolve(h); {
		case unsent.Resolve(h) != h && a.repo.Capabilities().DecidesAlone:
			crossed = append(crossed, erasure.Replacement{Object: h, By: a.applied.Resolve(h)})
		case by != a.applied.Resolve(h) && by != a.known.Resolve(h):
			doubtful = append(doubtful, erasure.Replacement{Object: h, By: by})
		}
	}
	if len(doubtful) > 0 {
		if err := a.confirm(ctx, a.known, fresh, doubtful, from); err != nil {
			return err
		}
	}
	a.isCrossed = len(crossed) > 0
	if !a.isCrossed {
		return nil
	}
	a.Set = withReplacements(a.Set, fresh[0], crossed)
	return a.unifyReasons(ctx, fresh)
}

func (a *Arrival) addStep(ctx context.Context, e erasure.SignedRecord) error {
	found, err := a.rewrite(ctx, e)
	if err != nil {
		return fmt.Errorf("tag %s: %w", e.Name, err)
	}
	a.applied = withReplacements(a.applied, e, found.Replacements())
	a.steps = append(a.steps, step{e, found})
	return nil
}

// unifyReasons handles a value that both sides have erased, for different reasons. It erases the local
// reason's text too, so that everybody computes the same replacements, whichever erasure they got first.
func (a *Arrival) unifyReasons(ctx context.Context, fresh []erasure.SignedRecord) error {
	for _, e := range fresh {
		var texts []erasure.Value
		for _, ours := range a.unsent {
			for _, v := range ours.Record.Values {
				if !v.Empty && ours.Message != e.Message && slices.Contains(e.Record.Values, v) {
					v.Hash = object.Sum(value.AppendText(nil, erasure.Text(ours.Message)))
					texts = append(texts, v)
				}
			}
		}
		e.Record = &erasure.Record{Values: slices.Compact(texts)}
		if err := a.addStep(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

// Apply removes the erased values from the work that the sender lacks, as part of c. An origin extends the
// erasures to its blocks, and a clone commits its work again. It returns notes for the user.
func (a *Arrival) Apply(ctx context.Context, c *plumbing.Change, from Sender) (notes []string, err error) {
	work, err := newRecommit(ctx, c, a.Set, a.redactions, from)
	if err != nil {
		return nil, err
	}
	work.abandoned = a.abandoned
	if err := a.checkWriters(ctx, work); err != nil {
		return nil, err
	}
	if err := a.applyToBlocks(ctx, c, work); err != nil {
		return nil, err
	}
	if len(a.Fresh) == 0 && len(work.replaced) == 0 {
		return nil, nil
	}

	if err := work.rewritePools(ctx); err != nil {
		return nil, err
	}
	for _, d := range a.redactions {
		if err := d.eraseTypedValues(ctx, a.repo); err != nil {
			return nil, err
		}
	}
	return work.notes, markErasing(a.repo)
}

func (a *Arrival) applyToBlocks(ctx context.Context, c *plumbing.Change, work *recommit) error {
	if !a.repo.Capabilities().DecidesAlone { // delegates agree on all blocks, and so on all tags
		return nil
	}
	isHost := a.repo.Capabilities().ManyUsers || work.from.IsPusher && !a.repo.Capabilities().Attended
	if isHost || work.ledger.Directory.Upstream == nil {
		a.maySign = true
		return a.extend(ctx, c, work.ledger, nil)
	}
	if err := work.findStale(ctx); err != nil {
		return err
	}
	isFromClone := false
	for _, e := range a.Fresh {
		signers, err := work.ledger.DirectoryAt(ctx, e.Block)
		if err != nil {
			return err
		}
		isFromClone = isFromClone || !work.from.IsOrigin && isCloneOf(signers, work.ledger.Directory)
	}
	a.maySign = work.from.MayExtend || work.from.IsPusher || isFromClone
	switch {
	case work.hasClones || isFromClone:
		return a.extend(ctx, c, work.ledger, nil)
	case work.hasStale && !work.from.IsOrigin:
		return hint.With(fmt.Errorf("a clone with unpushed commits takes an erasure only from its origin%.0w", ErrErased),
			"once the origin has the erasure, run aergo fetch in the clone that lacks it; then try again")
	case a.isCrossed:
		if err := a.extend(ctx, c, work.ledger, work.stale); err != nil {
			return err
		}
		work.readBy(a.Set)
	}
	c.Force = work.hasStale // colleagues may have the stale blocks, but can no longer pass them on
	return work.moveRefs(ctx)
}

// extend signs further tags for the affected blocks that the fresh erasures do not cover, except those in
// skip.
func (a *Arrival) extend(ctx context.Context, c *plumbing.Change, l *branch.Ledger, skip map[object.Hash]bool) error {
	for _, s := range a.steps {
		named, err := walk.SelectStored(ctx, a.ledger.Objects, s.Record.Blocks)
		if err != nil {
			return err
		}
		isDeclared := func(v erasure.Value) bool { return slices.Contains(s.Record.Values, v) }
		arguments := slices.DeleteFunc(slices.Clone(s.found.Values), isDeclared)
		more, done := erasure.Record{Values: slices.Concat(s.Record.Values, arguments)}, map[object.Hash]bool{}
		for _, id := range slices.Concat(s.found.Blocks, named) {
			if skip[id] || done[id] {
				continue
			}
			done[id] = true
			differs, err := a.addDifferences(ctx, l, id, &more, done)
			if err != nil {
				return err
			}
			if differs || a.covered.Of(id) == nil || a.isCrossed && len(named) == 0 { // no tag has the step of unifyReasons yet
				more.Blocks = append(more.Blocks, id)
			}
		}
		if len(more.Blocks) == 0 {
			continue
		}

		if !a.maySign {
			return hint.With(fmt.Errorf("tag %s: %w%.0w", s.Name, ErrNeedsSignature, ErrErased), hintExtend)
		}
		signer, err := a.repo.Sealer(ctx, l)
		if err != nil {
			return err
		}
		signed, err := Sign(ctx, c, a.Set, signer, s.Message, more)
		if err != nil {
			return err
		}
		a.Set = a.Set.With(signed...)
	}
	return nil
}

// addDifferences adds to a record the computed replacements of a block's objects that no tag names, unless
// they are in done. It reports whether the block has such objects.
func (a *Arrival) addDifferences(
	ctx context.Context, l *branch.Ledger, id object.Hash, to *erasure.Record, done map[object.Hash]bool,
) (differs bool, err error) {
	b, err := l.Block(ctx, id)
	if err != nil {
		return false, err
	}
	objects := map[object.Hash]bool{}
	if err := addObjects(ctx, l.Chain, b, objects); plumbing.IgnoreLacking(err) != nil {
		return false, err
	}
	for _, h := range slices.SortedFunc(maps.Keys(objects), object.Hash.Compare) {
		p := erasure.Replacement{Object: h, By: a.applied.Resolve(h)}
		if p.By == h || p.By == a.signed.Resolve(h) {
			continue
		}
		switch {
		case done[h]:
		case h == b.Header.State:
			to.States = append(to.States, p)
		default:
			to.Chunks = append(to.Chunks, p)
		}
		differs, done[h] = true, true
	}
	return differs, nil
}

// Describe says who has erased from which columns, and why. It names no row, whose key may be private too.
func Describe(e erasure.SignedRecord) string {
	var cells []string
	for _, v := range cellsOf(e.Record) {
		owner := v.Table
		if v.Table == query.TrackedFilesTable {
			owner = strings.TrimPrefix(describeRow(v.Table, []byte(v.Key)), v.Table+" ")
		}
		cells = append(cells, owner+" "+v.Field)
	}
	slices.Sort(cells)
	what := cmp.Or(strings.Join(slices.Compact(cells), ", "), "saved files")
	return fmt.Sprintf("%s has erased earlier values of %s: %q", e.Tagger.Name, what, e.Message)
}
