package branch

import (
	"cmp"
	"context"
	"fmt"
	"unicode/utf8"

	"aergo/branch/approval"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/hint"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table/value"
)

// Ledger bundles the dependencies for making and validating the blocks of one repository.
type Ledger struct {
	Chain
	Runtime Runtime
	Workers *dtt.Pool
	// Directory is the version of the repository's Directory that new blocks cite.
	Directory *directory.Directory
	// Directories loads the versions of the Directory that existing blocks refer to.
	Directories *directory.Set
	Keys        *key.Cache
	// Edition is the edition of new blocks. Existing blocks keep the edition that they name.
	Edition uint64
	// Runtimes returns the runtime of an edition other than Edition. If it is nil, Runtime serves all
	// editions.
	Runtimes func(edition uint64) Runtime
	// Mergers returns the [Merger] that implements the merge rules of an edition, or nil if there is none. If
	// Mergers itself is nil, the ledger can only make and validate merges of edition 0.
	Mergers func(edition uint64) Merger
	// CheckRebase returns an *ExcludedError if pending transactions must not move from the state from, on
	// which they were made, to the state to, even though they execute there. result is the state that they
	// produce on to. CheckRebase may be nil.
	CheckRebase func(ctx context.Context, from, to, result state.Tree) error
	// CheckEdits is like CheckRebase, and may read the transactions from was, and the history before them.
	CheckEdits func(ctx context.Context, l *Ledger, was Batch, m PendingMove) error
	// CheckCalls is like CheckRebase for pending transactions with calls. was holds them, with the mark of
	// the block that they were made on. now ends with them, and has the mark of the new head.
	CheckCalls func(ctx context.Context, l *Ledger, was, now Batch) error
	// Executed caches validated blocks of forks. It may be nil.
	Executed *ForkCache
	// Logics compiles merge logic. If it is nil, merges that need merge logic fail.
	Logics func(MergeLogic) (Logic, error)
	// Nodes caches the nodes of states and verdict trees across blocks. If it is nil, each block starts with
	// an empty cache.
	Nodes  *state.Cache
	Erased erasure.Source
	// DeclaresAll makes the executor compute an access list for every transaction. That turns off the fast
	// path for single operations on tables without rules (see plain.go), so that tests can compare the two
	// paths.
	DeclaresAll bool

	spareStages chan *stage // see ForConcurrentChecks; may be nil
	// IsScratch recognizes the blocks of a preview, which are never stored. They can be executed again
	// without valid signatures or approvals. It is nil outside a preview.
	IsScratch func(ctx context.Context, id object.Hash) bool
}

// ProtectionChecker returns the checker for the rules of protected branches.
func (l *Ledger) ProtectionChecker() approval.Checker {
	return approval.Checker{Chain: l.Chain, Directories: l.Directories, Keys: l.Keys}
}

// Signer signs records in the name of an identity.
type Signer struct {
	Identity object.Identity
	Private  key.Private
}

// Draft is a block before it is sealed.
type Draft struct {
	Branch object.Hash // ID of the branch; zero for the Directory
	Mode   object.Mode
	Orders []object.Hash
	Run    *Executor // executor that has run the transactions; it supplies the parent and the time
	// Resolver is the hash of the merge logic, if Mode is object.ModeResolve.
	Resolver   object.Hash
	Extensions []object.Extension
	// next is the identity that the header names as the producer of the following block. It is used for a
	// block of the Directory.
	next object.Identity
}

