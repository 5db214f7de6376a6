package remote

import (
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

// Receiver receives the objects that this repository lacks from a source, and stores them through a writer.
// It computes every hash and checks every seal. The objects become visible when the writer commits.
type Receiver struct {
	Ledger   *branch.Ledger // reads through the writer
	From     CheckedSource
	to       store.Writer
	progress func(plumbing.Progress)
	begin    func() error // called before the first object is stored
	rows     []state.Span // the wanted rows of a filtered clone; nil for all
	rebuild  bool         // executing the blocks makes states and accounts, which are not transferred
	// holds says whether a tag may point to a block, nil if it may to every block that is here.
	holds   func(object.Hash) bool
	erasing *erasure.Set // the repository's erasures with those that come now; nil if none comes

	exchange.Transfer
	blocks []object.Hash // that were received, ancestors first, except the genesis of Directories
	files  blobstore.Set // that they name
}

// NewReceiver returns a Receiver whose Ledger sees the new objects.
func NewReceiver(r *plumbing.Repository, l *branch.Ledger, w store.Writer, from exchange.Source) *Receiver {
	return &Receiver{
		Ledger: over(l, r.Reader(w)), From: CheckedSource{from, new(atomic.Bool), r.Erasures().InPlaceOf}, to: w, progress: r.Opts.Progress,
		begin: func() error { return durable.Touch(r.FS, incomingFile) }, rows: r.Lacking().Rows(), files: blobstore.Set{},
	}
}

// over returns a ledger like l that reads other objects.
func over(l *branch.Ledger, objects store.Reader) *branch.Ledger {
	out := *l
	out.Chain = branch.Chain{Objects: objects}
	return &out
}

// take receives all objects to which the heads lead.
func (rc *Receiver) take(ctx context.Context, heads ...object.Hash) error {
	if err := rc.gather(ctx, exchange.Walk{Heads: heads}); err != nil {
		return err
	}
	if err := rc.walker().Blocks(ctx, heads...); err != nil {
		return fmt.Errorf("fetch: %w", err)
	}
	rc.report()
	return nil
}

// walker returns a Walker that receives the objects that it finds.
func (rc *Receiver) walker() *walk.Walker {
	return &walk.Walker{From: nearest{rc.to, rc.From}, Known: rc.to.Has, Found: rc.receive, File: rc.files.Add, Rows: rc.rows, Rebuilt: rc.rebuild}
}

// nearest is a Source that asks another one for the objects that are not here.
type nearest struct {
	here  store.Reader
	there exchange.Source
}

// Get implements Source.
func (n nearest) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if has, err := n.here.Has(ctx, h); err != nil {
		return nil, err
	} else if has {
		return n.here.Get(ctx, h)
	}
	return n.there.Get(ctx, h)
}

// Seal implements Source.
func (n nearest) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	return n.there.Seal(ctx, h)
}

// gather tells the source to prefetch the objects of a walk.
func (rc *Receiver) gather(ctx context.Context, w exchange.Walk) error {
	w.Known, w.InPlaceOf, w.Rows, w.Rebuilt = rc.to.Has, rc.From.InPlaceOf, rc.rows, rc.rebuild
	return rc.From.blame(exchange.Gather(ctx, rc.From.From, w))
}

// GatherAhead tells a source to prefetch the objects to which the heads lead. Callers use it before they take
// the lock, so that no other command waits for a slow network.
func GatherAhead(ctx context.Context, r *plumbing.Repository, from exchange.Source, heads ...object.Hash) error {
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	p := r.Lacking()
	return exchange.Gather(ctx, from, exchange.Walk{Heads: heads, Known: l.Objects.Has, InPlaceOf: r.Erasures().InPlaceOf, Rows: p.Rows(), Headers: len(p.BoundarySet()) > 0, Rebuilt: p == nil})
}

// GatherOfEdition is GatherAhead that fails with branch.ErrUpgrade if a head is of a later edition than the
// repository, before anything is stored.
func GatherOfEdition(ctx context.Context, r *plumbing.Repository, from exchange.Source, heads ...object.Hash) error {
	if err := GatherAhead(ctx, r, from, heads...); err != nil {
		return err
	}
	chain, err := r.Chain()
	if err != nil {
		return err
	}
	return r.CheckEditions(ctx, nearest{chain.Objects, CheckedSource{From: from}}, heads...)
}

