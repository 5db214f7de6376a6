package query

import (
	"bytes"

	"aergo/internal/cache"
	"aergo/ops/plumbing"
	"aergo/table"
)

// schemaCache caches parsed schemas, keyed by their encoded rows. Without it, parsing them is a fifth of the
// work of a short SQL statement. It is safe for concurrent use.
type schemaCache struct {
	parsed cache.LRU[string, *table.Schema]
}

const (
	cachedSchemas        = 128
	maxCachedSchemaBytes = 16 << 10
)

func newSchemaCache(*plumbing.Repository) *schemaCache {
	parsed := cache.NewLRU[string, *table.Schema](cachedSchemas)
	return &schemaCache{parsed}
}

// SchemaParser returns a [table.ParseSchema] whose results all users of r share, and must not modify.
func SchemaParser(r *plumbing.Repository) func(row []byte) (*table.Schema, error) {
	return plumbing.Shared(r, newSchemaCache).parse
}

// parse is table.ParseSchema with caching. The caller must not modify the result.
func (c *schemaCache) parse(row []byte) (*table.Schema, error) {
	if len(row) > maxCachedSchemaBytes {
		return table.ParseSchema(row)
	}
	if s, ok := c.parsed.Get(string(row)); ok {
		return s, nil
	}
	s, err := table.ParseSchema(bytes.Clone(row)) // the schema points into its row, which points into a node
	if err == nil {
		c.parsed.Add(string(row), s)
	}
	return s, err
}
