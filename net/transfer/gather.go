package transfer

import (
	"context"
	"slices"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state"
)

// role is the kind of object that a reference ([link]) points to. It determines how a [gatherer] finds the
// further references in that object.
type role uint8

const (
	roleAny        role = iota // expand it according to its kind
	roleLeaf                   // an object without links
	roleBody                   // a body, or the list of its pieces
	roleState                  // a state node, of which only some rows may be needed
	roleUnfiltered             // like roleAny, but ignoring a filtered clone's filter
)

// link is a reference to an object that the walk has to visit.
type link struct {
	hash object.Hash
	role role
}

// gatherer fetches every object that is reachable from some roots and missing from the repository, and keeps
// these objects in temporary files ([spool]).
//
// It first fetches the headers of the missing blocks, and then walks the objects of each block with a stack:
// it requests many objects from the top of the stack and, as each arrives, pushes the objects that it refers
// to. So the stack holds only a few levels of trees at a time, however large the trees are. Beyond that, the
// gatherer holds the IDs of the blocks and eight bytes for each object.
type gatherer struct {
	ask   *objectRequester
	spool *spool
	walk  repo.Walk
	// onReceived is called for each object received.
	onReceived func(sizeBytes int)

	seen   map[uint64]struct{} // hash prefixes of the objects already considered
	edge   []object.Hash       // the frontier: missing blocks whose history is yet to be listed
	limit  int                 // the limit of the next history request
	chain  []object.Hash       // received blocks that are not expanded yet, heads first
	stack  []link
	asked  []link        // requested objects that have not arrived, in order
	bodies []object.Hash // split bodies, to be expanded once their pieces have arrived

	fetchBulk bulkFetcher  // nil if there is only one stream
	bulk      []bulkObject // objects set aside for fetchBulk
	bulkBytes int64        // estimated size of all chunks and pieces so far

	progressed bool // an object has arrived during this call of run
	shrink     uint // runs without progress; each divides the request size by 4
}

// newGatherer returns a [gatherer] that downloads into s the missing objects that are reachable from the
// starting points in w.
func newGatherer(ctx context.Context, s *spool, w repo.Walk, onReceived func(int)) (*gatherer, error) {
	g := &gatherer{spool: s, walk: w, onReceived: onReceived, seen: map[uint64]struct{}{}, limit: firstHistory}
	for _, part := range []struct {
		as     role
		hashes []object.Hash
	}{{roleAny, w.Parts}, {roleState, w.States}, {roleBody, w.Bodies}} {
		if err := g.push(ctx, part.as, part.hashes...); err != nil {
			return nil, err
		}
	}
	slices.Reverse(g.stack) // so that the first root is on top
	for _, h := range w.Heads {
		fresh, err := g.isNewlyMissing(ctx, h)
		if err != nil {
			return nil, err
		}
		if fresh {
			g.edge = append(g.edge, h)
		}
	}
	return g, nil
}