// progressEvery is how many objects go by between two reports of progress.
const progressEvery = 256

func (rc *Receiver) report() { rc.progress(plumbing.Progress{Phase: "fetching", Done: rc.Objects}) }

// receive receives one object.
func (rc *Receiver) receive(ctx context.Context, kind object.Kind, h object.Hash) error {
	h = rc.From.inPlaceOf(h)
	sizeBytes, err := rc.packed(ctx, kind, h)
	if err == nil && sizeBytes == 0 {
		sizeBytes, err = rc.plain(ctx, kind, h)
	}
	if err != nil {
		return err
	}
	rc.Bytes += uint64(sizeBytes)
	if rc.Objects++; rc.Objects%progressEvery == 0 {
		rc.report()
	}
	return nil
}

// packed receives an object in compressed form, and returns its plain size. The size is 0 if the source has
// no such form, or if it is damaged: then plain receives the object, and reports errors.
func (rc *Receiver) packed(ctx context.Context, kind object.Kind, h object.Hash) (sizeBytes int, err error) {
	from, given := rc.From.From.(exchange.StoredSource)
	to, taken := rc.to.(store.PackedWriter)
	if !given || !taken || kind != object.KindChunk && kind != object.KindBlob {
		return 0, nil
	}
	packed, sizeBytes := from.Stored(ctx, h)
	if packed == nil {
		return 0, nil
	}
	if err := rc.first(); err != nil {
		return 0, err
	}
	if err = to.PutPacked(kind, h, packed, sizeBytes); errors.Is(err, store.ErrRefused) {
		return 0, nil
	}
	return sizeBytes, err
}

// plain receives an object uncompressed, and returns its size.
func (rc *Receiver) plain(ctx context.Context, kind object.Kind, h object.Hash) (sizeBytes int, err error) {
	data, err := rc.From.Get(ctx, h)
	if err != nil {
		return 0, fmt.Errorf("%s %s: %w", kind, h.Short(), err)
	}
	if got, err := object.KindOf(data); err != nil || got != kind {
		return 0, fmt.Errorf("%s %s: %w: it is a %s", kind, h.Short(), branch.FaultKind, got)
	}
	seal, err := rc.seal(ctx, kind, h, data)
	if err != nil {
		return 0, fmt.Errorf("%s %s: %w", kind, h.Short(), err)
	}
	if err := rc.first(); err != nil {
		return 0, err
	}
	return len(data), rc.to.PutSealed(kind, h, data, seal)
}

// first prepares for the first object.
func (rc *Receiver) first() error {
	if rc.Objects > 0 {
		return nil
	}
	return rc.begin()
}

// seal fetches and checks the seal of an object, if its kind has one. The first seal that
// is stored stays, so a bad one must not come in.
func (rc *Receiver) seal(ctx context.Context, kind object.Kind, h object.Hash, data []byte) ([]byte, error) {
	lineage, who, domain, sealed, err := rc.sealer(kind, h, data)
	if err != nil || !sealed {
		return nil, err
	}
	if ours := rc.Ledger.Directory.Lineage; lineage != ours {
		return nil, fmt.Errorf("%w: %w: lineage %s, this repository is of %s", lineageFault(kind), branch.ErrForeign, lineage.Short(), ours.Short())
	}
	seal, err := rc.From.Seal(ctx, h)
	if err != nil {
		return nil, err
	}
	sig, err := key.SignatureFromBytes(seal)
	if err == nil {
		err = rc.Ledger.Keys.Verify(key.Public(who.Key), domain, lineage, h, sig)
	}
	if err != nil { // no hash holds a seal: another source may have the right one
		return nil, rc.From.blame(fmt.Errorf("%w: %w", branch.SignatureFault(domain), err))
	}
	return seal, nil
}

// CheckSeal checks the seal of an object that the ledger holds, as that of one that is received. Kinds
// that have none pass.
func CheckSeal(ctx context.Context, l *branch.Ledger, kind object.Kind, h object.Hash, data []byte) error {
	rc := Receiver{Ledger: l, From: CheckedSource{From: l.Objects}}
	_, err := rc.seal(ctx, kind, h, data)
	return err
}

// lineageFault is the fault of a record of a kind that is of another lineage.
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