// Seal writes the block whose transactions d.Run has executed, signed by producer, and returns the block. All
// writes go through w, which the caller commits. The error wraps ErrAhead if a contract call has read the
// block's time, and that time is in the future.
func (l *Ledger) Seal(ctx context.Context, w store.Writer, d Draft, producer Signer) (Block, error) {
	x, parent, absorbed := d.Run, d.Run.next.Parent, d.Run.next.Absorbed
	edition, err := l.EditionFor(parent, absorbed)
	if err != nil {
		return Block{}, err
	}
	if err := x.next.CheckClock(); err != nil && x.isTimed {
		return Block{}, err
	}

	if err := x.checkSteps(ctx, Chain{Objects: w, Decoded: l.Decoded}); err != nil {
		return Block{}, err
	}
	if err := x.countConflicts(ctx); err != nil {
		return Block{}, err
	}
	h := &object.Header{
		Lineage:       l.Directory.Lineage,
		Branch:        d.Branch,
		Directory:     l.Directory.ID,
		Height:        x.next.Height(),
		TimeMillis:    x.next.TimeMillis(),
		MergeMode:     d.Mode,
		Resolver:      d.Resolver,
		Extensions:    withEdition(d.Extensions, edition),
		Producer:      producer.Identity,
		Delegates:     directory.Delegates(producer.Identity),
		NextDelegates: directory.Delegates(producer.Identity),
		State:         x.State().Root(),
	}
	if x.isOpaque { // the earlier extensions have lower IDs, so the list stays sorted
		h.Extensions = append(h.Extensions, object.Extension{ID: object.ExtensionOpaque, Critical: true})
	}
	if d.Branch.IsZero() {
		h.NextDelegates = directory.Delegates(d.next)
	}

	base := state.EmptyRoot()
	if parent != nil {
		h.Parent = parent.ID
		base = parent.Header.Account
	}
	if absorbed != nil {
		h.Absorbed = absorbed.ID
	}
	if err := x.addSummaries(ctx, Chain{Objects: w, Decoded: l.Decoded}, h, d.Orders, edition); err != nil {
		return Block{}, err
	}
	if !d.Branch.IsZero() {
		h.Extensions = l.Directory.AppendHeaderFields(h.Extensions)
	}

	verdicts, err := x.WriteVerdicts(ctx, base)
	if err != nil {
		return Block{}, err
	}
	h.Account = verdicts.Root()
	body := object.Body{Orders: d.Orders, Entries: x.Entries()}
	for _, part := range []struct {
		kind object.Kind
		data []byte
		root *object.Hash
	}{
		{object.KindBody, body.Encode(), &h.Entries},
		{object.KindTree, x.Tree().Append(nil), &h.Tree},
		{object.KindReceipts, x.Receipts().Encode(), &h.Receipts},
	} {
		if *part.root, err = putLarge(w, part.kind, part.data); err != nil {
			return Block{}, err
		}
	}

	lists := x.Access()
	if lists != nil {
		if h.Access, err = putLarge(w, object.KindAccess, lists.Encode()); err != nil {
			return Block{}, err
		}
	}
	return putBlock(w, h, producer)
}

// putBlock signs and writes a header. The first genesis block uses its own ID as the lineage.
func putBlock(w store.Writer, h *object.Header, producer Signer) (Block, error) {
	data := h.Encode()
	id := object.Sum(data)
	lineage := cmp.Or(h.Lineage, id)
	sig := producer.Private.Sign(key.DomainBlock, lineage, id)
	if err := w.PutSealed(object.KindHeader, id, data, sig[:]); err != nil {
		return Block{}, err
	}
	return Block{ID: id, Header: h}, nil
}

// putLarge writes a record of any size, split into pieces if necessary, and returns its root hash.
func putLarge(w store.Writer, kind object.Kind, data []byte) (object.Hash, error) {
	pieces, err := object.Split(kind, data)
	if err != nil {
		return object.Hash{}, err
	}
	for _, p := range pieces {
		if err := w.Put(p.Kind, p.Hash, p.Data); err != nil {
			return object.Hash{}, err
		}
	}
	return pieces[len(pieces)-1].Hash, nil
}

// PutGenesis writes the first block of a Directory that belongs to owner. upstream is nil for a new ledger.
func PutGenesis(w store.Writer, owner Signer, nonce [directory.NonceSize]byte, now uint64, upstream *directory.Directory) (Block, error) {
	empty, err := putEmpty(w)
	if err != nil {
		return Block{}, err
	}
	return putBlock(w, directory.Genesis(owner.Identity, nonce, now, upstream, empty), owner)
}

