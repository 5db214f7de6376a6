package statemachine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"aergo/branch"
	"aergo/consensus/directorytree"
	"aergo/ops/fees"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
)

// A producer has to know that every payer of its turn can pay before it makes the system block, because only
// the submissions in that block can still be left out then. So each earlier step is taken back unless its
// payers have the funds, in the state on which the system block will open:
//
//  1. the operations of Execute, such as pushes, which are the only steps that move the default branch,
//  2. the submissions to other branches,
//  3. the changes of the Directory.

// measureTurn returns a meter with the items of the changes so far.
func (s *Sandbox) measureTurn(ctx context.Context, tariff *fees.Tariff, payments []payment) (*meter, error) {
	now, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	l, err := s.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	sealer, err := s.repo.Sealer(ctx, l)
	if err != nil {
		return nil, err
	}

	change := directorytree.Diff(s.at, now)
	t := &transition{
		ledger: l, repo: s.repo, from: s.at, to: now, producer: key.Public(sealer.Identity.Key), maxBlocks: s.home.Opts.Limits.TurnBlocks,
	}
	if err := t.checkChains(ctx, &change); err != nil {
		return nil, err
	}
	return t.measure(ctx, tariff, &change, nil, payments)
}

// chargeCaller has the caller of the latest operation sign for it where that is needed, and returns why the
// turn could not be paid for.
func (s *Sandbox) chargeCaller(ctx context.Context, caller *plumbing.Repository, after *directorytree.Tree) error {
	tariff, err := fees.At(ctx, s.home, s.at)
	if err != nil || tariff == nil {
		return err
	}
	if erased, err := erasuresIn(ctx, s.home.Store, directorytree.Diff(s.at, after).Tags); err != nil || len(erased) > 0 {
		return err // an erasure is free
	}

	payments := s.payments
	m, err := s.measureTurn(ctx, tariff, payments)
	if err == nil && len(m.unsigned) > 0 {
		var signed []payment
		if signed, err = s.signPayments(ctx, caller, m); err != nil {
			return err
		}
		payments = slices.Concat(payments, signed)
		m, err = s.measureTurn(ctx, tariff, payments)
	}
	if err != nil {
		return err
	}

	a, err := m.newAccounts(ctx)
	if err != nil {
		return err
	}
	for _, payer := range slices.Sorted(maps.Keys(a.owed)) {
		if err := a.checkFunds(ctx, payer, a.owed[payer]); err != nil {
			return err
		}
	}
	s.payments = payments
	return nil
}

// accounts holds the amounts that the payers of a turn owe so far.
type accounts struct {
	*meter
	state state.Tree // on which the system block will open
	owed  map[string]uint64
}

func (m *meter) newAccounts(ctx context.Context) (*accounts, error) {
	governed, _ := m.to.Branch(m.from.Default)
	head, err := m.ledger.Block(ctx, governed.Head)
	if err != nil {
		return nil, err
	}
	a := &accounts{meter: m, state: m.ledger.CachedState(head), owed: map[string]uint64{}}
	a.record(m.items)
	return a, nil
}

// record adds items that are now part of the turn.
func (a *accounts) record(items []fees.Item) {
	for _, it := range items {
		a.owed[it.Payer] = fees.Add(a.owed[it.Payer], it.Fee)
		a.seen[it.Batch] = true
	}
}

// checkFunds fails with fees.ErrFunds unless a payer has an amount.
func (a *accounts) checkFunds(ctx context.Context, payer string, amount uint64) error {
	funds, err := a.tariff.FundsIn(ctx, a.state, nil, payer)
	if err == nil && funds < amount {
		err = fees.NewFundsError(payer, amount, funds)
	}
	return err
}

