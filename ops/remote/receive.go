package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/store"
)

// A Receiver copies the objects that this repository lacks from a source to a writer. It checks every hash
// and signature. The objects become visible when the writer commits.
type Receiver struct {
	Ledger   *branch.Ledger // also reads the received objects
	From     CheckedSource
	to       store.Writer
	progress func(plumbing.Progress)
	begin    func() error // called before the first object is stored
	rows     []state.Span // the key ranges of a filtered clone; nil for all
	rebuild  bool         // skip states and verdict trees, which execution recreates
	// Floor, if not empty, holds the boundary blocks of a pruned source. The receiver does not ask for
	// earlier blocks, and trusts the states of the boundary blocks.
	Floor []object.Hash
	// IsComplete declares that the objects need no boundary or erasure, so that a crash after their commit
	// does no harm. Then only a transfer that fills a pack creates plumbing.IncomingFile.
	IsComplete bool
	// isWithin reports whether a stored block lies within a shallow clone's history, so that a ref may point
	// to it. It is nil unless the clone is shallow.
	isWithin func(object.Hash) (bool, error)
	erasures *erasure.Set // the local erasures plus the incoming erasures; nil if none are incoming
	// unverified, if not nil, collects signatures to be verified as a batch. The owner of the Receiver must
	// verify them before it commits.
	unverified *key.Verifier

	exchange.Transfer
	blocks []object.Hash // received blocks, ancestors first, except each Directory's genesis
	files  blobstore.Set // the files that the received blocks refer to

	unavailable []object.FileRef // files that CheckFiles ignores, because the source lacks their contents too
}

// NewReceiver returns a Receiver that copies from a source to w.
func NewReceiver(r *plumbing.Repository, l *branch.Ledger, w store.Writer, from exchange.Source) *Receiver {
	return &Receiver{
		Ledger:   withObjects(l, r.Reader(w)),
		From:     CheckedSource{From: from, Failed: new(atomic.Bool), Replacement: r.ReplacementOf},
		to:       w,
		progress: r.Opts.Progress,
		begin:    func() error { return durable.Touch(r.FS, plumbing.IncomingFile) },
		rows:     r.Partial().Rows(),
		files:    blobstore.Set{},
	}
}

// withObjects returns a copy of l that reads from objects.
func withObjects(l *branch.Ledger, objects store.Reader) *branch.Ledger {
	out := *l
	out.Objects = objects
	return &out
}

// receiveAll receives all objects that are reachable from heads.
func (rc *Receiver) receiveAll(ctx context.Context, heads ...object.Hash) error {
	if err := rc.prefetch(ctx, exchange.Walk{Heads: heads}); err != nil {
		return err
	}
	if err := rc.walker().Blocks(ctx, heads...); err != nil {
		return fmt.Errorf("fetch: %w", err)
	}
	rc.reportProgress()
	return nil
}

// walker returns a Walker that receives each missing object that it visits.
func (rc *Receiver) walker() *walk.Walker {
	return &walk.Walker{
		From:    localFirst{rc.to, rc.From},
		Known:   rc.to.Has,
		Found:   rc.receive,
		File:    rc.files.Add,
		Rows:    rc.rows,
		Rebuilt: rc.rebuild,
	}
}

// localFirst is a Source that reads an object locally if it is stored, and from the remote otherwise.
type localFirst struct {
	local  store.Reader
	remote exchange.Source
}

// Get implements Source.
func (n localFirst) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if has, err := n.local.Has(ctx, h); err != nil {
		return nil, err
	} else if has {
		return n.local.Get(ctx, h)
	}
	return n.remote.Get(ctx, h)
}

// Seal implements Source.
func (n localFirst) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	return n.remote.Seal(ctx, h)
}

// prefetch asks the source to download, in bulk, the objects that w describes.
func (rc *Receiver) prefetch(ctx context.Context, w exchange.Walk) error {
	w.Known = rc.to.Has
	w.InPlaceOf = rc.From.Replacement
	w.Rows = rc.rows
	w.Rebuilt = rc.rebuild
	return rc.From.blame(exchange.Gather(ctx, rc.From.From, w))
}

// Prefetch asks a source to download the objects that are reachable from heads. Callers use it before they
// take the lock, so that other commands do not wait for a slow network.
func Prefetch(ctx context.Context, r *plumbing.Repository, from exchange.Source, heads ...object.Hash) error {
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	p := r.Partial()
	w := exchange.Walk{
		Heads:     heads,
		Known:     storedIn(r, l),
		InPlaceOf: r.ReplacementOf,
		Rows:      p.Rows(),
		Headers:   len(p.BoundarySet()) > 0,
		Rebuilt:   p == nil,
	}
	if err := exchange.Gather(ctx, from, w); err != nil || !w.Headers {
		return err
	}
	return prefetchNewBlocks(ctx, r, from, w)
}

