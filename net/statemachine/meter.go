package statemachine

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/proposal"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// meter lists the fee items of a turn, and determines who pays for each.
//
// The invariant is that each item's payer has signed something for it, and that no signature pays twice. So a
// delegate cannot invent a fee, and a stranger cannot drain an author by merging one batch repeatedly:
//   - The author of a batch pays when the network first receives the batch, and the signer of a tag pays for
//     the tag.
//   - The rest of a block's cost is its overhead: batches that run again, orders ([object.Order]), and pushed
//     history. The signer of a [payment] for the block pays the overhead. Without a payment, the signer of
//     the merged source block pays, if that block is new.
//   - A person's signed action on a proposal counts as a payment for the block that records the action and,
//     if the action is a merge, for the merge block.
//   - The delegate pays for any remaining item. So an honest delegate refuses a change that leaves an item
//     without a payer.
type meter struct {
	*transition
	tariff *governance.Tariff
	payers map[object.Hash]key.Public // from the payments, by subject

	items    []governance.BillItem
	seen     map[object.Hash]bool   // batches and blocks that the turn has brought so far
	overhead map[object.Hash]int    // by branch ID, the index in items of its first overhead
	founding map[object.Hash]uint64 // by block ID, the size of a founding block that joins the merge on it
	unsigned []object.Hash          // subjects without a payment, for which the delegate may have to pay
	plain    []object.Hash          // those of them that are blocks whose authors pay for everything
}

// refBytes is the size that is charged for a branch or tag, in addition to its name.
const refBytes = 128

