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
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
)

// The last block of a turn on the default branch, the system block, charges the fees of the whole turn. The
// producer must know that every payer can pay before it makes that block, because by then only the
// submissions in that block can still be left out. So each earlier step is rolled back unless its payers have
// the funds in the state from which the system block will start. The earlier steps are:
//
//	1. the operations of Execute, such as pushes, which are the only steps that move the default branch,
//	2. the submissions to other branches,
//	3. the changes of the Directory.

// measureTurn returns a [meter] that lists the chargeable changes, such as batches and tags, that have been
// made so far in the delegate's current turn to make a block.
func (s *Sandbox) measureTurn(ctx context.Context, tariff *governance.Tariff, payments []payment) (*meter, error) {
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

// chargeCaller has the caller of the latest operation sign any payments that the operation needs. It returns
// an error if a payer cannot afford the fees that they owe so far in the delegate's current turn to make a
// block.
func (s *Sandbox) chargeCaller(ctx context.Context, caller *repo.Repo, after *directorytree.Tree) error {
	tariff, err := governance.TariffAt(ctx, s.home, s.at)
	if err != nil || tariff == nil {
		return err
	}
	if erased, err := erasuresIn(ctx, s.home.Store, directorytree.Diff(s.at, after).Tags); err != nil || len(erased) > 0 {
		return err // an erasure is free
	}

	payments := s.payments
	m, err := s.measureTurn(ctx, tariff, payments)
	if err != nil {
		return err
	}
	if caller == nil {
		s.submitted = m.plain // those of earlier callers have their payments, and so are not plain
	}
	m.unsigned = slices.DeleteFunc(m.unsigned, func(id object.Hash) bool { return slices.Contains(s.submitted, id) })
	if len(m.unsigned) > 0 {
		if caller == nil {
			return governance.ErrKnown // its author has paid once, so the delegate would pay
		}
		signed, err := s.signPayments(ctx, caller.Inside(), m)
		if err != nil {
			return err
		}
		payments = slices.Concat(payments, signed)
		if m, err = s.measureTurn(ctx, tariff, payments); err != nil {
			return err
		}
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

// accounts holds the fees that each payer owes so far for the delegate's block that is being made.
type accounts struct {
	*meter
	state state.Tree // the state on which the system block will open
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

// record adds the fees of items, whose batches are now included in the delegate's block, to their payers'
// debts, and marks these batches as seen.
func (a *accounts) record(items []governance.BillItem) {
	for _, it := range items {
		a.owed[it.Payer] = governance.AddAmounts(a.owed[it.Payer], it.Fee)
		a.seen[it.Batch] = true
	}
}

// checkFunds fails with governance.ErrFunds if a payer has less than amount.
func (a *accounts) checkFunds(ctx context.Context, payer string, amount uint64) error {
	funds, err := a.tariff.FundsIn(ctx, a.state, nil, payer)
	if err == nil && funds < amount {
		err = governance.NewFundsError(payer, amount, funds)
	}
	return err
}

// checkItems returns a *mempool.RetryError for the batches whose authors cannot pay for them on top of the
// amounts that they already owe. Funds go to earlier batches first.
func (a *accounts) checkItems(ctx context.Context, items []governance.BillItem) error {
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
			refusals[it.Batch] = governance.NewFundsError(it.Payer, it.Fee, funds)
		} else {
			funds -= it.Fee
		}
		left[it.Payer] = funds
	}
	return retryWithout(refusals)
}

// retryWithout returns a *mempool.RetryError, which asks for the block to be run again without the batches in
// refusals. It returns nil if refusals is empty.
func retryWithout(refusals map[object.Hash]error) error {
	if len(refusals) == 0 {
		return nil
	}
	return &mempool.RetryError{Refusals: refusals}
}

// measureSubmissions returns a [governance.BillItem], the usage to charge for, for each submitted batch in
// the block b. The batches' transactions are read from objects. The error is a *mempool.RetryError if some
// batches exceed their fee limits, or are already known to the network.
func (m *meter) measureSubmissions(
	ctx context.Context, objects object.Getter, b *newBlock, receipts *object.Receipts,
) ([]governance.BillItem, error) {
	entries, err := m.readEntries(ctx, b, receipts)
	if err != nil {
		return nil, err
	}

	items, refusals := make([]governance.BillItem, len(entries)), map[object.Hash]error{}
	for i, e := range entries {
		if !e.IsNew {
			refusals[e.Batch.ID] = governance.ErrKnown
			continue
		}
		items[i], err = m.tariff.MeasureItem(ctx, objects, e.UsageEntry)
		if errors.Is(err, governance.ErrFeeLimit) {
			refusals[e.Batch.ID] = err
		} else if err != nil {
			return nil, err
		}
	}
	return items, retryWithout(refusals)
}

// measureDraft is like measureSubmissions, for the submissions in d, which x has executed.
func (m *meter) measureDraft(ctx context.Context, d *mempool.Draft, x *branch.Executor) ([]governance.BillItem, error) {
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

// sideFrame is the [mempool.Frame] for a block on any branch other than the default branch. It keeps the
// batches whose fees cannot be paid out of the block.
type sideFrame struct {
	*accounts
	lastItems []governance.BillItem // the fee items of the last attempt to close the block
}

// Open implements mempool.Frame.
func (*sideFrame) Open(context.Context, *mempool.Draft) ([]branch.Span, error) { return nil, nil }

// Close implements mempool.Frame.
func (f *sideFrame) Close(ctx context.Context, d *mempool.Draft, x *branch.Executor) (err error) {
	if f.lastItems, err = f.measureDraft(ctx, d, x); err != nil {
		return err
	}
	return f.checkItems(ctx, f.lastItems)
}

// sealWithFees makes blocks from the waiting submissions and from the changes to the Directory, in a network
// with fees. The block with the network's own transactions (the system block) is made last, because it
// records the payment of the other blocks' fees.
func (s *Sandbox) sealWithFees(ctx context.Context, tariff *governance.Tariff, changes []repo.Submission, within time.Duration) error {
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

	// Reserve for the default branch up to half of the transactions that this delegate may include in its
	// turn.
	governed, budget := open[s.at.Default], s.sizer.startTurn(within)
	reserved := min(budget/2, mempool.CountTransactions(governed))
	budget -= reserved
	delete(open, s.at.Default)
	for _, name := range slices.Sorted(maps.Keys(open)) {
		frame := &sideFrame{accounts: a}
		out, err := s.sealOn(ctx, name, open[name], &budget, frame)
		if err != nil {
			return fmt.Errorf("branch %s: %w", name, err)
		}
		if !out.Block.IsZero() {
			a.record(frame.lastItems)
		}
	}
	if err := s.sealPaidDirectory(ctx, a, changes); err != nil {
		return err
	}
	return s.sealSystemBlock(ctx, tariff, governed, budget+reserved)
}

// sealPaidDirectory makes a block of the Directory from changes, like sealDirectory, but leaves out the
// changes whose fees their authors cannot pay.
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

// checkDirectoryBlock measures the fees for the changes in a new block of the Directory, and checks these
// fees with checkItems.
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

// sealSystemBlock makes the last block that a delegate adds to the default branch during its turn. The block
// holds the submissions to that branch, and the network's own calls that charge the fees for the whole turn.
func (s *Sandbox) sealSystemBlock(ctx context.Context, tariff *governance.Tariff, open []*branch.AcceptedBatch, budget uint64) (err error) {
	m, err := s.measureTurn(ctx, tariff, s.payments)
	if err != nil {
		return err
	}
	after, err := m.ledger.DirectoryAt(ctx, m.to.Service)
	if err != nil {
		return err
	}

	// The block with the network's own transactions must refer to the Directory as it was before the
	// delegate's turn, like every other block made in that turn.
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
	out, err := s.sealOn(ctx, s.at.Default, open, &budget, frame)
	if err == nil && out.Block.IsZero() && len(s.due)+len(m.items) > 0 {
		_, err = s.seal(ctx, s.at.Default, nil, frame)
	}
	return err
}