// storedIn returns l.Objects.Has for a walk over new objects. Only its first miss looks on the disk for the
// commits of other processes, so at worst the walk visits an object that has just arrived.
func storedIn(r *plumbing.Repository, l *branch.Ledger) func(context.Context, object.Hash) (bool, error) {
	if r.Store == nil || r.Base().Config().Values == plumbing.InVolumes { // Holds knows only the packs
		return l.Objects.Has
	}
	var inPacks atomic.Pointer[func(object.Hash) bool]
	return func(ctx context.Context, h object.Hash) (bool, error) {
		holds := inPacks.Load()
		if holds != nil {
			return (*holds)(h), ctx.Err()
		}
		has, err := l.Objects.Has(ctx, h)
		if has || err != nil {
			return has, err
		}
		loaded, err := r.Store.Holds()
		if err == nil {
			inPacks.Store(&loaded)
		}
		return false, err
	}
}

// PrefetchChecked is like Prefetch, but then fails with branch.ErrUpgrade if a head has a later edition than
// the repository. Nothing has been stored at that point.
func PrefetchChecked(ctx context.Context, r *plumbing.Repository, from exchange.Source, heads ...object.Hash) error {
	if err := Prefetch(ctx, r, from, heads...); err != nil {
		return err
	}
	chain, err := r.Chain()
	if err != nil {
		return err
	}
	return r.CheckEditions(ctx, localFirst{chain.Objects, CheckedSource{From: from}}, heads...)
}

// progressEvery is the number of objects between two progress reports.
const progressEvery = 256

func (rc *Receiver) reportProgress() {
	rc.progress(plumbing.Progress{Phase: "fetching", Done: rc.Objects})
}

// receive checks and stores one object.
func (rc *Receiver) receive(ctx context.Context, kind object.Kind, h object.Hash) error {
	sizeBytes, err := rc.receivePacked(ctx, kind, rc.From.replacementOf(h))
	if err == nil && sizeBytes == 0 {
		sizeBytes, err = rc.receivePlain(ctx, kind, h)
	}
	if err != nil {
		return err
	}
	rc.Bytes += uint64(sizeBytes)
	rc.Objects++
	if rc.Objects%progressEvery == 0 {
		rc.reportProgress()
	}
	return nil
}

// receivePacked receives an object in compressed form, and returns its uncompressed size. It returns 0 if the
// source has no such form or the data is damaged; receivePlain then fetches the object and reports any error.
func (rc *Receiver) receivePacked(ctx context.Context, kind object.Kind, h object.Hash) (sizeBytes int, err error) {
	from, canSend := rc.From.From.(exchange.StoredSource)
	to, canStore := rc.to.(store.PackedWriter)
	if !canSend || !canStore || kind != object.KindChunk && kind != object.KindBlob {
		return 0, nil
	}
	packed, sizeBytes := from.Stored(ctx, h)
	if packed == nil {
		return 0, nil
	}
	if err := rc.beginOnce(); err != nil {
		return 0, err
	}
	if err = to.PutPacked(kind, h, packed, sizeBytes); errors.Is(err, store.ErrRefused) {
		return 0, nil
	}
	return sizeBytes, err
}

// receivePlain receives an uncompressed object or its replacement, and returns its size.
func (rc *Receiver) receivePlain(ctx context.Context, kind object.Kind, original object.Hash) (sizeBytes int, err error) {
	h := rc.From.replacementOf(original)
	data, err := rc.From.Get(ctx, original) // by the original's hash, so that a missed erasure is not taken for damage
	if err != nil {
		return 0, fmt.Errorf("%s %s: %w", kind, h.Short(), err)
	}
	if got, err := object.KindOf(data); err != nil || got != kind {
		return 0, fmt.Errorf("%s %s: %w: it is a %s", kind, h.Short(), branch.FaultKind, got)
	}
	seal, err := rc.fetchSeal(ctx, kind, h, data)
	if err != nil {
		return 0, fmt.Errorf("%s %s: %w", kind, h.Short(), err)
	}
	if err := rc.beginOnce(); err != nil {
		return 0, err
	}
	return len(data), rc.to.PutSealed(kind, h, data, seal)
}

