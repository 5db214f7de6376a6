package link

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch/ancestry"
	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/repo/object"
)

// A signature shows that a block was made, not that it is still part of its branch. So from edition 3 on, all
// blocks that a link accepts lie on one chain of parents. The link's block is the latest block that the link
// has accepted. A proof about a later block has a trail: the headers that lead from that block down to the
// link's block. A proof about an earlier block begins at or above a block that the link knows.
//
// The link may have advanced between the making of a proof and its execution, as happens in a merge. Here
// acme is the other ledger, and master and side are local branches:
//
//	acme:    1 - 2 - 3 - 4 - 5
//	master:  follows 1 -> 4
//	side:    quotes at 3 with a trail to 1, then at 5 with a trail to 3
//
// When side is merged into master, the first quote is of a block before the link's block, 4. It is valid
// because the link has remembered the blocks of the trail from 4 to 1, including 3. The second quote is valid
// because its trail passes through 4.

// HeadsTable is the table that records the recent blocks of each link's chain.
const HeadsTable = "aergo.heads"

const (
	// headSlots is the number of blocks that a link remembers. A block replaces the block headSlots heights
	// below it.
	headSlots = 1024
	// approachSlot is a special slot in HeadsTable. It holds the highest block that is proven, by calls of
	// the contract function named approach, to descend from the link's latest verified block.
	approachSlot = -1
)

// NotContinuous is part of the error message that refuses a block which is not known to be on the chain that
// the link follows.
const NotContinuous = "is not shown to be on one chain with"

// ChainPart returns the table and the function by which links check that their blocks form a chain.
func ChainPart() builtin.Part {
	heads := &lang.Table{Name: HeadsTable, Key: []string{"link", "slot"}, Columns: Columns(
		"link text", "slot integer", "height integer", "block text",
	)}
	return builtin.Part{Tables: []*lang.Table{heads}, Functions: []builtin.Function{
		Function("approach", "Takes the lower part of a trail of headers that is too long for one proof.",
			approach, "link text", "trail bytes"),
	}}
}

// HeadKey returns the key of the row in HeadsTable that records the named link's block at the given height.
// Heights that differ by a multiple of headSlots share a row.
func HeadKey(name string, height uint64) []lang.Value {
	return []lang.Value{Text(name), Number(height % headSlots)}
}

// NamedBlocks returns, by height, the IDs of the earlier blocks to which h refers: its parent, and the older
// ancestors that it links to directly (see [object.ExtensionShortcuts]).
func NamedBlocks(h *object.Header) map[uint64]object.Hash {
	named := map[uint64]object.Hash{}
	if h.Height > 0 {
		named[h.Height-1] = h.Parent
	}
	data, _ := object.FindExtension(h.Extensions, object.ExtensionShortcuts)
	for i, s := range ancestry.ShortcutList(data).Decode() {
		if span := ancestry.Span(i); span <= h.Height {
			named[h.Height-span] = s.To
		}
	}
	return named
}

// Chain is a set of blocks that a sequence of headers proves to lie on one chain.
type Chain struct {
	ids   map[uint64]object.Hash // IDs of the headers and of the blocks that they name, by height
	above []uint64               // the heights of the proof's block, and of the headers that lead down to it
	last  *object.Header
}

// Add decodes a header and appends it to the chain. It refuses unless the header has the given lineage, and
// the header that was added before it, if any, refers to it as an ancestor.
func (ch *Chain) Add(raw []byte, lineage object.Hash) (*object.Header, error) {
	id := object.Sum(raw)
	h, err := object.DecodeHeader(raw)
	if err != nil || h.Lineage != lineage || ch.last != nil && NamedBlocks(ch.last)[h.Height] != id {
		return nil, errNoChain(lineage)
	}

	if ch.ids == nil {
		ch.ids = map[uint64]object.Hash{}
	}
	maps.Copy(ch.ids, NamedBlocks(h))
	ch.ids[h.Height] = id
	ch.last = h
	return h, nil
}

// Has reports whether the chain has a block.
func (ch *Chain) Has(b Block) bool { return !b.ID.IsZero() && ch.ids[b.Height] == b.ID }