// PutGenesisWith is like PutGenesis, for a new ledger whose settings s come from a founding file.
func PutGenesisWith(
	w store.Writer, owner Signer, nonce [directory.NonceSize]byte, now uint64, s *directory.GenesisSettings,
) (Block, error) {
	empty, err := putEmpty(w)
	if err != nil {
		return Block{}, err
	}
	h := directory.Genesis(owner.Identity, nonce, now, nil, empty)
	h.Extensions = []object.Extension{s.Extension()}
	return putBlock(w, h, owner)
}

// putEmpty writes the state, body, tree and receipts of an empty block.
func putEmpty(w store.Writer) (directory.Roots, error) {
	var roots directory.Roots
	var err error
	if roots.State, err = state.WriteEmpty(w); err != nil {
		return roots, err
	}
	if roots.Body, err = putLarge(w, object.KindBody, (&object.Body{}).Encode()); err != nil {
		return roots, err
	}
	if roots.Tree, err = putLarge(w, object.KindTree, dtt.Serial(0).Append(nil)); err != nil {
		return roots, err
	}
	roots.Receipts, err = putLarge(w, object.KindReceipts, (&object.Receipts{}).Encode())
	return roots, err
}

// PutRoot writes an empty block without a parent, which starts an unrelated branch.
func (l *Ledger) PutRoot(ctx context.Context, w store.Writer, branch object.Hash, now uint64, producer Signer) (Block, error) {
	if _, err := putEmpty(w); err != nil {
		return Block{}, err
	}
	x := l.NewExecutor(w, NextBlock{Now: now})
	return l.Seal(ctx, w, Draft{Branch: branch, Run: x}, producer)
}

// CheckText fails if text is too long or not UTF-8, so that a record containing it could not be decoded.
// label names the text in the error, which wraps value.ErrLimit or value.ErrSyntax.
func CheckText(label, text string, maxBytes int) error {
	switch {
	case len(text) > maxBytes:
		return hint.With(fmt.Errorf("%s of %d bytes: %w: the limit is %d", label, len(text), value.ErrLimit, maxBytes),
			"shorten the "+label+", and try again; nothing was changed")
	case !utf8.ValidString(text):
		return fmt.Errorf("%s: %w: not valid UTF-8", label, value.ErrSyntax)
	}
	return nil
}

// PutBatch signs and writes the record of a batch. The batch's chunks must already be stored, or be written
// through w too.
func PutBatch(w store.Writer, b *object.Batch, author Signer) (Batch, error) {
	batch, data, sig, err := SignBatch(b, author)
	if err != nil {
		return Batch{}, err
	}
	return batch, w.PutSealed(object.KindBatch, batch.ID, data, sig[:])
}

// SignBatch signs a batch in the name of its author, and returns its record and the seal.
func SignBatch(b *object.Batch, author Signer) (batch Batch, record []byte, seal key.Signature, err error) {
	err = cmp.Or(
		CheckText("message", b.Message, object.MaxMessageBytes),
		CheckText("author's name", author.Identity.Name, object.MaxNameBytes),
	)
	if err != nil {
		return Batch{}, nil, seal, err
	}

	b.Author = author.Identity
	record = b.Encode()
	if len(record) > object.MaxSizeBytes || len(b.Chunks) > object.MaxChunks {
		return Batch{}, nil, seal, fmt.Errorf("batch: %w: %d chunks do not fit in one record", FaultBatchSize, len(b.Chunks))
	}
	batch = Batch{ID: object.Sum(record), Batch: b}
	return batch, record, author.Private.Sign(key.DomainBatch, b.Lineage, batch.ID), nil
}

// PutOrder signs and writes the record of an order.
func PutOrder(w store.Writer, o *object.Order, signer Signer) (object.Hash, error) {
	if err := CheckText("message", o.Message, object.MaxMessageBytes); err != nil {
		return object.Hash{}, err
	}

	o.Signer = signer.Identity
	data := o.Encode()
	if n := len(o.Items) + len(o.Holds); len(data) > object.MaxSizeBytes || n > object.MaxOrderItems {
		return object.Hash{}, fmt.Errorf("order: %w: %d items do not fit in one record", FaultOrderSize, n)
	}
	id := object.Sum(data)
	sig := signer.Private.Sign(key.DomainOrder, o.Lineage, id)
	return id, w.PutSealed(object.KindOrder, id, data, sig[:])
}