// beginOnce calls rc.begin if no object has been stored yet.
func (rc *Receiver) beginOnce() error {
	if rc.Objects > 0 {
		return nil
	}
	if rc.IsComplete {
		return store.BeforeFullPack(rc.to, rc.begin)
	}
	return rc.begin()
}

// fetchSeal fetches and verifies the signature of an object, if objects of its kind are signed. The store
// never replaces a signature, so an invalid signature must never be stored.
func (rc *Receiver) fetchSeal(ctx context.Context, kind object.Kind, h object.Hash, data []byte) ([]byte, error) {
	lineage, who, domain, sealed, err := rc.expectedSigner(kind, h, data)
	if err != nil || !sealed {
		return nil, err
	}
	if ours := rc.Ledger.Directory.Lineage; lineage != ours {
		return nil, fmt.Errorf("%w: %w: its repository ID is %s, but this repository's is %s",
			lineageFault(kind), branch.ErrForeign, lineage.Short(), ours.Short())
	}
	seal, err := rc.From.Seal(ctx, h)
	if err != nil {
		return nil, err
	}
	sig, err := key.SignatureFromBytes(seal)
	switch {
	case err != nil:
	case rc.unverified != nil:
		rc.unverified.Add(key.Public(who.Key), domain, lineage, h, sig)
	default:
		err = rc.Ledger.Keys.Verify(key.Public(who.Key), domain, lineage, h, sig)
	}
	if err != nil { // hashes do not cover signatures, so another source may have a valid signature
		return nil, rc.From.blame(fmt.Errorf("%w: %w", branch.SignatureFault(domain), err))
	}
	return seal, nil
}

// CheckSeal verifies the signature of a stored object, as for a received object. Kinds without a signature
// pass.
func CheckSeal(ctx context.Context, l *branch.Ledger, kind object.Kind, h object.Hash, data []byte) error {
	rc := Receiver{Ledger: l, From: CheckedSource{From: l.Objects}}
	_, err := rc.fetchSeal(ctx, kind, h, data)
	return err
}

// lineageFault returns the validation error ([branch.Fault]) for an object of the given kind that belongs to
// another lineage.
func lineageFault(kind object.Kind) branch.Fault {
	switch kind {
	case object.KindBatch:
		return branch.FaultBatchLineage
	case object.KindOrder:
		return branch.FaultOrderLineage
	case object.KindTag:
		return branch.FaultTag
	}
	return branch.FaultLineage
}

// expectedSigner decodes who must have signed an object, and for which lineage and domain. As a side effect,
// it records each block header in rc.blocks and rc.Blocks.
func (rc *Receiver) expectedSigner(
	kind object.Kind, h object.Hash, data []byte,
) (lineage object.Hash, who object.Identity, domain key.Domain, sealed bool, err error) {
	switch kind {
	case object.KindHeader:
		b, err := object.DecodeHeader(data)
		if err != nil {
			return lineage, who, domain, false, branch.FaultHeader.Of(err)
		}
		rc.Blocks++
		lineage = b.Lineage
		lineage = cmp.Or(lineage, h)
		if !b.Branch.IsZero() || !b.Parent.IsZero() {
			rc.blocks = append(rc.blocks, h)
		}
		return lineage, b.Producer, key.DomainBlock, true, nil
	case object.KindBatch:
		b, err := object.DecodeBatch(data)
		if err != nil {
			return lineage, who, domain, false, branch.FaultBatch.Of(err)
		}
		return b.Lineage, b.Author, key.DomainBatch, true, nil
	case object.KindOrder:
		o, err := object.DecodeOrder(data)
		if err != nil {
			return lineage, who, domain, false, branch.FaultOrder.Of(err)
		}
		return o.Lineage, o.Signer, key.DomainOrder, true, nil
	case object.KindTag:
		t, err := object.DecodeTag(data)
		if err != nil {
			return lineage, who, domain, false, branch.FaultTagRecord.Of(err)
		}
		return t.Lineage, t.Tagger, key.DomainTag, true, nil
	}
	return lineage, who, domain, false, nil
}

