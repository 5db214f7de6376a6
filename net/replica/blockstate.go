package replica

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/ops/walk"
	"aergo/repo/object"
)

// baseState returns the block state from which the journal's records start. If the first record is a
// RecordState, that is the state of the record's block; otherwise it is the genesis state.
func baseState(genesis consensus.Genesis, base *journalBase, entries []journalEntry) (*blockState, error) {
	s := &blockState{id: genesis.ID, height: genesis.Height, tree: base.tree, history: base.history, roll: base.roll, idle: true}
	if len(entries) == 0 || entries[0].Kind != consensus.RecordState {
		return s, nil
	}
	var err error
	s.id, s.height, err = consensus.StateOf(entries[0].Data)
	return s, err
}

// replay recomputes the state after the block in a journal entry.
func (n *Node) replay(e journalEntry) error {
	b, err := e.Block()
	if b == nil {
		return err
	}
	parent := n.states[b.Parent]
	if parent == nil || parent.roll != nil && e.roll == nil {
		return nil // on an abandoned fork, or recorded before it was executed
	}
	if known := n.states[b.ID]; known != nil {
		known.roll = cmp.Or(known.roll, e.roll)
		return nil
	}
	if !b.Content.IsZero() {
		n.contents.add(e.content)
	}
	s, err := n.stateAfter(parent, b)
	if err == nil {
		s.roll = e.roll
		n.states[b.ID] = s
		walk.Retain(n.opts.Repo.Inside(), s.tree)
	}
	return err
}

// stateToExecute is like stateAfter, but also sets the state's record of terms and seats ([term.Roll]),
// updated with the block's header.
func (n *Node) stateToExecute(parent *blockState, b *consensus.Block) (*blockState, error) {
	s, err := n.stateAfter(parent, b)
	if err == nil {
		s.roll, err = n.countBlock(parent, &b.Header)
	}
	return s, err
}

// stateAfter returns the state after a block, without its record of terms and seats ([term.Roll]). If the
// block's content is not cached, the error wraps errNoContent.
func (n *Node) stateAfter(parent *blockState, b *consensus.Block) (*blockState, error) {
	s := &blockState{
		id: b.ID, height: b.Height, raw: b.Raw, parent: parent,
		tree: parent.tree, history: parent.history.Append(b.ID), idle: b.Content.IsZero(),
	}
	s.noteDelegates(&b.Header)
	if s.idle {
		s.charter = parent.charter
		return s, nil
	}
	s.content = n.contents.known[b.Content]
	c, err := n.contents.read(b.Content)
	if err != nil {
		return nil, err
	}
	if c.History != parent.history.Root() {
		return nil, fmt.Errorf("block %s: %w: it belongs to a different history", b.ID.Short(), directorytree.ErrInvalid)
	}
	if !c.Change.IsEmpty() {
		s.tree, err = parent.tree.Apply(c.Change)
		if err != nil {
			return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
	}
	if s.tree.Hash() != c.Tree {
		return nil, fmt.Errorf("block %s: %w: the resulting tree does not match its header", b.ID.Short(), directorytree.ErrInvalid)
	}
	return s, nil
}

// noteDelegates sets the fields of s that follow from the delegates in its header.
func (s *blockState) noteDelegates(h *consensus.Header) {
	s.changesDelegates = h.Delegates != h.NextDelegates
	s.isUnproven = s.changesDelegates || s.idle && s.parent.isUnproven
}

// finalize makes a block the last final block, and drops the states that do not descend from it. It returns
// the newly final states, lowest first.
func (n *Node) finalize(final *blockState) []*blockState {
	var line []*blockState
	for at := final; at != nil && at != n.final; at = at.parent {
		line = append(line, at)
	}
	slices.Reverse(line)
	kept := map[object.Hash]*blockState{}
	for id, s := range n.states {
		if s.descendsFrom(final) {
			kept[id] = s
		}
	}
	n.states = kept
	n.final = final
	n.heights.final.Store(final.height)
	n.noteHandovers(line)
	for _, s := range line {
		s.parent = nil // so that earlier states can be garbage collected
	}
	return line
}

// descendsFrom reports whether s is ancestor or a descendant of it.
func (s *blockState) descendsFrom(ancestor *blockState) bool {
	for at := s; at != nil && at.height >= ancestor.height; at = at.parent {
		if at == ancestor {
			return true
		}
	}
	return false
}

// contentCache caches the contents of recent blocks by their hashes.
type contentCache struct {
	known map[object.Hash][]byte
	order []object.Hash // oldest first
	bytes int
}

// maxCachedContentBytes limits the size of the cache of blocks' contents. Even above this limit, the contents
// of the newest consensus.MaxRun blocks are never evicted.
const maxCachedContentBytes = 16 << 20

func newContentCache() *contentCache { return &contentCache{known: map[object.Hash][]byte{}} }

// add caches data, the encoded content of a consensus block, under its hash. The caller must not change data
// afterwards.
func (c *contentCache) add(data []byte) {
	h := object.Sum(data)
	if c.known[h] != nil || len(data) == 0 {
		return
	}
	c.known[h] = data
	c.order = append(c.order, h)
	c.bytes += len(data)
	for len(c.order) > consensus.MaxRun && c.bytes > maxCachedContentBytes {
		c.bytes -= len(c.known[c.order[0]])
		delete(c.known, c.order[0])
		c.order = c.order[1:]
	}
}

func (c *contentCache) read(h object.Hash) (*directorytree.Content, error) {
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

// forBlocks returns the cached contents of blocks, skipping contents that are not cached.
func (c *contentCache) forBlocks(blocks []*consensus.Block) [][]byte {
	var list [][]byte
	for _, b := range blocks {
		if data := c.known[b.Content]; data != nil {
			list = append(list, data)
		}
	}
	return list
}
