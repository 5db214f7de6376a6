package query

import (
	"cmp"
	"context"
	"slices"
	"time"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Batch describes a batch, and the part of it that one block holds.
type Batch struct {
	ID           object.Hash
	Author       object.Identity
	Message      string
	Time         time.Time
	Transactions uint64 // transactions that the block has decided
	Total        uint64 // transactions in the batch
	Excluded     uint64 // transactions that the block has excluded
	IsAutomatic  bool   `json:",omitzero"` // a merge or the network has made it
}

// Block describes a block.
type Block struct {
	ID       object.Hash
	Height   uint64
	Time     time.Time
	Parents  []object.Hash // the parent, and the merged head if there is one
	Producer object.Identity
	State    object.Hash
	Orders   []Order
	Batches  []Batch
	Applied  uint64
	Steps    uint64 // steps used by its contract calls; set only by Show
	Excluded []exchange.Exclusion
	Final    *bool // whether the network has made the block final; nil in a repository that its owner runs alone
	// Upgrade is the new edition if the block is the empty block that upgrades its branch, and otherwise 0.
	Upgrade uint64
	// StandsFor is the commit that a history shows in place of this block, or zero.
	// See [plumbing.Repository.FindCommit].
	StandsFor object.Hash `json:",omitzero"`
	// LacksMerged is set for a merge whose second parent a shallow clone cannot describe.
	LacksMerged bool `json:",omitzero"`
	// FoundIn lists the tables in which the block has changed how often [LogRequest.Text] occurs.
	FoundIn []string `json:",omitempty"`
	// Imported is the git commit that the block repeats, or zero. Time is then that commit's.
	Imported object.Imported `json:",omitzero"`
	// Tag is set only by Show, if the revision is the name of a tag.
	Tag *Tag `json:",omitempty"`
}

// Tag says who has tagged a block, and why.
type Tag struct {
	Name    string
	Tagger  object.Identity
	Message string
	Time    time.Time
}

// Order describes an order: a signed instruction by which a writer of a branch brings in other people's
// transactions.
type Order struct {
	ID      object.Hash
	Kind    object.OrderKind
	Signer  object.Identity
	Source  object.Hash
	Mode    object.Mode
	Message string
	Time    time.Time
}

// IsOnBehalf reports whether the producer of b has signed one of its orders in another person's name.
func (b Block) IsOnBehalf(o Order) bool {
	return o.Signer.Key == b.Producer.Key && o.Signer.Name != b.Producer.Name && b.Imported.Author == ""
}

// Show describes the block that a revision names.
func (v Service) Show(ctx context.Context, rev string) (Block, error) {
	r := v.repo
	b, err := r.Resolve(ctx, rev)
	if err != nil {
		return Block{}, err
	}
	described, err := describeBlock(ctx, r, b)
	if err != nil {
		return Block{}, err
	}
	if b.Absorbed.IsZero() && !described.StandsFor.IsZero() {
		shown, err := r.FindCommit(ctx, b)
		if err != nil {
			return Block{}, err
		}
		described.StandsFor = shown.ID
		if shown.ID == b.ID {
			described.StandsFor = object.Hash{}
		}
	}
	if described.Final, err = finalityOf(ctx, r, b); err != nil {
		return Block{}, err
	}
	if described.Tag, err = describeTag(ctx, r, rev, b.ID); err != nil {
		return Block{}, err
	}
	described.Steps, err = countSteps(ctx, r.Loaded(), b)
	return described, err
}

// describeTag returns nil unless rev is the name of a tag of the block.
func describeTag(ctx context.Context, r *plumbing.Repository, rev string, block object.Hash) (*Tag, error) {
	name, err := ref.ParseName(rev)
	if err != nil {
		return nil, nil //nolint:nilerr // such as HEAD~1
	}
	t, err := r.Refs.Tag(ctx, name)
	if err != nil {
		return nil, plumbing.Ignore(err, ref.ErrNotFound)
	}
	if t.Block != block || t.Object.IsZero() {
		return nil, nil
	}
	data, err := r.Loaded().Objects.Get(ctx, t.Object)
	if err != nil {
		return nil, err
	}
	record, err := object.DecodeTag(data)
	if err != nil {
		return nil, err
	}
	return &Tag{Name: record.Name, Tagger: record.Tagger, Message: record.Message, Time: exchange.TimeOf(record.TimeMillis)}, nil
}

// describeBlock lets a block of bookkeeping stand for its parent, which may be another such block. Following
// a run of them from each would make a log quadratic.
func describeBlock(ctx context.Context, r *plumbing.Repository, b branch.Block) (Block, error) {
	out, err := describeBody(ctx, r.Loaded(), b)
	if plumbing.IsLacking(err) {
		return Block{}, r.BeyondError(b)
	}
	if err != nil {
		return out, err
	}
	if b.Absorbed.IsZero() {
		is, err := plumbing.IsBookkeeping(ctx, r.Loaded(), b)
		if is {
			out.StandsFor = b.Parent
		}
		return out, err
	}
	shown, err := r.FindCommit(ctx, b)
	if shown.ID != b.ID {
		out.StandsFor = shown.ID
	}
	return out, err
}

// describeBody is like describeBlock, but does not set StandsFor.
func describeBody(ctx context.Context, l *branch.Ledger, b branch.Block) (Block, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return Block{}, err
	}
	out, err := outlineBody(ctx, l, b, body)
	if err != nil {
		return Block{}, err
	}
	var settled *settledCells
	if slices.ContainsFunc(body.Entries, func(e object.Entry) bool { return len(e.Excluded) > 0 }) {
		settled = newSettledCells(ctx, l, b)
	}
	for _, e := range body.Entries {
		out.Excluded = slices.Grow(out.Excluded, len(e.Excluded))
		for _, x := range e.Excluded {
			exclusion := exchange.ExclusionOf(e.Batch, x)
			exclusion.Decided = settled != nil && settled.has(ctx, e.Batch, x)
			out.Excluded = append(out.Excluded, exclusion)
		}
	}
	return out, nil
}

