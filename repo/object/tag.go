package object

// Tag gives a name to a block. It is sealed by the tagger and never changes.
type Tag struct {
	Lineage    Hash
	Name       string
	Block      Hash
	Tagger     Identity
	Message    string
	TimeMillis uint64
	Extensions []Extension
}

// Encode returns the canonical encoding of t.
func (t *Tag) Encode() []byte { return Encode(appendRecord(nil, KindTag, 7), t.layout) }

// DecodeTag reads the record of a tag.
func DecodeTag(data []byte) (*Tag, error) { return decodeRecord(data, KindTag, 7, (*Tag).layout) }

func (t *Tag) layout(c *Coder) {
	c.Hash(&t.Lineage)
	c.Text(&t.Name, MaxNameBytes)
	c.Hash(&t.Block)
	c.Field(&t.Tagger, appendIdentity, (*Reader).identity)
	c.Text(&t.Message, MaxMessageBytes)
	c.Uint(&t.TimeMillis)
	c.Field(&t.Extensions, appendExtensions, (*Reader).extensions)
}
