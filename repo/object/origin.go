package object

// ExtensionOrigin holds the key of the server to which the author of a batch has submitted it. It is not
// critical. The author's seal covers it, so no other server can claim the batch.
const ExtensionOrigin = 7

// Origin returns the key in the batch's ExtensionOrigin, and false if there is none.
func (b *Batch) Origin() ([PublicSize]byte, bool) {
	data, _ := FindExtension(b.Extensions, ExtensionOrigin)
	if len(data) != PublicSize {
		return [PublicSize]byte{}, false
	}
	return [PublicSize]byte(data), true
}