// measure returns a [meter] that lists the fees for a delegate's change to the branches, tags and Directory.
// t.check must have accepted the change. system is the block that holds the network's own contract calls in
// this change, or nil. The error wraps governance.ErrFeeLimit or directorytree.ErrInvalid if the change
// breaks a rule.
func (t *transition) measure(
	ctx context.Context, tariff *governance.Tariff, change *directorytree.Change, system *newBlock, payments []payment,
) (*meter, error) {
	m := &meter{
		transition: t, tariff: tariff, founding: map[object.Hash]uint64{},
		payers: map[object.Hash]key.Public{}, seen: map[object.Hash]bool{}, overhead: map[object.Hash]int{},
	}
	if err := m.readActs(ctx); err != nil {
		return nil, err
	}
	for _, p := range payments {
		m.payers[p.subject] = p.payer
	}
	for _, b := range t.blocks {
		m.seen[b.ID] = true
	}
	if err := m.checkTargets(ctx, change); err != nil {
		return nil, err
	}

	// Go in order of time: a later push may contain an earlier push, whose own signer must pay for it.
	byTime := func(a, b *newBlock) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) }
	for _, b := range slices.SortedStableFunc(slices.Values(t.blocks), byTime) {
		if b == system {
			continue
		}
		if err := m.addBlock(ctx, b); err != nil {
			return nil, err
		}
	}
	if err := m.addRefs(ctx, change); err != nil {
		return nil, err
	}
	if system != nil {
		before := len(m.items)
		if err := m.addBlock(ctx, system); err != nil {
			return nil, err
		}
		for i := before; i < len(m.items); i++ {
			m.items[i].IsInSystemBlock = true
		}
	}

	for i := range m.items {
		if err := tariff.SetFee(ctx, &m.items[i]); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// readActs reads the new blocks on the branch that records actions on proposals. It makes the signer of each
// action the payer for that block and, if the action is a merge, for the merge block.
func (m *meter) readActs(ctx context.Context) error {
	acts, exists := m.to.Branch(proposal.Branch)
	for _, b := range m.blocks {
		if !exists || b.Branch != acts.ID {
			continue
		}
		e, err := proposal.ReadEvent(ctx, m.ledger, b.Block)
		if err != nil {
			return err
		}
		if e == nil {
			continue
		}

		m.payers[b.ID] = e.By
		isMerge := func(other *newBlock) bool {
			return other.ID == e.Block && other.Branch == e.Target && other.Absorbed == e.Head
		}
		if e.Kind == proposal.Merge && slices.ContainsFunc(m.blocks, isMerge) {
			m.payers[e.Block] = e.By
		}
	}
	return nil
}

// checkTargets rejects a new branch or tag that would retain blocks that no payer has paid for.
func (m *meter) checkTargets(ctx context.Context, change *directorytree.Change) error {
	var targets []object.Hash
	for _, b := range change.Branches {
		if _, known := m.from.Branch(b.Name); !known && !m.seen[b.Root] {
			targets = append(targets, b.Root)
		}
	}
	roots := len(targets)
	for _, tag := range change.Tags {
		targets = append(targets, tag.Block)
	}

	branches := directorytree.NewTree(m.to.Service, m.to.Default, slices.Collect(m.to.Branches()), nil)
	for i, id := range targets {
		target, err := m.ledger.Block(ctx, id)
		if err != nil {
			return err
		}
		isPaid, err := m.isReachable(ctx, m.from, target)
		if err == nil && !isPaid && i >= roots { // a tag may come with the merge of its block
			isPaid, err = m.isReachable(ctx, branches, target)
		}
		if err != nil {
			return err
		}
		if !isPaid {
			return hint.With(fmt.Errorf("%w: block %s is on no branch, so nobody pays for it", directorytree.ErrInvalid, id.Short()),
				"nothing was changed; push the commit to a branch first")
		}
	}
	return nil
}

// addBlock adds to m.items the charges for a stored block.
func (m *meter) addBlock(ctx context.Context, b *newBlock) error {
	receipts, err := m.ledger.Receipts(ctx, b.Block)
	if err != nil {
		return err
	}
	entries, err := m.readEntries(ctx, b, receipts)
	if err != nil {
		return err
	}

	_, hasPayment := m.payers[b.ID]
	isRepeated := func(e blockEntry) bool { return !e.IsNew }
	isPlain := !hasPayment && b.Absorbed.IsZero() && len(b.batches) > 0 && !slices.ContainsFunc(entries, isRepeated)
	hasOverhead := !isPlain && !b.Branch.IsZero()

	first := len(m.items)
	var overhead governance.Usage
	for _, e := range entries {
		m.seen[e.Batch.ID] = true
		usage, err := governance.MeasureUsage(ctx, m.ledger.Objects, e.UsageEntry)
		if err != nil {
			return err
		}
		// The delegate signs the batches that a merge or a conflict resolution creates on behalf of a user.
		// Their usage is added to the block's overhead, instead of being charged to the delegate as their
		// author.
		if !e.IsNew || hasOverhead && e.Batch.Author.Key == m.producer && !e.isMerged {
			overhead.Add(usage)
		} else if err := m.addBatch(e.Batch, usage); err != nil {
			return err
		}
	}
	if b.Branch.IsZero() {
		return nil
	}
	if !hasOverhead {
		m.unsigned, m.plain = append(m.unsigned, b.ID), append(m.plain, b.ID)
		return nil
	}
	return m.addOverhead(ctx, b, overhead, first)
}

func (m *meter) addBatch(b branch.Batch, usage governance.Usage) error {
	it, err := m.tariff.NewItem(b)
	it.Usage = usage
	m.items = append(m.items, it)
	return err
}

// blockEntry combines all of a block's [object.Entry] values that list transactions of the same batch.
type blockEntry struct {
	governance.UsageEntry
	isMerged bool // the batch comes from the source of a merge
}

// readEntries returns a [blockEntry] for each batch of a block. It leaves out the network's own calls, and
// the changes of the Directory that are exempt from fees.
func (m *meter) readEntries(ctx context.Context, b *newBlock, receipts *object.Receipts) ([]blockEntry, error) {
	free, err := m.findExemptions(ctx, b)
	if err != nil {
		return nil, err
	}

	var entries []blockEntry
	var batches []branch.Batch
	indexOf, reader := map[object.Hash]int{}, receiptReader{runs: receipts.Runs}
	for i, batch := range b.batches {
		e := &b.body.Entries[i]
		total := reader.sumNext(runset.Count(e.Runs))
		if batch.IsSystem() && e.Order == 0 {
			continue
		}
		if free != nil {
			isFree, err := free.Take(ctx, m.ledger.Objects, governance.UsageEntry{Batch: batch})
			if err != nil {
				return nil, err
			}
			if isFree {
				continue
			}
		}

		if _, found := indexOf[batch.ID]; !found {
			indexOf[batch.ID] = len(entries)
			usage := governance.UsageEntry{Batch: batch, Held: mempool.RelayedTo(m.repo).Find(batch.ID)}
			entries = append(entries, blockEntry{UsageEntry: usage, isMerged: e.Order > 0 && !b.Absorbed.IsZero()})
			batches = append(batches, batch)
		}

		joined := &entries[indexOf[batch.ID]]
		joined.Runs = append(joined.Runs, e.Runs...)
		joined.Total.Cost += total.Cost
		joined.Total.Written += total.Written
	}

	// A block without an order (an instruction such as a merge; see [object.Order]) can hold only
	// transactions for which its branch has no verdict yet. So there is no need to search that branch for the
	// block's batches.
	except := b.Branch
	if len(b.body.Orders) > 0 {
		except = object.Hash{}
	}
	if b.Branch.IsZero() {
		batches = nil
	}
	known, err := m.tariff.FindKnown(ctx, batches, except)
	for i := range entries {
		id := entries[i].Batch.ID
		entries[i].IsNew = !known[id] && !m.seen[id]
	}
	return entries, err
}

// findExemptions returns the data that decides which batches in a block of the Directory are free of fees. It
// returns nil for a block of a branch.
func (m *meter) findExemptions(ctx context.Context, b *newBlock) (*governance.Exemptions, error) {
	if !b.Branch.IsZero() {
		return nil, nil
	}
	l := m.ledger
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return nil, err
	}
	d, err := l.DirectoryAt(ctx, b.Parent)
	return &governance.Exemptions{
		Directory: d, Tariff: m.tariff, Runtime: l.Runtime, TimeMillis: b.TimeMillis,
		Before: branch.NewOverlay(ctx, l.Runtime, l.State(parent)), After: branch.NewOverlay(ctx, l.Runtime, l.State(b.Block)),
	}, err
}