// Tags receives tag objects, and returns the tags that can be set locally because their block is stored and
// their name is free. lookUpName returns the block of a local name, and reports whether the name is in use.
func (rc *Receiver) Tags(
	ctx context.Context, tags []ref.Tag, lookUpName func(ref.Name) (object.Hash, bool, error),
) (set []ref.Tag, conflicts []exchange.TagConflict, err error) {
	var records []object.Hash
	for _, t := range tags {
		has, err := rc.to.Has(ctx, t.Block)
		if err != nil {
			return nil, nil, err
		}
		if !has {
			continue
		}
		ours, isTaken, err := lookUpName(t.Name)
		if err == nil && isTaken && ours == t.Block {
			continue
		}
		// An erasure tag points to a Directory block, which every clone has in full.
		if err == nil && rc.isWithin != nil && !isErasure(t) {
			has, err = rc.isWithin(t.Block)
		}
		switch {
		case err != nil:
			return nil, nil, err
		case !has:
			continue
		case isTaken:
			conflicts = append(conflicts, exchange.TagConflict{Name: t.Name, Ours: ours, Theirs: t.Block})
			continue
		}
		set = append(set, t)
		records = append(records, t.Object)
	}
	if err := rc.prefetch(ctx, exchange.Walk{Heads: records}); err != nil {
		return nil, nil, err
	}
	for _, t := range set {
		if err := rc.receiveTag(ctx, t); err != nil {
			return nil, nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
	}
	return set, conflicts, nil
}

// setTags receives tag objects by calling Tags, and adds the tags that can be set locally to the change c.
func (rc *Receiver) setTags(ctx context.Context, c *plumbing.Change, tags []ref.Tag) ([]ref.Tag, []exchange.TagConflict, error) {
	set, conflicts, err := rc.Tags(ctx, tags, localNames(ctx, c.Repo))
	for _, t := range set {
		c.SetTag(ref.Tag{}, t)
	}
	return set, conflicts, err
}

func (rc *Receiver) receiveTag(ctx context.Context, t ref.Tag) error {
	if err := rc.walker().Leaf(ctx, object.KindTag, t.Object); err != nil {
		return err
	}
	data, err := rc.to.Get(ctx, t.Object)
	if err != nil {
		return err
	}
	record, err := object.DecodeTag(data)
	if err != nil {
		return err
	}
	if record.Name != string(t.Name) || record.Block != t.Block || record.Lineage != rc.Ledger.Directory.Lineage {
		return fmt.Errorf("%w: its signed record is for %q at %s", branch.FaultTag, record.Name, record.Block.Short())
	}
	return nil
}

// A CheckedSource verifies the hash of each object from a Source.
type CheckedSource struct {
	From exchange.Source
	// Failed, if not nil, is set once the source has lacked an object or returned a wrong object. Another
	// source may then succeed.
	Failed *atomic.Bool
	// Replacement, if not nil, maps an erased object to its replacement. See package erasure.
	Replacement func(object.Hash) object.Hash
	// Computed, if not nil, has replacements that the source lacks.
	Computed object.Getter
}

func (c CheckedSource) replacementOf(h object.Hash) object.Hash {
	if c.Replacement == nil {
		return h
	}
	return c.Replacement(h)
}

// blame records in c.Failed that the source has failed, if err is not nil. It returns err.
func (c CheckedSource) blame(err error) error {
	if err != nil && c.Failed != nil {
		c.Failed.Store(true)
	}
	return err
}

// Get implements Source.
func (c CheckedSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := c.get(ctx, h)
	return data, c.blame(err)
}

func (c CheckedSource) get(ctx context.Context, original object.Hash) ([]byte, error) {
	h := c.replacementOf(original)
	data, err := c.From.Get(ctx, h)
	if errors.Is(err, store.ErrNotFound) && c.Computed != nil {
		if computed, err := c.Computed.Get(ctx, h); err == nil {
			return computed, nil
		}
	}
	if plumbing.IsLacking(err) {
		return nil, fmt.Errorf("object %s: %w, and does not have it: %w", h.Short(), plumbing.ErrRemotePartial, err)
	}
	if errors.Is(err, store.ErrNotFound) && h != original {
		if _, err := c.From.Get(ctx, original); err == nil {
			return nil, errNotErased
		}
	}
	if errors.Is(err, store.ErrNotFound) {
		// The remote's refs lead to the object, so its absence is damage and not an ordinary miss.
		return nil, fmt.Errorf("object %s: %w: it is missing on the remote", h.Short(), branch.FaultMissing.Of(store.ErrCorrupt))
	}
	if err != nil {
		return nil, err
	}
	if actual := object.Sum(data); actual != h {
		return nil, fmt.Errorf("object %s: %w: the received data has the hash %s",
			h.Short(), branch.FaultHash.Of(store.ErrCorrupt), actual.Short())
	}
	return data, nil
}

// Seal implements Source.
func (c CheckedSource) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	seal, err := c.From.Seal(ctx, h)
	return seal, c.blame(err)
}