// ConflictWith describes the conflict if the chain has another block at the height of b, and otherwise
// returns "".
func (ch *Chain) ConflictWith(b Block) string {
	if id, ok := ch.ids[b.Height]; ok && !b.ID.IsZero() && id != b.ID {
		return twoBlocks(b.Height, b.ID, id)
	}
	return ""
}

func twoBlocks(height uint64, a, b object.Hash) string {
	return "it has two blocks at height " + Number(height).Plain() + ", " + a.Short() + " and " + b.Short()
}

func errNoChain(lineage object.Hash) error {
	return lang.Refuse("the headers of the proof do not form a chain of lineage %s", lineage.Short())
}

// Descend checks that p.Headers, which must not be empty, form a chain of the given lineage. It returns the
// first header, and the header of the block that p is about. ch collects the headers for the check that the
// proof continues the history that the link has followed; it is nil if the edition has no such check.
func (p *Proof) Descend(lineage object.Hash) (top, last *object.Header, ch *Chain, err error) {
	if !p.kind.Rules.ContinuousHeads {
		top, last, err = descendParents(p.Headers, lineage)
		return top, last, nil, err
	}

	ch = &Chain{}
	for i, raw := range slices.Concat(p.Headers, p.Trail) {
		h, err := ch.Add(raw, lineage)
		if err != nil {
			return nil, nil, nil, err
		}
		if i == 0 {
			top = h
		}
		if i < len(p.Headers) {
			last, ch.above = h, append(ch.above, h.Height)
		}
	}
	return top, last, ch, nil
}

// descendParents decodes headers, and returns the first and the last. It refuses unless all have the given
// lineage and each is the parent of the previous one.
func descendParents(headers [][]byte, lineage object.Hash) (top, last *object.Header, err error) {
	for _, raw := range headers {
		h, err := object.DecodeHeader(raw)
		if err != nil || h.Lineage != lineage || last != nil && object.Sum(raw) != last.Parent {
			return nil, nil, errNoChain(lineage)
		}
		last = h
		top = cmp.Or(top, h)
	}
	return top, last, nil
}

// checkContinuity checks that the block that f describes is on the same chain as the link's latest verified
// block. If the proof shows that the two blocks are on different chains, it returns a description of the
// contradiction. If the proof leaves the question open, it refuses the call. An earlier block on an abandoned
// fork is refused but is no contradiction, because the link has not relied on that block.
func checkContinuity(c *builtin.Call, l *Link, f *Facts) (contradiction string, err error) {
	if l.ID.IsZero() || f.ID == l.ID {
		return "", nil
	}

	var isKnown bool
	if f.Height < l.Height {
		isKnown, err = isBelowKnownBlock(c, l, f.Chain)
	} else {
		contradiction = f.Chain.ConflictWith(l.Block)
		isKnown, err = reachesLink(c, l, f.Chain)
	}
	if err == nil && !isKnown && contradiction == "" {
		err = errNotContinuous(l, f.Height)
	}
	return contradiction, err
}

func errNotContinuous(l *Link, height uint64) error {
	return lang.Refuse("block %d %s link %s at height %d", height, NotContinuous, l.Name, l.Height)
}

// isBelowKnownBlock reports whether l already knows the block that a proof is about, or a later block whose
// header is in the proof. l knows its current block, and the earlier blocks that are recorded for it in
// HeadsTable.
func isBelowKnownBlock(c *builtin.Call, l *Link, ch *Chain) (bool, error) {
	for _, height := range ch.above {
		if height == l.Height && ch.Has(l.Block) {
			return true, nil
		}
		known, err := Read(c, HeadsTable, HeadKey(l.Name, height)...)
		if err != nil || known.Hash("block") == ch.ids[height] {
			return err == nil, err
		}
	}
	return false, nil
}

// reachesLink reports whether the chain of headers ch contains the latest block that the link has verified,
// or the descendant of that block that the function [approach] has recorded.
func reachesLink(c *builtin.Call, l *Link, ch *Chain) (bool, error) {
	if ch.Has(l.Block) {
		return true, nil
	}
	near, err := Read(c, HeadsTable, Text(l.Name), lang.OfInt(approachSlot))
	return ch.Has(Block{Height: near.Number("height"), ID: near.Hash("block")}), err
}

