package format

import (
	"bytes"
	"slices"
	"sync"
)

// ParseCache keeps the trees of the last few documents. One command reads, compares and edits the same
// versions of a file, and parsing costs more than the rest together. A nil cache keeps nothing.
type ParseCache struct {
	mu     sync.Mutex
	recent []parsedText // the most recently used comes first
}

type parsedText struct {
	syntax, tree any
	text         []byte
}

const (
	minCachedBytes = 16 << 10
	maxCachedTexts = 3
)

// Parse returns the result of parse for a text in a syntax. The caller must not change the tree.
func (c *ParseCache) Parse(syntax any, text []byte, parse func(text []byte) (any, error)) (any, error) {
	if c == nil || len(text) < minCachedBytes {
		return parse(text)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, p := range c.recent {
		if p.syntax == syntax && bytes.Equal(p.text, text) {
			c.recent = slices.Insert(slices.Delete(c.recent, i, i+1), 0, p)
			return p.tree, nil
		}
	}

	text = slices.Clip(bytes.Clone(text))
	tree, err := parse(text)
	if err == nil {
		c.recent = append([]parsedText{{syntax, tree, text}}, c.recent[:min(len(c.recent), maxCachedTexts-1)]...)
	}
	return tree, err
}