// receiptReader reads the receipts of a block in order.
type receiptReader struct {
	runs []object.ReceiptRun
	used uint64 // the number of receipts already read from runs[0]
}

// sumNext consumes the next count receipts, and returns the sums of their fields Cost and Written.
func (r *receiptReader) sumNext(count uint64) (total object.Receipt) {
	for count > 0 && len(r.runs) > 0 {
		run := &r.runs[0]
		n := min(count, run.Count-r.used)
		total.Cost += n * run.Receipt.Cost
		total.Written += n * run.Receipt.Written
		count -= n
		r.used += n
		if r.used == run.Count {
			r.runs, r.used = r.runs[1:], 0
		}
	}
	return total
}

// addOverhead charges the costs of a block that no batch author pays. first is the index in m.items of the
// block's first charge, and usage is the part of these costs that comes from the block's batches.
func (m *meter) addOverhead(ctx context.Context, b *newBlock, usage governance.Usage, first int) error {
	own, err := governance.BlockBytes(ctx, m.ledger, b.Block)
	if err != nil {
		return err
	}
	pushed, err := governance.PushedBytes(ctx, m.ledger, b.Absorbed, m.seen, func(b branch.Block) (bool, error) {
		return m.isReachable(ctx, m.from, b)
	})
	if err != nil {
		return err
	}
	usage.Add(governance.Usage{Sent: own + pushed + m.founding[b.Parent]})

	_, hasPayment := m.payers[b.ID]
	if !hasPayment && m.isFoundedForMerge(b) {
		m.founding[b.ID] = usage.Sent
		return nil
	}
	if hasPayment || pushed == 0 {
		m.noteOverhead(b, m.addSubject(b.ID, usage))
		return nil
	}
	source, err := m.ledger.Block(ctx, b.Absorbed)
	if err != nil {
		return err
	}

	// Charge the block's overhead to the last batch paid for by the user who pushed, so that the fee limits
	// signed in that batch also apply to the overhead.
	payer, at := m.tariff.PayerOf(source.Producer.Key), len(m.items)-1
	for at >= first && m.items[at].Payer != payer {
		at--
	}
	if at < first {
		at = len(m.items)
		m.items = append(m.items, governance.BillItem{Payer: payer})
	}
	m.items[at].Usage.Add(usage)
	m.noteOverhead(b, at)
	return nil
}

