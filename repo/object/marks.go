package object

import "slices"

// These extensions of transactions have no data. They tell the producer of a merge what the operations do not
// show, and execution ignores them.
const (
	// ExtensionTied marks a transaction that belongs with the one before it, like the parts of a migration.
	ExtensionTied = 3
	// ExtensionDerived marks a transaction that has computed a value from the value that it replaces.
	ExtensionDerived = 4
)

// IsTied reports whether t has ExtensionTied.
func (t *Transaction) IsTied() bool {
	_, found := FindExtension(t.Extensions, ExtensionTied)
	return found
}

// IsDerived reports whether t has ExtensionDerived.
func (t *Transaction) IsDerived() bool {
	_, found := FindExtension(t.Extensions, ExtensionDerived)
	return found
}

// IsOrdinary reports whether t has no other extensions than these two.
func (t *Transaction) IsOrdinary() bool {
	isOther := func(e Extension) bool { return e.Critical || e.ID != ExtensionTied && e.ID != ExtensionDerived }
	return !slices.ContainsFunc(t.Extensions, isOther)
}
