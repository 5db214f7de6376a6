package object

// Extensions of transactions. They are not critical.
const (
	// ExtensionRevert marks a transaction that takes back the additions of another one.
	ExtensionRevert = 1
	// ExtensionCallRevert marks the revert of a call, or of such a revert. Its data names that transaction.
	ExtensionCallRevert = 2
)

// RevertsCall reports whether t has ExtensionCallRevert.
func (t *Transaction) RevertsCall() bool {
	_, found := FindExtension(t.Extensions, ExtensionCallRevert)
	return found && t.Kind == TransactionOperations
}

// CallRevertExtension returns the extension that marks a transaction as the revert of a call.
func CallRevertExtension(batch Hash, index uint64) Extension {
	return Extension{ID: ExtensionCallRevert, Data: AppendUint(AppendHash(AppendArray(nil, 2), batch), index)}
}

// RevertedCall reports whether t has an ExtensionCallRevert that names a transaction, and returns that.
func (t *Transaction) RevertedCall() (batch Hash, index uint64, ok bool) {
	data, found := FindExtension(t.Extensions, ExtensionCallRevert)
	if !found || t.Kind != TransactionOperations {
		return Hash{}, 0, false
	}
	r := NewReader(data)
	r.ArrayOf(2)
	batch, index = r.Hash(), r.UintMax(MaxBatchItems)
	return batch, index, r.End() == nil
}

// Revert says which transaction a revert is about. Reverts of reverts name the same transaction as the first.
type Revert struct {
	Original Original
	// Restores is set for the revert of a revert, which puts the original into effect again.
	Restores bool
}

// Count returns how a revert changes the number of times that its original is in effect: by -1 or 1.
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
	return Extension{ID: ExtensionRevert, Data: AppendUint(AppendUint(data, r.Original.Index), uint64(max(r.Count(), 0)))}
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
