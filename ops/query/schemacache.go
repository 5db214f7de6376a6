package query

import (
	"bytes"
	"hash/maphash"

	"aergo/internal/cache"
	"aergo/ops/plumbing"
	"aergo/table"
)

// schemaCache holds parsed schemas by the hashes of their rows. It is safe for concurrent use.
type schemaCache struct {
	seed   maphash.Seed
	parsed cache.Bounded[uint64, parsedSchema]
}

type parsedSchema struct {
	row    []byte
	schema *table.Schema
}

// cachedSchemaBytes is enough for the rows of about 2,000 ordinary schemas.
const cachedSchemaBytes = 4 << 20

func newSchemaCache(*plumbing.Repository) *schemaCache {
	return &schemaCache{maphash.MakeSeed(), cache.NewBounded[uint64, parsedSchema](cachedSchemaBytes)}
}

// SchemaParser returns a [table.ParseSchema] whose results all users of r share, and must not modify.
func SchemaParser(r *plumbing.Repository) func(row []byte) (*table.Schema, error) {
	return plumbing.Shared(r, newSchemaCache).parse
}

// parse is table.ParseSchema with caching. The caller must not modify the result.
func (c *schemaCache) parse(row []byte) (*table.Schema, error) {
	h := maphash.Bytes(c.seed, row)
	if known, ok := c.parsed.Get(h); ok && bytes.Equal(known.row, row) {
		return known.schema, nil
	}
	row = bytes.Clone(row) // the schema points into its row, which points into a node
	s, err := table.ParseSchema(row)
	if err != nil {
		return nil, err
	}
	c.parsed.Add(h, parsedSchema{row, s}, len(row))
	return s, nil
}