// run fetches all missing objects. After a lost connection it may be called again with a new objectRequester,
// and resumes.
func (g *gatherer) run(ctx context.Context, ask *objectRequester) error {
	if g.ask != nil && !g.progressed {
		g.shrink++ // the connection broke before even one answer got through
	}
	g.ask, g.progressed = ask, false
	g.stack, g.asked = append(g.stack, g.asked...), nil
	for {
		var err error
		switch {
		case len(g.edge) > 0:
			err = g.advance(ctx)
		case len(g.chain) > 0 && len(g.stack) < maxWant:
			err = g.pushOldestBlocks(ctx)
		case len(g.stack)+len(g.asked) > 0:
			err = g.step(ctx)
		case len(g.bodies) > 0:
			err = g.expandBodies(ctx)
		case len(g.bulk) > 0:
			err = g.gatherBulk(ctx)
		default:
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// blocksPerPush is the number of blocks whose objects are added at one time to the stack of objects to
// request.
const blocksPerPush = 64

// pushOldestBlocks removes the oldest blocks from g.chain, and pushes the objects that they refer to on the
// stack of objects to visit.
func (g *gatherer) pushOldestBlocks(ctx context.Context) error {
	n := min(len(g.chain), blocksPerPush)
	at := len(g.chain) - n
	for _, id := range g.chain[at:] {
		if data, ok := g.readSpooled(ctx, id); ok {
			if err := g.expand(ctx, link{id, roleAny}, data); err != nil {
				return err
			}
		}
	}
	g.chain = g.chain[:at]
	return ctx.Err()
}

// step sends requests until maxAhead are open or the stack is empty, and then handles one part of an answer.
func (g *gatherer) step(ctx context.Context) error {
	for len(g.ask.unanswered) < maxAhead && len(g.stack) > 0 {
		if err := g.request(ctx); err != nil {
			return err
		}
	}
	if len(g.asked) == 0 {
		return ctx.Err()
	}
	return g.ask.receive(func(r reply) error {
		l := g.asked[0]
		g.asked = g.asked[1:]
		if err := g.store(l.hash, r); err != nil || len(r.data) == 0 {
			return err
		}
		return g.expand(ctx, l, r.data)
	})
}

// request pops references to objects off the stack. If an object is already in the spool of received objects,
// request follows the references in it. It sends one request for all the other objects.
func (g *gatherer) request(ctx context.Context) error {
	// If the stack holds few objects to fetch, split them among several requests. A single request for all of
	// them would leave nothing to ask for while its answer is under way.
	limit := min(g.requestSize(), max(64, len(g.stack)/4))
	hashes := make([]object.Hash, 0, limit)
	from := len(g.asked)
	for len(g.stack) > 0 && len(hashes) < limit {
		l := g.stack[len(g.stack)-1]
		g.stack = g.stack[:len(g.stack)-1]
		if l.role == roleLeaf && g.spool.has(l.hash) {
			continue
		}
		if data, ok := g.readSpooled(ctx, l.hash); ok {
			if err := g.expand(ctx, l, data); err != nil {
				return err
			}
			continue
		}
		hashes = append(hashes, l.hash)
		g.asked = append(g.asked, l)
	}
	if len(hashes) == 0 {
		return nil
	}
	if err := g.ask.want(hashes); err != nil {
		g.stack = append(g.stack, g.asked[from:]...)
		g.asked = g.asked[:from]
		return err
	}
	return nil
}

// requestSize returns the maximum number of objects per request.
func (g *gatherer) requestSize() int { return max(1, maxWant>>(2*g.shrink)) }

// readSpooled returns an object from the temporary store of received objects ([spool]), and false if it is
// absent or does not match its hash.
func (g *gatherer) readSpooled(ctx context.Context, h object.Hash) ([]byte, bool) {
	if !g.spool.has(h) {
		return nil, false
	}
	data, _, err := g.spool.get(ctx, h)
	return data, err == nil && object.Sum(data) == h
}

// store verifies a received object and adds it to the spool, the temporary store of fetched objects. It skips
// an object that the peer lacks. The repository requests such an object again when the object is needed, and
// can then report why it was needed.
func (g *gatherer) store(h object.Hash, r reply) error {
	if len(r.data) == 0 {
		return nil
	}
	if err := checkReply(h, r); err != nil {
		return err
	}
	g.progressed = true
	g.onReceived(len(r.data))
	return g.spool.put(h, r)
}

// push adds objects to the stack of objects to fetch. It adds only the hashes that are missing from the
// repository and have not been seen before. The last hash is fetched first.
func (g *gatherer) push(ctx context.Context, as role, hashes ...object.Hash) error {
	for _, h := range hashes {
		if g.walk.InPlaceOf != nil {
			h = g.walk.InPlaceOf(h)
		}
		fresh, err := g.isNewlyMissing(ctx, h)
		if err != nil {
			return err
		}
		if fresh {
			g.stack = append(g.stack, link{h, as})
		}
	}
	return nil
}

// isNewlyMissing reports whether an object is missing. It returns true at most once per object.
func (g *gatherer) isNewlyMissing(ctx context.Context, h object.Hash) (bool, error) {
	if _, seen := g.seen[prefix(h)]; seen || h.IsZero() {
		return false, nil
	}
	g.seen[prefix(h)] = struct{}{}
	known, err := g.walk.Known(ctx, h)
	return err == nil && !known, err
}

// expand pushes an object's links on the stack. An object that cannot be decoded has no links; the repository
// reports the error later.
func (g *gatherer) expand(ctx context.Context, l link, data []byte) error {
	if l.role == roleLeaf {
		return nil
	}
	kind, err := object.KindOf(data)
	if err != nil {
		return nil //nolint:nilerr // see above
	}
	switch kind {
	case object.KindHeader:
		return g.expandHeader(ctx, data)
	case object.KindBody:
		return g.expandBody(ctx, l, data)
	case object.KindOrder:
		return g.expandOrder(ctx, data)
	case object.KindBatch:
		return g.expandBatch(ctx, l, data)
	case object.KindStateNode:
		return g.expandNode(ctx, l, data)
	case object.KindBlob:
		pieces, err := object.BlobChildren(data)
		if err != nil {
			return nil //nolint:nilerr // see above
		}
		if l.role == roleBody {
			g.bodies = append(g.bodies, l.hash)
		}
		return g.pushBlobs(ctx, pieces)
	case object.KindPrivate:
		pieces, err := object.FileParts(data)
		if err != nil {
			return nil //nolint:nilerr // see above
		}
		return g.pushBlobs(ctx, pieces)
	case object.KindChunk:
		values, err := object.NamedValues(data)
		if err != nil {
			return nil //nolint:nilerr // see above
		}
		return g.pushBlobs(ctx, values)
	}
	return nil
}

// pushBlobs adds the objects that refs refer to, which are pieces of large records and long values, to the
// objects that g has yet to request.
func (g *gatherer) pushBlobs(ctx context.Context, refs []object.BlobRef) error {
	for _, ref := range refs {
		var err error
		if ref.Level > 0 {
			err = g.push(ctx, roleAny, ref.Hash)
		} else {
			err = g.pushBulk(ctx, roleLeaf, ref.Hash, ref.SizeBytes)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *gatherer) expandNode(ctx context.Context, l link, data []byte) error {
	all := g.walk.Rows
	if l.role != roleState || all == nil {
		all = []state.Span{{}}
	}
	level, children, err := state.ChildrenWithin(data, all)
	if err != nil {
		return nil //nolint:nilerr // see expand
	}
	as := l.role
	if level == 1 {
		as = roleLeaf
	}
	return g.push(ctx, as, children...)
}

func (g *gatherer) expandHeader(ctx context.Context, data []byte) error {
	b, err := object.DecodeHeader(data)
	if err != nil {
		return nil //nolint:nilerr // see expand
	}
	links := blockLinks(b)
	if err := g.push(ctx, roleAny, links[:]...); err != nil {
		return err
	}
	rows, body := roleState, roleBody
	switch isDirectory := b.Branch.IsZero(); { // every clone has all of the Directory
	case g.walk.Headers && !isDirectory:
		return nil
	case g.walk.Rows != nil && isDirectory:
		rows, body = roleAny, roleUnfiltered
	}
	if g.walk.Rows == nil || rows == roleAny {
		if err := g.push(ctx, roleAny, b.Records()...); err != nil {
			return err
		}
	}
	if !g.walk.Rebuilt || b.Branch.IsZero() {
		if err := g.push(ctx, roleAny, b.Account); err != nil {
			return err
		}
		if err := g.push(ctx, rows, b.State); err != nil {
			return err
		}
	}
	return g.push(ctx, body, b.Entries)
}

func (g *gatherer) expandBody(ctx context.Context, l link, data []byte) error {
	body, err := object.DecodeBody(data)
	if err != nil {
		return nil //nolint:nilerr // see expand
	}
	as := roleAny
	if l.role == roleUnfiltered {
		as = roleUnfiltered
	}
	for i := range body.Entries {
		e := &body.Entries[i]
		if err := g.push(ctx, as, e.Batch); err != nil {
			return err
		}
		for j := range e.Excluded {
			if err := g.push(ctx, roleAny, e.Excluded[j].Block); err != nil {
				return err
			}
		}
	}
	return g.push(ctx, roleAny, body.Orders...)
}

func (g *gatherer) expandOrder(ctx context.Context, data []byte) error {
	o, err := object.DecodeOrder(data)
	if err != nil {
		return nil //nolint:nilerr // see expand
	}
	for _, item := range o.Items {
		if err := g.push(ctx, roleAny, item.Batch); err != nil {
			return err
		}
	}
	return g.push(ctx, roleAny, o.Mark.Block, o.Source)
}

func (g *gatherer) expandBatch(ctx context.Context, l link, data []byte) error {
	b, err := object.DecodeBatch(data)
	if err != nil {
		return nil //nolint:nilerr // see expand
	}
	as := roleLeaf
	if b.NamesValues() {
		as = roleAny
	}
	for _, chunk := range b.Chunks {
		if g.walk.Rows != nil && l.role != roleUnfiltered {
			break
		}
		if err := g.pushBulk(ctx, as, chunk.Hash, chunk.Count*transactionBytes); err != nil {
			return err
		}
	}
	return g.push(ctx, roleAny, b.Mark.Block)
}

// expandBodies reassembles the block bodies that were split into pieces, once all their pieces have arrived.
// It pushes the objects that these bodies refer to on the stack of objects to fetch.
func (g *gatherer) expandBodies(ctx context.Context) error {
	bodies := g.bodies
	g.bodies = nil
	for _, h := range bodies {
		data, err := object.Join(ctx, spoolGetter{g.spool}, h, g.ask.w.limits.bodyBytes)
		if err != nil {
			continue // a piece is missing or already stored; the repository fetches the rest
		}
		if err := g.expand(ctx, link{h, roleAny}, data); err != nil {
			return err
		}
	}
	return nil
}

// spoolGetter adapts a [spool], the temporary storage of received objects, to object.Getter, and verifies
// hashes.
type spoolGetter struct{ spool *spool }

// Get implements object.Getter.
func (s spoolGetter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, _, err := s.spool.get(ctx, h)
	if err == nil {
		err = checkReply(h, reply{data: data})
	}
	return data, err
}
