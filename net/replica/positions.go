package replica

import (
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/repo/object"
)

// basePosition returns the position before the first record: that of its state, if it is a
// RecordState, or that of the genesis.
func basePosition(genesis consensus.Genesis, g *base, entries []entry) (*position, error) {
	m := &position{id: genesis.ID, height: genesis.Height, tree: g.tree, history: g.history, idle: true}
	if len(entries) == 0 || entries[0].Kind != consensus.RecordState {
		return m, nil
	}
	var err error
	m.id, m.height, err = consensus.StateOf(entries[0].Data)
	return m, err
}

// replay computes the position after the block in a record.
func (n *Node) replay(e entry) error {
	data, err := e.Block()
	if data == nil || err != nil {
		return err
	}
	b, err := consensus.DecodeBlock(consensus.DecodeHeader, data)
	if err != nil {
		return err
	}
	parent := n.positions[b.Parent]
	if parent == nil || n.positions[b.ID] != nil {
		return nil // on a fork that lost, or known already
	}
	if !b.Content.IsZero() {
		n.contents.keep(e.content)
	}
	m, err := n.positionAfter(parent, b)
	if err == nil {
		n.positions[b.ID] = m
		n.opts.Repo.Hold(m.tree)
	}
	return err
}

// positionAfter returns the position after a block. The content of the block must be known.
func (n *Node) positionAfter(parent *position, b *consensus.Block) (*position, error) {
	m := &position{
		id: b.ID, height: b.Height, raw: b.Raw, parent: parent, tree: parent.tree, history: parent.history.Append(b.ID), idle: b.Content.IsZero(),
	}
	if m.idle {
		m.charter = parent.charter
		return m, nil
	}
	m.content = n.contents.known[b.Content]
	c, err := n.contents.read(b.Content)
	if err != nil {
		return nil, err
	}
	if c.History != parent.history.Root() {
		return nil, fmt.Errorf("block %s: %w: its history is another one", b.ID.Short(), directorytree.ErrInvalid)
	}
	if !c.Change.IsEmpty() {
		if m.tree, err = parent.tree.Apply(c.Change); err != nil {
			return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
	}
	if m.tree.Hash() != c.Tree {
		return nil, fmt.Errorf("block %s: %w: it leads to another tree than it says", b.ID.Short(), directorytree.ErrInvalid)
	}
	return m, nil
}

// settle makes a position the last final one and removes all that do not descend from it. It
// returns the newly final positions, lowest first.
func (n *Node) settle(final *position) []*position {
	var line []*position
	for at := final; at != nil && at != n.final; at = at.parent {
		line = append(line, at)
	}
	slices.Reverse(line)
	kept := map[object.Hash]*position{}
	for id, m := range n.positions {
		if m.descendsFrom(final) {
			kept[id] = m
		}
	}
	n.positions, n.final = kept, final
	for _, m := range line {
		m.parent = nil // so that earlier positions can be collected
	}
	return line
}

// descendsFrom reports whether a position is equal to another one or a descendant of it.
func (m *position) descendsFrom(on *position) bool {
	for at := m; at != nil && at.height >= on.height; at = at.parent {
		if at == on {
			return true
		}
	}
	return false
}

// contents caches the contents of recent blocks by their hashes.
type contents struct {
	known map[object.Hash][]byte
	order []object.Hash // oldest first
	bytes int
}

// keptContentBytes bounds the cache. It always has the newest 64 contents.
const keptContentBytes = 16 << 20

func newContents() *contents { return &contents{known: map[object.Hash][]byte{}} }

// keep adds a content. The caller must not change it afterwards.
func (c *contents) keep(data []byte) {
	h := object.Sum(data)
	if c.known[h] != nil || len(data) == 0 {
		return
	}
	c.known[h] = data
	c.order = append(c.order, h)
	c.bytes += len(data)
	for len(c.order) > consensus.MaxRun && c.bytes > keptContentBytes {
		c.bytes -= len(c.known[c.order[0]])
		delete(c.known, c.order[0])
		c.order = c.order[1:]
	}
}

func (c *contents) read(h object.Hash) (*directorytree.Content, error) {
	data := c.known[h]
	if data == nil {
		return nil, fmt.Errorf("content %s: %w", h.Short(), errNoContent)
	}
	content, err := directorytree.DecodeContent(data)
	if err != nil {
		err = fmt.Errorf("content %s: %w: %w", h.Short(), directorytree.ErrInvalid, err)
	}
	return content, err
}

// of returns the known contents of blocks.
func (c *contents) of(blocks []*consensus.Block) [][]byte {
	var list [][]byte
	for _, b := range blocks {
		if data := c.known[b.Content]; data != nil {
			list = append(list, data)
		}
	}
	return list
}
