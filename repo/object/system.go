package object

// ExtensionSystem marks a system batch, by which a network itself calls functions of its governing contract.
// Readers that do not know the extension must reject the batch.
const ExtensionSystem = 4

// NetworkKey is the key that appears as the caller in the calls of a system batch (see [ExtensionSystem]).
// Nobody can sign with it.
var NetworkKey = [PublicSize]byte{'n', 'e', 't', 'w', 'o', 'r', 'k', ':'}

// IsSystem reports whether b is a system batch: a batch of calls that the network itself makes to its
// governor.
func (b *Batch) IsSystem() bool {
	_, ok := FindExtension(b.Extensions, ExtensionSystem)
	return ok
}

// Actor returns the key with whose rights the transactions of b run: NetworkKey for a system batch, and the
// author's for any other.
func (b *Batch) Actor() [PublicSize]byte {
	if b.IsSystem() {
		return NetworkKey
	}
	return b.Author.Key
}