// checkItems returns a *mempool.RetryError for the batches that their authors cannot pay on top of the
// amounts that they owe. Earlier batches come first.
func (a *accounts) checkItems(ctx context.Context, items []fees.Item) error {
	refusals, left := map[object.Hash]error{}, map[string]uint64{}
	for _, it := range items {
		funds, known := left[it.Payer]
		if !known {
			all, err := a.tariff.FundsIn(ctx, a.state, nil, it.Payer)
			if err != nil {
				return err
			}
			funds = all - min(all, a.owed[it.Payer])
		}

		if it.Fee > funds {
			refusals[it.Batch] = fees.NewFundsError(it.Payer, it.Fee, funds)
		} else {
			funds -= it.Fee
		}
		left[it.Payer] = funds
	}
	return retryWithout(refusals)
}

// retryWithout returns a *mempool.RetryError, or nil if there are no refusals.
func retryWithout(refusals map[object.Hash]error) error {
	if len(refusals) == 0 {
		return nil
	}
	return &mempool.RetryError{Refusals: refusals}
}

// measureSubmissions returns the priced items of a block of submissions, whose chunks are in objects. The
// error is a *mempool.RetryError if some are over their limits, or are in the network already.
func (m *meter) measureSubmissions(
	ctx context.Context, objects object.Getter, b *newBlock, receipts *object.Receipts,
) ([]fees.Item, error) {
	entries, err := m.readEntries(ctx, b, receipts)
	if err != nil {
		return nil, err
	}

	chunks := mempool.ChunksOver(m.repo, objects)
	items, refusals := make([]fees.Item, len(entries)), map[object.Hash]error{}
	for i, e := range entries {
		if !e.IsNew {
			refusals[e.Batch.ID] = fees.ErrKnown
			continue
		}
		items[i], err = m.tariff.MeasureItem(ctx, chunks, e.Entry)
		if errors.Is(err, fees.ErrLimit) {
			refusals[e.Batch.ID] = err
		} else if err != nil {
			return nil, err
		}
	}
	return items, retryWithout(refusals)
}

// measureDraft is measureSubmissions for the submissions that x has run.
func (m *meter) measureDraft(ctx context.Context, d *mempool.Draft, x *branch.Executor) ([]fees.Item, error) {
	batches := make(map[object.Hash]branch.Batch, len(d.Spans)+1)
	for _, s := range slices.Concat(d.Opening, d.Spans) {
		batches[s.Batch.ID] = s.Batch
	}
	b := &newBlock{Block: branch.Block{Header: &object.Header{Branch: d.Branch}}, body: &object.Body{Orders: d.Orders, Entries: x.Entries()}}
	for _, e := range b.body.Entries {
		b.batches = append(b.batches, batches[e.Batch])
	}
	return m.measureSubmissions(ctx, d.Writer, b, x.Receipts())
}

// sideFrame keeps the batches that cannot be paid for out of a block of another branch than the default one.
// It implements mempool.Frame.
type sideFrame struct {
	*accounts
	taken []fees.Item // of the last attempt
}

// Open implements mempool.Frame.
func (*sideFrame) Open(context.Context, *mempool.Draft) ([]branch.Span, error) { return nil, nil }

// Close implements mempool.Frame.
func (f *sideFrame) Close(ctx context.Context, d *mempool.Draft, x *branch.Executor) (err error) {
	if f.taken, err = f.measureDraft(ctx, d, x); err != nil {
		return err
	}
	return f.checkItems(ctx, f.taken)
}

