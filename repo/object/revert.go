package object

// Extensions of transactions. Readers that do not know them may ignore them.
const (
	// ExtensionRevert marks a transaction that undoes the additions (such as increments) that another
	// transaction made to values.
	ExtensionRevert = 1
	// ExtensionCallRevert marks the revert of a call, or the revert of such a revert. Its data names the
	// reverted transaction.
	ExtensionCallRevert = 2
)

// RevertsCall reports whether t has ExtensionCallRevert.
func (t *Transaction) RevertsCall() bool {
	return t.has(ExtensionCallRevert) && t.Kind == TransactionOperations
}

// CallRevertExtension returns the extension that marks a transaction as the revert of a call.
func CallRevertExtension(batch Hash, index uint64) Extension {
	return Extension{ID: ExtensionCallRevert, Data: appendTxID(batch, index)}
}

// RevertedCall returns the transaction that the ExtensionCallRevert of t names. ok is false if t has no such
// extension, or a malformed one.
func (t *Transaction) RevertedCall() (batch Hash, index uint64, ok bool) {
	return t.readTxID(ExtensionCallRevert)
}

// Revert identifies the transaction that a revert undoes. A revert of a revert names the same original as the
// first revert.
type Revert struct {
	Original Original
	// Restores is set for the revert of a revert, which puts the original into effect again.
	Restores bool
}

// Count returns -1 if the revert undoes the original transaction, and 1 if it puts the original into effect
// again.
func (r Revert) Count() int {
	if r.Restores {
		return 1
	}
	return -1
}

// Extension returns the extension that marks a transaction as this revert. Its data is
//
//	[mark height, batch, index, restores]
func (r Revert) Extension() Extension {
	data := AppendHash(AppendUint(AppendArray(nil, 4), r.Original.MarkHeight), r.Original.Batch)
	return Extension{ID: ExtensionRevert, Data: AppendBool(AppendUint(data, r.Original.Index), r.Restores)}
}

// Revert reports whether t has a well-formed ExtensionRevert, and returns its content.
func (t *Transaction) Revert() (Revert, bool) {
	data, found := FindExtension(t.Extensions, ExtensionRevert)
	if !found || t.Kind != TransactionOperations {
		return Revert{}, false
	}
	r := NewReader(data)
	r.ArrayOf(4)
	out := Revert{Original: Original{MarkHeight: r.Uint(), Batch: r.Hash(), Index: r.UintMax(MaxBatchItems)}, Restores: r.UintMax(1) == 1}
	return out, r.End() == nil
}
