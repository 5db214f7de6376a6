package governance

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"sync"

	"aergo/branch"
	"aergo/branch/dirtyrows"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/cache"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table/value"
)

// Tariff holds the prices and the payers' funds for one turn of a delegate: the turn that builds on Tree, the
// network's record of all branches and tags. It is safe for concurrent use.
type Tariff struct {
	Charter *Charter
	Tree    *directorytree.Tree

	ledger *branch.Ledger
	state  state.Tree // state of the default branch
	prices cache.LRU[Usage, uint64]
	funds  cache.LRU[string, uint64]

	headsMu sync.Mutex
	heads   []head // nil until first needed
}

// head is the block that a branch or tag points to.
type head struct {
	branch.Block
	branch object.Hash // zero for a tag
}

// TariffAt returns the tariff for the delegate's turn that builds on tree, a Tree of Life. It returns nil if
// that turn charges no fees.
func TariffAt(ctx context.Context, r *plumbing.Repository, tree *directorytree.Tree) (*Tariff, error) {
	at := tariffKey{tree, r.ContentVersion()}
	return remember(plumbing.Shared(r, newCaches).tariffs, at, func() (*Tariff, error) { return readTariff(ctx, r, tree) })
}

func readTariff(ctx context.Context, r *plumbing.Repository, tree *directorytree.Tree) (*Tariff, error) {
	d, err := r.Directories.At(ctx, r.Store, tree.Service)
	if err != nil || d.Network() == nil || d.Network().Governor == "" {
		return nil, err
	}
	governed, _ := tree.Branch(tree.Default)
	c, err := CharterAt(ctx, r, tree.Service, governed.Head)
	if err != nil || !c.ChargesFees() {
		return nil, err
	}

	t := &Tariff{Charter: c, Tree: tree, ledger: r.NewLedger(r.Store, d)}
	t.prices, t.funds = cache.NewLRU[Usage, uint64](maxAnswers), cache.NewLRU[string, uint64](maxAnswers)
	top, err := t.ledger.Block(ctx, governed.Head)
	if err != nil {
		return nil, err
	}
	t.state = t.ledger.CachedState(top)
	return t, nil
}

// tariffKey is the cache key of a tariff. It holds every input that the tariff depends on.
type tariffKey struct {
	tree     *directorytree.Tree
	contents object.Hash // the repository's ContentVersion
}

// tariffCacheSize is the number of cached tariffs. Each belongs to one Tree of Life, and the number is enough
// for all the trees on which a node accepts, makes and checks blocks at the same time.
const tariffCacheSize = 8

// State returns the state of the default branch in t.Tree, that is, before the delegate's turn whose fees t
// calculates.
func (t *Tariff) State() state.Tree { return t.state }

// PayerOf returns the name by which contracts know the holder of a key.
func (t *Tariff) PayerOf(k directory.Key) string {
	if name := t.Charter.Directory.Bearer(k).Name; name != "" {
		return name
	}
	return "key:" + hex.EncodeToString(k[:])
}

// NewItem returns the [BillItem] by which the batch b is charged, without the measured usage. The error wraps
// ErrLimit if the batch's offer of a fee is malformed.
func (t *Tariff) NewItem(b branch.Batch) (BillItem, error) {
	offer, err := b.Offer()
	if err != nil {
		err = fmt.Errorf("%w: the offer of batch %s cannot be read", ErrFeeLimit, b.ID.Short())
	}
	return BillItem{Payer: t.PayerOf(b.Author.Key), Batch: b.ID, Offer: offer}, err
}

// Price returns the price that the governor sets for using the resources in u. It is 0 if the governor gives
// no answer.
func (t *Tariff) Price(ctx context.Context, u Usage) (uint64, error) {
	return remember(t.prices, u, func() (uint64, error) {
		price, err := t.Charter.AskAmount(ctx, t.state, nil, AskPrice, u.encode()...)
		return price, plumbing.Ignore(err, ErrNoAnswer)
	})
}

// SetFee sets the fee of a change that must be paid for, from the price of the resources that the change
// uses; see Item.SetPrice.
func (t *Tariff) SetFee(ctx context.Context, it *BillItem) error {
	price, err := t.Price(ctx, it.Usage)
	if err != nil {
		return err
	}
	return it.SetPrice(price)
}

// MeasureItem measures the resources that the transactions of e use, and returns an [BillItem] with that
// usage and its fee. It reads the transactions from objects. The error wraps ErrLimit if the usage or the fee
// exceeds the limit that the batch's author has set in its [object.Offer].
func (t *Tariff) MeasureItem(ctx context.Context, objects object.Getter, e UsageEntry) (BillItem, error) {
	it, err := t.NewItem(e.Batch)
	if err != nil {
		return it, err
	}
	if it.Usage, err = MeasureUsage(ctx, objects, e); err != nil {
		return it, err
	}
	err = t.SetFee(ctx, &it)
	return it, err
}

