package state

import (
	"bytes"
	"context"
	"slices"

	"aergo/internal/parallel"
	"aergo/repo/object"
)

// largeRegion is the number of edits from which a single [region] of the tree is written by all goroutines
// together.
const largeRegion = 2048

// uncachedRegion is the minimum number of edits in a [region] for its new nodes to bypass the cache. That
// many edits usually come from an import, and later updates read few of these nodes.
const uncachedRegion = 1 << 15

// writeRegions writes the new tree nodes for each [region], a run of adjacent nodes with edits. It appends
// one [outcome] per region to outcomes.
func (u *updater) writeRegions(ctx context.Context, p *planner, outcomes []outcome, regions []*region) ([]outcome, error) {
	base := len(outcomes)
	buffers := make([][]byte, u.workers)
	const perTask = 32
	// Most regions are a single node in which only values have changed, and so need one edit in the parent
	// level. Allocate these edits in bulk.
	outcomes = slices.Grow(outcomes, len(regions))
	puts, hashes := make([]Edit, len(regions)), make([]object.Hash, len(regions))
	var keys []byte
	for _, r := range regions {
		from := len(keys)
		keys = r.last().appendEnd(keys)
		outcomes = append(outcomes, outcome{lo: r.lo, hi: r.hi, lastKey: keys[from:len(keys):len(keys)]})
	}
	tasks := (len(regions) + perTask - 1) / perTask
	err := parallel.For(ctx, u.workers, tasks, func(worker, task int) error {
		for i := task * perTask; i < min(len(regions), (task+1)*perTask); i++ {
			r, o := regions[i], &outcomes[base+i]
			var err error
			switch {
			case !r.reshaped:
				hashes[i], puts[i].rows, err = u.patch(p, r, &buffers[worker])
				puts[i].Key, puts[i].Value = o.lastKey, hashes[i][:]
				o.above = puts[i : i+1 : i+1]
			case !r.isLarge():
				o.above, err = u.writeRegion(ctx, p, r, buffers[worker:worker+1])
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	for i, r := range regions {
		if err == nil && r.reshaped && r.isLarge() {
			writer := *u
			if r.hi-r.lo >= uncachedRegion {
				writer.cache = nil
			}
			outcomes[base+i].above, err = writer.writeRegion(ctx, p, r, buffers)
		}
	}
	return outcomes, err
}

func (r *region) isLarge() bool { return r.hi-r.lo >= largeRegion }

// put stores a node and returns its hash.
func (u *updater) put(data []byte) (object.Hash, error) {
	h := object.Sum(data)
	if err := u.w.Put(object.KindStateNode, h, data); err != nil {
		return h, err
	}
	if u.cache != nil {
		u.cache.shard(h).put(h, &cacheEntry{data: bytes.Clone(data)})
	}
	return h, nil
}

// writeRegion writes the new tree nodes that replace the nodes of the [region] r, with one worker per buffer.
// It returns the resulting edits for the tree level above.
func (u *updater) writeRegion(ctx context.Context, p *planner, r *region, buffers [][]byte) ([]Edit, error) {
	items := p.applyEdits(r)
	ends, err := p.findBoundaries(ctx, r, items, len(buffers))
	if err != nil {
		return nil, err
	}
	puts := make([]Edit, len(ends))
	const perTask = 16
	tasks := (len(ends) + perTask - 1) / perTask
	err = parallel.For(ctx, len(buffers), tasks, func(worker, task int) error {
		for j := task * perTask; j < min(len(ends), (task+1)*perTask); j++ {
			begin := 0
			if j > 0 {
				begin = ends[j-1]
			}
			if err := u.writeNode(p, r, items[begin:ends[j]], &puts[j], &buffers[worker]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return p.parentEdits(r, puts), nil
}

// writeNode writes a tree node with the given entries, unless an old node already has exactly these entries.
// It fills in *put with the edit that links the node into the level above.
func (u *updater) writeNode(p *planner, r *region, items []item, put *Edit, buffer *[]byte) error {
	put.Key = items[len(items)-1].key
	if old := findUnchanged(r, items); old != nil && old.parent != nil {
		put.Value, put.rows = old.parent.n.value(old.idx), old.n.rows
		return nil
	}
	data, rows := appendNode((*buffer)[:0], p.level, items)
	*buffer = data
	h, err := u.put(data)
	put.Value, put.rows = h[:], rows
	return err
}

// findUnchanged returns the existing tree node in r that consists of exactly the given entries, or nil if
// there is no such node.
func findUnchanged(r *region, items []item) *nodePath {
	from := items[0].from
	if from < 0 || r.parts[from].n.len() != len(items) {
		return nil
	}
	for i := range items {
		if items[i].from != from {
			return nil
		}
	}
	return r.parts[from].nodePath
}

// applyEdits returns the entries of the tree nodes in r, in key order, after applying the edits that fall
// within r. The caller owns the slice, but keys and values may point into the edits and the old nodes.
func (p *planner) applyEdits(r *region) []item {
	count, keyBytes := r.hi-r.lo, 0
	for k := range r.parts {
		s := r.parts[k].nodePath
		count += s.n.len()
		keyBytes += s.n.keyBytes()
	}
	items := make([]item, 0, count)
	keys := make([]byte, 0, keyBytes)
	edits := p.edits[r.lo:r.hi]
	for k := range r.parts {
		s := r.parts[k].nodePath
		for i := range s.n.len() {
			for len(edits) > 0 && s.n.compare(i, edits[0].Key) > 0 {
				items = p.appendEdit(items, &edits[0])
				edits = edits[1:]
			}
			if len(edits) > 0 && s.n.compare(i, edits[0].Key) == 0 {
				e := &edits[0]
				edits = edits[1:]
				if e.Delete || !p.isNoOp(s.n, i, e) {
					items = p.appendEdit(items, e)
					continue
				}
			}
			begin := len(keys)
			keys = s.n.appendKey(keys, i)
			items = append(items, item{
				key: keys[begin:len(keys):len(keys)], val: s.n.value(i), rows: s.n.count(i), from: int32(k),
			})
		}
	}
	for k := range edits {
		items = p.appendEdit(items, &edits[k])
	}
	return items
}

func (p *planner) appendEdit(items []item, e *Edit) []item {
	if e.Delete {
		return items
	}
	rows := e.rows
	if p.level == 0 {
		rows = 1
	}
	return append(items, item{key: e.Key, val: e.Value, rows: rows, from: -1})
}

// findBoundaries distributes items, the entries of the region r, over tree nodes, and returns the exclusive
// end index of each node.
func (p *planner) findBoundaries(ctx context.Context, r *region, items []item, workers int) ([]int, error) {
	inside := items
	if r.last().closed {
		inside = items[:len(items)-1]
	}
	weights := make([]int32, len(inside))
	sum := 0
	for i := range inside {
		w := weight(p.level, len(inside[i].key), len(inside[i].val))
		weights[i] = int32(w)
		sum += w
	}
	closes := make([]bool, len(inside))
	if sum > maxWeight(p.level) {
		priorities := make([]uint64, len(inside))
		const perTask = 256
		tasks := (len(inside) + perTask - 1) / perTask
		err := parallel.For(ctx, workers, tasks, func(_, task int) error {
			for i := task * perTask; i < min(len(inside), (task+1)*perTask); i++ {
				priorities[i] = priority(p.level, inside[i].key)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		markClosers(maxWeight(p.level), weights, priorities, closes)
		p.restoreFarBoundaries(r, inside, weights, closes)
	}
	var ends []int
	for i, c := range closes {
		if c {
			ends = append(ends, i+1)
		}
	}
	if n := len(items); n > 0 && (len(ends) == 0 || ends[len(ends)-1] < n) {
		ends = append(ends, n)
	}
	return ends, nil
}

// restoreFarBoundaries corrects closes, which marks the items that end a node. It does so on each side where
// the region r stopped growing because it was far from its edits (the case "Cut off" in [region]). On such a
// side markClosers could not see the items outside r. But if the items between an item and every edit weigh
// at least maxWeight, that item ends a node exactly if it did before the edits.
func (p *planner) restoreFarBoundaries(r *region, items []item, weights []int32, closes []bool) {
	limit := maxWeight(p.level)
	wasEnd := func(i int) bool {
		last := r.parts[items[i].from].n
		return last.compare(last.len()-1, items[i].key) == 0
	}
	if r.cutLeft {
		first, sum := p.edits[r.lo].Key, 0
		i := 0
		for i < len(items) && bytes.Compare(items[i].key, first) < 0 {
			i++
		}
		for i--; i >= 0; i-- {
			if sum >= limit {
				closes[i] = wasEnd(i)
			}
			sum += int(weights[i])
		}
	}
	if r.cutRight {
		last, sum := p.edits[r.hi-1].Key, 0
		i := len(items)
		for i > 0 && bytes.Compare(items[i-1].key, last) > 0 {
			i--
		}
		for ; i < len(items); i++ {
			if sum >= limit {
				closes[i] = wasEnd(i)
			}
			sum += int(weights[i])
		}
	}
}

// parentEdits returns the sorted edits for the level of the tree above the region r. They remove the entries
// for r's old nodes, and add puts, the entries for the new nodes.
func (p *planner) parentEdits(r *region, puts []Edit) []Edit {
	edits := make([]Edit, 0, len(puts)+len(r.parts))
	for k := range r.parts {
		s := r.parts[k].nodePath
		if s.isEmpty() {
			continue
		}
		last := s.lastItem()
		for len(puts) > 0 && s.n.compare(last, puts[0].Key) > 0 {
			edits = append(edits, puts[0])
			puts = puts[1:]
		}
		if len(puts) > 0 && s.n.compare(last, puts[0].Key) == 0 {
			if s.parent == nil || !bytes.Equal(puts[0].Value, s.parent.n.value(s.idx)) {
				edits = append(edits, puts[0])
			}
			puts = puts[1:]
			continue
		}
		edits = append(edits, Edit{Key: s.n.lastKey(), Delete: true})
	}
	return append(edits, puts...)
}