// isFoundedForMerge reports whether b is the first block of a new branch, only declares the branch's merge
// logic, and is followed by a merge block. A push makes these two blocks.
func (m *meter) isFoundedForMerge(b *newBlock) bool {
	_, isFounding := object.FindExtension(b.Extensions, object.ExtensionFounding)
	isMergeOnIt := func(next *newBlock) bool {
		return next.Parent == b.ID && next.Branch == b.Branch && !next.Absorbed.IsZero()
	}
	return isFounding && len(b.batches) == 0 && slices.ContainsFunc(m.blocks, isMergeOnIt)
}

func (m *meter) noteOverhead(b *newBlock, item int) {
	if _, found := m.overhead[b.Branch]; !found {
		m.overhead[b.Branch] = item
	}
}

// addSubject adds a fee item for subject, the hash of a block, branch or tag, and returns the item's index.
// The payer is the signer of a payment for subject, or else the delegate.
func (m *meter) addSubject(subject object.Hash, usage governance.Usage) int {
	payer, hasPayment := m.payers[subject]
	if !hasPayment {
		payer = m.producer
		m.unsigned = append(m.unsigned, subject)
	}
	m.items = append(m.items, governance.BillItem{Payer: m.tariff.PayerOf(payer), Usage: usage})
	return len(m.items) - 1
}

// addRefs adds the new branches and tags in change to the usage for which fees are charged. A branch that a
// push creates is charged together with that push.
func (m *meter) addRefs(ctx context.Context, change *directorytree.Change) error {
	for _, b := range change.Branches {
		if _, known := m.from.Branch(b.Name); known {
			continue
		}
		usage := refUsage(b.Name)
		usage.Sent *= 2 // prepay the branch's deletion, which is not signed
		_, hasPayment := m.payers[b.ID]
		if at, found := m.overhead[b.ID]; found && !hasPayment {
			m.items[at].Usage.Add(usage)
		} else {
			m.addSubject(b.ID, usage)
		}
	}

	for _, tag := range change.Tags {
		usage, signer := refUsage(tag.Name), m.producer
		if !tag.Object.IsZero() {
			data, err := m.ledger.Objects.Get(ctx, tag.Object)
			if err != nil {
				return err
			}
			record, err := object.DecodeTag(data)
			if err != nil {
				return err
			}
			usage.Add(governance.Usage{Sent: governance.SignedBytes(data)})
			signer = record.Tagger.Key
		}

		if signer == m.producer {
			m.addSubject(object.Sum([]byte(tag.Name)), usage)
		} else {
			m.items = append(m.items, governance.BillItem{Payer: m.tariff.PayerOf(signer), Usage: usage})
		}
	}
	return nil
}

func refUsage(name ref.Name) governance.Usage {
	size := uint64(len(name)) + refBytes
	return governance.Usage{Stored: size, Sent: size}
}
