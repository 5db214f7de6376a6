package object

import (
	"cmp"
	"slices"
)

// These extensions of transactions tell the producer of a merge what the operations do not show. Execution
// ignores them.
const (
	// ExtensionTied marks a transaction that belongs with the one before it, like the parts of a migration.
	ExtensionTied = 3
	// ExtensionDerived marks a transaction that has computed a value from the value that it replaces.
	ExtensionDerived = 4
	// ExtensionSaved marks a transaction that comes from comparing a saved file with its earlier version.
	ExtensionSaved = 5
	// ExtensionMoved marks a transaction that creates a row again under another key, because a rival has kept
	// the old one. For its data, see MovedExtension.
	ExtensionMoved = 6
	// ExtensionStatements holds the statements of the migration that a transaction begins; see
	// migration.Record.
	ExtensionStatements = 7
	// ExtensionUpdates describes the computed UPDATE statements whose first rows a transaction writes; see
	// migration.Update.
	ExtensionUpdates = 8
	// ExtensionCopied marks a transaction that replaces a number by one which its author has not worked out:
	// an import has it from a file, and a revert from the history.
	ExtensionCopied = 9
	// ExtensionGroup marks the transactions that stand for one which would be too large: those that follow
	// each other in a batch, and have equal data. See GroupExtension.
	ExtensionGroup = 10
)

func (t *Transaction) has(extension uint64) bool {
	_, found := FindExtension(t.Extensions, extension)
	return found
}

// IsTied reports whether t has ExtensionTied.
func (t *Transaction) IsTied() bool { return t.has(ExtensionTied) }

// IsDerived reports whether t has ExtensionDerived.
func (t *Transaction) IsDerived() bool { return t.has(ExtensionDerived) }

// IsSaved reports whether t has ExtensionSaved.
func (t *Transaction) IsSaved() bool { return t.has(ExtensionSaved) }

// IsCopied reports whether t has ExtensionCopied.
func (t *Transaction) IsCopied() bool { return t.has(ExtensionCopied) }

// IsOrdinary reports whether t has no other extensions than these, and no ExtensionStatements.
func (t *Transaction) IsOrdinary() bool {
	isOther := func(e Extension) bool {
		return e.Critical || e.ID != ExtensionCopied && e.ID != ExtensionGroup && (e.ID < ExtensionTied || e.ID > ExtensionMoved)
	}
	return !slices.ContainsFunc(t.Extensions, isOther)
}

// GroupExtension returns the mark of a group. Its number only has to differ from those of its neighbours.
func GroupExtension(number uint64) Extension {
	return Extension{ID: ExtensionGroup, Data: AppendUint(nil, number)}
}

// Group returns the data of t's ExtensionGroup, or "" if t is in no group.
func (t *Transaction) Group() string {
	data, _ := FindExtension(t.Extensions, ExtensionGroup)
	return string(data)
}

// WithExtension returns a copy of a list of extensions that has e in its place.
func WithExtension(list []Extension, e Extension) []Extension {
	at, _ := slices.BinarySearchFunc(list, e, func(a, b Extension) int { return cmp.Compare(a.ID, b.ID) })
	return slices.Insert(slices.Clone(list), at, e)
}

// MovedExtension returns the ExtensionMoved of a row that the given transaction has first created.
func MovedExtension(batch Hash, index uint64) Extension {
	return Extension{ID: ExtensionMoved, Data: appendTxID(batch, index)}
}

// MovedRow returns the transaction that the ExtensionMoved of t names. ok is false if t has no such
// extension, or a malformed one.
func (t *Transaction) MovedRow() (batch Hash, index uint64, ok bool) {
	return t.readTxID(ExtensionMoved)
}

func appendTxID(batch Hash, index uint64) []byte {
	return AppendUint(AppendHash(AppendArray(nil, 2), batch), index)
}

// readTxID returns the transaction that an extension of t names.
func (t *Transaction) readTxID(extension uint64) (batch Hash, index uint64, ok bool) {
	data, found := FindExtension(t.Extensions, extension)
	if !found || t.Kind != TransactionOperations {
		return Hash{}, 0, false
	}
	r := NewReader(data)
	r.ArrayOf(2)
	batch, index = r.Hash(), r.UintMax(MaxBatchItems)
	return batch, index, r.End() == nil
}