// Funds returns the largest amount that a payer can pay, as of the state from which t was read.
func (t *Tariff) Funds(ctx context.Context, payer string) (uint64, error) {
	return remember(t.funds, payer, func() (uint64, error) { return t.FundsIn(ctx, t.state, nil, payer) })
}

// FundsIn is like Funds, but reads the state tree that the parameter in gives, with changes applied on top.
// changes may be nil. Funds are unlimited if the governor gives no answer.
func (t *Tariff) FundsIn(ctx context.Context, in state.Tree, changes *dirtyrows.Rows, payer string) (uint64, error) {
	funds, err := t.Charter.AskAmount(ctx, in, changes, AskFunds, value.AppendText(nil, payer))
	if errors.Is(err, ErrNoAnswer) {
		return object.MaxAmount, nil
	}
	return funds, err
}

// FindShortfalls calls the package-level FindShortfalls with the payers' funds in the given state.
func (t *Tariff) FindShortfalls(ctx context.Context, in state.Tree, groups []BillGroup) ([]Shortfall, error) {
	return FindShortfalls(groups, func(payer string) (uint64, error) { return t.FundsIn(ctx, in, nil, payer) })
}

// FindKnown returns the IDs of the batches that already have a verdict on a branch or tag in the Tree of Life
// that t is based on. The authors have already paid for these batches, and anyone with a copy of a batch
// could otherwise make its author pay again. FindKnown skips the branch whose ID is the argument except,
// unless that is zero.
func (t *Tariff) FindKnown(ctx context.Context, batches []branch.Batch, except object.Hash) (map[object.Hash]bool, error) {
	heads, err := t.readHeads(ctx)
	if err != nil {
		return nil, err
	}

	known, markTimes := map[object.Hash]bool{}, map[object.Hash]uint64{}
	for _, h := range heads {
		if h.branch == except && !except.IsZero() {
			continue
		}
		older, err := t.filterOlder(ctx, batches, h.TimeMillis, markTimes)
		if err != nil {
			return nil, err
		}
		if len(older) == 0 {
			continue
		}

		runs, err := t.ledger.CachedVerdicts(h.Block).RunsOf(ctx, older, t.ledger.Workers.Workers())
		if err != nil {
			return nil, err
		}
		for i := range runs {
			if len(runs[i]) > 0 {
				known[older[i].ID] = true
			}
		}
	}
	return known, nil
}

// filterOlder returns the batches that were signed on a block ([object.Mark]) older than timeMillis. A head
// made at timeMillis can contain no other batches, so the many tags and branches that have not moved lately
// cost no lookups. markTimes caches the times of the blocks on which the batches were signed.
func (t *Tariff) filterOlder(
	ctx context.Context, batches []branch.Batch, timeMillis uint64, markTimes map[object.Hash]uint64,
) (older []branch.Batch, err error) {
	for _, b := range batches {
		at, found := markTimes[b.Mark.Block]
		if !found {
			mark, err := t.ledger.Block(ctx, b.Mark.Block)
			if err == nil {
				at = mark.TimeMillis
			} else if !errors.Is(err, store.ErrNotFound) { // the block may belong to a push that is not stored yet
				return nil, err
			}
			markTimes[b.Mark.Block] = at
		}
		if at < timeMillis {
			older = append(older, b)
		}
	}
	return older, nil
}

// readHeads returns the blocks that the branches and tags of the Tree of Life (t.Tree) point to.
func (t *Tariff) readHeads(ctx context.Context) ([]head, error) {
	t.headsMu.Lock()
	defer t.headsMu.Unlock()
	if t.heads != nil {
		return t.heads, nil
	}

	var heads []head
	for b := range t.Tree.Branches() {
		heads = append(heads, head{Block: branch.Block{ID: b.Head}, branch: b.ID})
	}
	for tag := range t.Tree.Tags() {
		heads = append(heads, head{Block: branch.Block{ID: tag.Block}})
	}
	for i := range heads {
		var err error
		if heads[i].Block, err = t.ledger.Block(ctx, heads[i].ID); err != nil {
			return nil, err
		}
	}
	t.heads = heads
	return heads, nil
}

// maxAnswers limits how many of the governor's answers are cached, because the cache's keys come from
// untrusted input.
const maxAnswers = 1 << 14

// remember returns the value that known has for k, or else reads the value and adds it.
func remember[K comparable, V any](known cache.LRU[K, V], k K, read func() (V, error)) (V, error) {
	if v, ok := known.Get(k); ok {
		return v, nil
	}
	v, err := read()
	if err == nil {
		known.Add(k, v)
	}
	return v, err
}
