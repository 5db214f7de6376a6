package table

import (
	"bytes"
	"sync"

	"aergo/internal/cache"
)

const (
	sharedSchemaCount    = 256
	maxSharedSchemaBytes = 16 << 10
)

// sharedSchemas holds parsed schemas by their rows. Without it, parsing is a fifth of a short transaction.
var sharedSchemas = sync.OnceValue(func() cache.LRU[string, *Schema] { return cache.NewLRU[string, *Schema](sharedSchemaCount) })

// SharedSchema is like [ParseSchema], but other callers may get the same result, so none may modify it.
func SharedSchema(row []byte) (*Schema, error) {
	if len(row) > maxSharedSchemaBytes {
		return ParseSchema(row)
	}
	if s, ok := sharedSchemas().Get(string(row)); ok {
		return s, nil
	}
	s, err := ParseSchema(bytes.Clone(row)) // the schema points into its row
	if err == nil {
		sharedSchemas().Add(string(row), s)
	}
	return s, err
}
