package oracle

import "slices"

// Block is one block of a chain, with its verdicts and the resulting state.
type Block struct {
	Name     string // chosen by the caller
	Producer string
	Parent   *Block // nil at the root
	Absorbed *Block // the source head of a merge; nil in other blocks
	Entries  []*Entry
	State    State
}

// Entry is the verdict on one transaction in one block.
type Entry struct {
	Tx      *Tx
	Merged  bool // brought by a merge, rather than committed, picked, replayed or dropped here
	Verdict Verdict
	Failure *Failure // if excluded
	// By is set if the source of a merge had already excluded the transaction, and is the block that first
	// excluded the transaction. Failure then comes from that block, and Reason returns Inherited.
	By *Block

	ran           []Op
	before, after State // set if the transaction was applied
}

// Reason returns why the entry's transaction is excluded, or "" if it is not.
func (e *Entry) Reason() Reason {
	switch {
	case e.Failure == nil:
		return ""
	case e.By != nil:
		return Inherited
	}
	return e.Failure.Reason
}

// Root returns the empty first block of a chain.
func Root(name, producer string) *Block {
	return &Block{Name: name, Producer: producer, State: State{}}
}

// next returns a new, empty child of b.
func (b *Block) next(producer string) *Block {
	return &Block{Producer: producer, Parent: b, State: b.State}
}

// Chain returns the blocks from the root to b along parents.
func (b *Block) Chain() []*Block {
	var out []*Block
	for ; b != nil; b = b.Parent {
		out = append(out, b)
	}
	slices.Reverse(out)
	return out
}

// Decided returns the transactions, each with its verdict, of all blocks from the root to b, oldest first.
func (b *Block) Decided() []*Entry {
	var out []*Entry
	for _, at := range b.Chain() {
		out = append(out, at.Entries...)
	}
	return out
}

// Account returns the latest verdict ([Entry]) on every transaction in the chain that ends at b. It scans the
// whole chain.
func (b *Block) Account() map[ID]*Entry {
	out := map[ID]*Entry{}
	for _, e := range b.Decided() {
		out[e.Tx.ID] = e
	}
	return out
}

// CurrentEntries returns the latest entry of every transaction, in chain order.
func (b *Block) CurrentEntries() []*Entry {
	account := b.Account()
	return slices.DeleteFunc(b.Decided(), func(e *Entry) bool { return account[e.Tx.ID] != e })
}

// ancestors returns b and all blocks that it reaches through parents and merged source heads.
func (b *Block) ancestors() map[*Block]bool {
	out := map[*Block]bool{}
	todo := []*Block{b}
	for len(todo) > 0 {
		at := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if at == nil || out[at] {
			continue
		}
		out[at] = true
		todo = append(todo, at.Parent, at.Absorbed)
	}
	return out
}

// Contains reports whether a is b, or is reachable from b through parents and merged source heads.
func (b *Block) Contains(a *Block) bool { return b.ancestors()[a] }

// run executes tx on the state of b, and appends to b an [Entry] with the transaction's verdict.
func (b *Block) run(tx *Tx, merged bool, settled settlement) *Entry {
	got := decide(b.State, tx, settled)
	e := &Entry{Tx: tx, Merged: merged, Verdict: got.Verdict, Failure: got.Failure, ran: got.Ran}
	if got.Verdict == Applied {
		e.before, e.after = b.State, got.After
	}
	b.State = got.After
	b.Entries = append(b.Entries, e)
	return e
}

// Commit returns the block that results from running a batch on head. The caller names the batch through the
// IDs of its transactions.
func Commit(head *Block, producer string, txs []*Tx) *Block {
	b := head.next(producer)
	for _, tx := range txs {
		b.run(tx, false, nil)
	}
	return b
}