// sealer returns who must have sealed a record, and for which lineage.
func (rc *Receiver) sealer(kind object.Kind, h object.Hash, data []byte) (lineage object.Hash, who object.Identity, domain key.Domain, sealed bool, err error) {
	switch kind {
	case object.KindHeader:
		b, err := object.DecodeHeader(data)
		if err != nil {
			return lineage, who, domain, false, branch.FaultHeader.Of(err)
		}
		rc.Blocks++
		if lineage = b.Lineage; lineage.IsZero() {
			lineage = h
		}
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

// Tags receives the records of tags, and returns those that can be set here: their
// block is here, and their name is free. held looks up the block that has a name here.
func (rc *Receiver) Tags(ctx context.Context, tags []ref.Tag, held func(ref.Name) (object.Hash, bool, error)) (set []ref.Tag, conflicts []exchange.TagConflict, err error) {
	var records []object.Hash
	for _, t := range tags {
		has, err := rc.to.Has(ctx, t.Block)
		if err != nil {
			return nil, nil, err
		}
		// An erasure names a block of a Directory, which every clone has whole.
		if !has || rc.holds != nil && !isErasure(t) && !rc.holds(t.Block) {
			continue
		}
		ours, taken, err := held(t.Name)
		switch {
		case err != nil:
			return nil, nil, err
		case taken && ours == t.Block:
			continue
		case taken:
			conflicts = append(conflicts, exchange.TagConflict{Name: t.Name, Ours: ours, Theirs: t.Block})
			continue
		}
		set, records = append(set, t), append(records, t.Object)
	}
	if err := rc.gather(ctx, exchange.Walk{Heads: records}); err != nil {
		return nil, nil, err
	}
	for _, t := range set {
		if err := rc.tag(ctx, t); err != nil {
			return nil, nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
	}
	return set, conflicts, nil
}

// setTags is Tags that adds those to a change whose names are free in its repository.
func (rc *Receiver) setTags(ctx context.Context, c *plumbing.Change, tags []ref.Tag) ([]ref.Tag, []exchange.TagConflict, error) {
	set, conflicts, err := rc.Tags(ctx, tags, namesHere(ctx, c.Repo))
	for _, t := range set {
		c.SetTag(ref.Tag{}, t)
	}
	return set, conflicts, err
}

func (rc *Receiver) tag(ctx context.Context, t ref.Tag) error {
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
		return fmt.Errorf("%w: its record is about %q at %s", branch.FaultTag, record.Name, record.Block.Short())
	}
	return nil
}

// CheckedSource checks the hash of each object from a Source.
type CheckedSource struct {
	From exchange.Source
	// Failed is set once the source has lacked an object or returned a wrong one, which another source
	// may have. It may be nil.
	Failed *atomic.Bool
	// InPlaceOf returns the object that is stored in the place of another one; nil if there are none. See
	// package erasure.
	InPlaceOf func(object.Hash) object.Hash
}

func (c CheckedSource) inPlaceOf(h object.Hash) object.Hash {
	if c.InPlaceOf == nil {
		return h
	}
	return c.InPlaceOf(h)
}

// blame sets Failed if there is an error, and returns the error.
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

func (c CheckedSource) get(ctx context.Context, h object.Hash) ([]byte, error) {
	h = c.inPlaceOf(h)
	data, err := c.From.Get(ctx, h)
	if plumbing.IsLacking(err) {
		return nil, fmt.Errorf("object %s: %w, and lacks it: %w", h.Short(), plumbing.ErrRemotePartial, err)
	}
	if errors.Is(err, store.ErrNotFound) {
		// The remote has promised the object, so this is damage, and not the answer that it has none.
		return nil, fmt.Errorf("object %s: %w: it is missing on the other side", h.Short(), branch.FaultMissing.Of(store.ErrCorrupt))
	}
	if err != nil {
		return nil, err
	}
	if actual := object.Sum(data); actual != h {
		return nil, fmt.Errorf("object %s: %w: the bytes received have the hash %s", h.Short(), branch.FaultHash.Of(store.ErrCorrupt), actual.Short())
	}
	return data, nil
}

// Seal implements Source.
func (c CheckedSource) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	seal, err := c.From.Seal(ctx, h)
	return seal, c.blame(err)
}