// outlineBody is like describeBody, but does not list the exclusions, of which a merge may have very many.
func outlineBody(ctx context.Context, l *branch.Ledger, b branch.Block, body *object.Body) (_ Block, err error) {
	out := Block{ID: b.ID, Height: b.Height, Time: exchange.TimeOf(b.TimeMillis), Producer: b.Producer, State: b.Header.State}
	for _, p := range [...]object.Hash{b.Parent, b.Absorbed} {
		if !p.IsZero() {
			out.Parents = append(out.Parents, p)
		}
	}
	if !b.Absorbed.IsZero() {
		if out.LacksMerged, err = plumbing.LacksBody(ctx, l, b.Absorbed); err != nil {
			return Block{}, err
		}
	}
	if len(body.Orders)+len(body.Entries) == 0 && len(out.Parents) == 1 {
		out.Upgrade = upgradedEdition(ctx, l, b)
	}
	for _, id := range body.Orders {
		o, err := l.Order(ctx, id)
		if err != nil {
			return Block{}, err
		}
		out.Orders = append(out.Orders, Order{
			ID: id, Kind: o.Kind, Signer: o.Signer, Source: o.Source, Mode: o.Mode, Message: o.Message, Time: exchange.TimeOf(o.TimeMillis),
		})
	}
	positions := map[object.Hash]int{}
	for i := range body.Entries {
		if err := describeEntry(ctx, l, &out, &body.Entries[i], positions); err != nil {
			return Block{}, err
		}
	}
	if out.Imported, err = plumbing.ImportedBy(ctx, l.Chain, b, body); err != nil {
		return Block{}, err
	}
	out.creditImported()
	return out, nil
}

// creditImported gives an imported block the author and time of its commit. A batch states these itself.
func (b *Block) creditImported() {
	if b.Imported.Author == "" && b.Imported.AuthoredMillis == 0 {
		return
	}
	b.Time = exchange.TimeOf(b.Imported.AuthoredMillis)
	if len(b.Parents) > 1 {
		b.Orders[0].Signer.Name, b.Orders[0].Time = cmp.Or(b.Imported.Author, b.Orders[0].Signer.Name), b.Time
	}
}

func describeEntry(ctx context.Context, l *branch.Ledger, out *Block, e *object.Entry, positions map[object.Hash]int) error {
	batch, err := l.Batch(ctx, e.Batch)
	if err != nil {
		return err
	}
	count := plumbing.CountChanges(ctx, l.Chain, batch)
	at, known := positions[e.Batch]
	if !known {
		at = len(out.Batches)
		positions[e.Batch] = at
		out.Batches = append(out.Batches, Batch{
			ID: e.Batch, Author: batch.Author, Message: batch.Message, Time: exchange.TimeOf(batch.TimeMillis), Total: count(0, batch.Count),
			IsAutomatic: batch.ByMerge() || batch.IsSystem(),
		})
	}
	for _, run := range e.Runs {
		out.Batches[at].Transactions += count(run.First, run.Count)
		if run.Verdict.Applied() {
			out.Applied += count(run.First, run.Count)
		}
	}
	out.Batches[at].Excluded += uint64(len(e.Excluded))
	return nil
}

// upgradedEdition returns the edition of b if it differs from the parent's edition and needs an explicit
// upgrade. Otherwise it returns 0.
func upgradedEdition(ctx context.Context, l *branch.Ledger, b branch.Block) uint64 {
	edition, err := branch.EditionOf(b)
	if err != nil || !editions.Of(edition).NeedsUpgrade {
		return 0
	}
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return 0
	}
	if before, err := branch.EditionOf(parent); err != nil || before == edition {
		return 0
	}
	return edition
}

// finalityOf returns the value of [Block.Final] for b.
func finalityOf(ctx context.Context, r *plumbing.Repository, b branch.Block) (*bool, error) {
	ancestry, err := finality.NewAncestry(ctx, r)
	if err != nil {
		return nil, err
	}
	return ancestry.IsFinal(ctx, b)
}