// approach records a block header that descends from the link's latest verified block. The header is not
// authenticated and need not be genuine. It has an effect only if a later proof contains a chain of headers
// that leads back to it.
func approach(c *builtin.Call) error {
	l, err := Get(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	data := []byte(c.Args[1].Text())
	if err := c.Pay(len(data) / bytesPerStep); err != nil {
		return err
	}
	r := object.NewReader(data)
	headers := readHeaders(r)
	if r.End() != nil {
		return errNoChain(l.Lineage)
	}

	var ch Chain
	var top Block
	for i, raw := range headers {
		h, err := ch.Add(raw, l.Lineage)
		if err != nil {
			return err
		}
		if i == 0 {
			top = BlockOf(object.Sum(raw), h)
		}
	}

	reaches, err := reachesLink(c, l, &ch)
	switch {
	case err != nil:
		return err
	case !reaches || !top.fits():
		return errNotContinuous(l, top.Height)
	}
	return Write(c, HeadsTable, Text(l.Name), lang.OfInt(approachSlot), Number(top.Height), Hex(top.ID))
}

// EncodeTrail combines encoded headers into one value, to be passed as the argument "trail" to the function
// "approach" of the links contract.
func EncodeTrail(headers [][]byte) []byte { return object.AppendList(nil, headers, object.AppendBytes) }

// rememberChain records in HeadsTable the IDs of the other ledger's blocks, from the block that the link has
// accepted so far up to the block that the link accepts now.
func rememberChain(c *builtin.Call, l *Link, f *Facts) error {
	for _, height := range slices.Sorted(maps.Keys(f.Chain.ids)) {
		if height < l.Height || height > f.Height || f.Height-height >= headSlots {
			continue
		}
		if err := Write(c, HeadsTable, append(HeadKey(l.Name, height), Number(height), Hex(f.Chain.ids[height]))...); err != nil {
			return err
		}
	}
	return Delete(c, HeadsTable, Text(l.Name), lang.OfInt(approachSlot))
}

// forgetChain deletes the blocks that the named link remembers, when the link is rewound or removed.
func forgetChain(c *builtin.Call, name string) error {
	if !c.Rules().ContinuousHeads {
		return nil
	}
	t, err := c.Table(HeadsTable)
	if t == nil { // only a transaction's own call creates the table after an upgrade
		return err
	}
	return DeleteAll(c, HeadsTable, Text(name))
}

// FullTrail is the distance in blocks up to which a proof's trail of headers lists every block, instead of
// skipping blocks by the headers' shortcuts. The link then remembers each of these blocks, and can check the
// proofs that other branches have made meanwhile.
const FullTrail = 64

// FindTrail walks back from the header from to the ancestor at the given height. It returns the encoded
// headers that it passes, and the ID of that ancestor. The walk ends at the first header that refers to the
// ancestor, as its parent or by a shortcut. read returns the encoded header of a block. height must be less
// than from.Height.
func FindTrail(
	ctx context.Context, read func(context.Context, object.Hash) ([]byte, error), from *object.Header, height uint64,
) (trail [][]byte, end object.Hash, err error) {
	takesShortcuts := from.Height-height > FullTrail
	for len(trail) <= lightclient.MaxHeaders {
		next, id := from.Height-1, from.Parent
		for at, named := range NamedBlocks(from) {
			if takesShortcuts && at >= height && at < next {
				next, id = at, named
			}
		}
		if next == height {
			return trail, id, nil
		}

		raw, err := read(ctx, id)
		if err != nil {
			return nil, end, err
		}
		if from, err = object.DecodeHeader(raw); err != nil {
			return nil, end, err
		}
		if from.Height != next {
			return nil, end, fmt.Errorf("block %s: %w: its height is not %d", id.Short(), object.ErrMalformed, next)
		}
		trail = append(trail, raw)
	}
	return nil, end, fmt.Errorf("%w: more than %d blocks without shortcuts lead to height %d",
		lightclient.ErrUnproven, lightclient.MaxHeaders, height)
}