// sealWithFees makes the blocks of the waiting submissions and of the Directory's changes in a network with
// fees. The system block comes last, because it pays for the others.
func (s *Sandbox) sealWithFees(ctx context.Context, tariff *fees.Tariff, changes []repo.Submission, within time.Duration) error {
	open, err := s.waitingBatches(ctx, tariff.Charter, tariff)
	if err != nil {
		return err
	}
	m, err := s.measureTurn(ctx, tariff, s.payments)
	if err != nil {
		return err
	}
	a, err := m.newAccounts(ctx)
	if err != nil {
		return err
	}

	// Other branches leave the default one up to half of the room.
	governed, room := open[s.at.Default], s.pace.startTurn(within)
	kept := min(room/2, countTransactions(governed))
	room -= kept
	delete(open, s.at.Default)
	for _, name := range slices.Sorted(maps.Keys(open)) {
		frame := &sideFrame{accounts: a}
		out, err := s.sealOn(ctx, name, open[name], &room, frame)
		if err != nil {
			return fmt.Errorf("branch %s: %w", name, err)
		}
		if !out.Block.IsZero() {
			a.record(frame.taken)
		}
	}
	if err := s.sealPaidDirectory(ctx, a, changes); err != nil {
		return err
	}
	return s.sealSystemBlock(ctx, tariff, governed, room+kept)
}

func countTransactions(batches []*branch.AcceptedBatch) (count uint64) {
	for _, a := range batches {
		count += a.Batch.Count
	}
	return count
}

// sealPaidDirectory is sealDirectory without the changes that their authors cannot pay for.
func (s *Sandbox) sealPaidDirectory(ctx context.Context, a *accounts, changes []repo.Submission) error {
	for before := s.repo.Config().DirectoryHead(); ; {
		if err := s.sealDirectory(ctx, changes); err != nil || s.repo.Config().DirectoryHead() == before {
			return err
		}
		var retry *mempool.RetryError
		if err := a.checkDirectoryBlock(ctx, s.repo.Config().DirectoryHead()); !errors.As(err, &retry) {
			return err
		}

		changes = slices.DeleteFunc(slices.Clone(changes), func(c repo.Submission) bool { return retry.Refusals[object.Sum(c.Batch)] != nil })
		if err := s.setDirectory(before); err != nil {
			return err
		}
	}
}

// checkDirectoryBlock is checkItems for the changes in a new block of the Directory.
func (a *accounts) checkDirectoryBlock(ctx context.Context, id object.Hash) error {
	block, err := a.ledger.Block(ctx, id)
	if err != nil {
		return err
	}
	b, err := readNewBlock(ctx, a.repo, a.ledger, block)
	if err != nil {
		return err
	}
	receipts, err := a.ledger.Receipts(ctx, block)
	if err != nil {
		return err
	}
	items, err := a.measureSubmissions(ctx, a.ledger.Objects, b, receipts)
	if err != nil {
		return err
	}
	return a.checkItems(ctx, items)
}

// sealSystemBlock makes the block with the submissions to the default branch and the bill of the turn.
func (s *Sandbox) sealSystemBlock(ctx context.Context, tariff *fees.Tariff, open []*branch.AcceptedBatch, room uint64) (err error) {
	m, err := s.measureTurn(ctx, tariff, s.payments)
	if err != nil {
		return err
	}
	after, err := m.ledger.DirectoryAt(ctx, m.to.Service)
	if err != nil {
		return err
	}

	// Like all blocks of the turn, this one cites the Directory as it was before.
	if m.to.Service != s.at.Service {
		if err := s.setDirectory(s.at.Service); err != nil {
			return err
		}
		defer func() { err = cmp.Or(err, s.setDirectory(m.to.Service)) }()
	}
	may, err := s.mayContinue(ctx, tariff.Charter, m.ledger, s.at.Default)
	if err != nil {
		return err
	}
	governed, _ := s.at.Branch(s.at.Default)
	isNewlyProtected := after.ProtectionOf(governed.ID) != nil && tariff.Charter.Directory.ProtectionOf(governed.ID) == nil
	if !may || isNewlyProtected {
		open = nil
	}

	frame := &systemFrame{charter: tariff.Charter, due: s.due, meter: m, payments: s.payments}
	out, err := s.sealOn(ctx, s.at.Default, open, &room, frame)
	if err == nil && out.Block.IsZero() && len(s.due)+len(m.items) > 0 {
		_, err = s.seal(ctx, s.at.Default, nil, frame)
	}
	return err
}
