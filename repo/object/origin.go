package object

// ExtensionOrigin holds the key of the server to which the author of a batch has submitted it. Readers that
// do not know the extension may ignore it. The author's signature covers it, so no other server can claim to
// have received the batch.
const ExtensionOrigin = 7

// Origin returns the key of the server to which the author has submitted the batch, from the batch's
// ExtensionOrigin. It returns false if the batch has no such key.
func (b *Batch) Origin() ([PublicSize]byte, bool) {
	data, _ := FindExtension(b.Extensions, ExtensionOrigin)
	if len(data) != PublicSize {
		return [PublicSize]byte{}, false
	}
	return [PublicSize]byte(data), true
}
