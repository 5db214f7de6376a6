package sheet

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"

	"aergo/internal/parallel"
	"aergo/ops/columnar"
	"aergo/repo/object"
	"aergo/repo/state"
)

// segment holds, column by column, the rows of one subtree of a table ([state.Part]), which has a few hundred
// rows. It never changes.
//
// Reading and decoding the rows is most of the cost of a sort or a search, so segments are cached by the hash
// of their subtree. A commit changes few subtrees, and all other segments stay valid.
type segment struct {
	keys   columnar.Vector
	values []columnar.Vector // by column; empty if the column was not read
	texts  [][]byte          // by column: the search text of each cell, followed by cellEnd
}

func newSegment(columns int) *segment {
	return &segment{values: make([]columnar.Vector, columns), texts: make([][]byte, columns)}
}

func (s *segment) sizeBytes() int {
	const overhead = 80 // bytes per column
	size := s.keys.SizeBytes() + overhead
	for i := range s.values {
		size += s.values[i].SizeBytes() + len(s.texts[i]) + overhead
	}
	return size
}

// find sets found[i] for each row i whose searchable text in column contains word. word must be in lower case
// and without accents.
func (s *segment) find(found []bool, column int, word []byte) {
	rest := s.texts[column]
	for row := 0; len(rest) > 0; row++ {
		at := bytes.Index(rest, word)
		if at < 0 {
			return
		}
		row += bytes.Count(rest[:at], []byte{cellEnd})
		found[row] = true
		rest = rest[at+bytes.IndexByte(rest[at:], cellEnd)+1:]
	}
}

// appendTexts appends the search text of each cell of a column.
func (s *segment) appendTexts(dst [][]byte, column int) [][]byte {
	for rest := s.texts[column]; len(rest) > 0; {
		end := bytes.IndexByte(rest, cellEnd)
		dst, rest = append(dst, rest[:end]), rest[end+1:]
	}
	return dst
}

// segmentSet caches the decoded rows of a table, as one [segment] for each range of rows. Cache.lockScans
// guards it.
type segmentSet struct {
	version   object.Hash // the ContentVersion in which the rows were read
	byPart    map[object.Hash]*segment
	sizeBytes int
}

const (
	// partsPerTask is the number of a table's consecutive subtrees ([state.Part]) that one goroutine reads.
	// Neighbouring subtrees are read together because they are stored in the same compressed frames of a pack
	// file.
	partsPerTask = 16
	// maxEagerColumns is the largest number of columns that a table can have for a scan to read all of them,
	// including the columns that are not needed yet.
	maxEagerColumns = 64
)

// eachSegment calls fn for each [segment] of the table, a range of rows held column by column, in key order.
// The segments have at least the wanted columns. The caller holds Cache.lockScans.
//
// If a table is larger than the cache, its first segments stay cached. Evicting the least recently used
// segments instead would drop each segment just before the next scan needs it.
func (g *grid) eachSegment(ctx context.Context, wanted []bool, fn func(*segment) error) error {
	parts, err := g.listParts(ctx)
	if err != nil || len(parts) == 0 {
		return err
	}
	cache := g.session.cache
	maxBytes := cmp.Or(cache.maxSegmentBytes, segmentBytes)
	if wanted, err = g.widenColumns(ctx, parts, wanted, maxBytes); err != nil {
		return err
	}

	name := fmt.Sprint(g.cacheName(), wanted)
	set := g.cachedSegments(name, parts)
	// Cache the decoded rows (each a [segment]) even if the scan is cancelled, since each keystroke cancels
	// the previous search.
	defer func() { cache.segments.put(cacheEntry{name, set, set.sizeBytes}, maxBytes-set.sizeBytes) }()

	for wave := range slices.Chunk(parts, 2*partsPerTask*runtime.GOMAXPROCS(0)) {
		segments, err := g.loadSegments(ctx, set, wave, wanted)
		if err != nil {
			return err
		}
		for i, s := range segments {
			if set.byPart[wave[i].Hash] == nil && set.sizeBytes+s.sizeBytes() <= maxBytes {
				set.byPart[wave[i].Hash] = s
				set.sizeBytes += s.sizeBytes()
			}
			if err := fn(s); err != nil {
				return err
			}
		}
	}
	return nil
}

func (g *grid) listParts(ctx context.Context) (parts []state.Part, err error) {
	tree, rows := g.State()
	for from := rows.From; bytes.Compare(from, rows.To) < 0; {
		part, ok, err := tree.PartAt(ctx, from)
		if err != nil || !ok {
			return parts, err
		}
		parts, from = append(parts, part), append(slices.Clone(part.Last), 0)
	}
	return parts, nil
}

// widenColumns chooses the columns to read. It returns all columns if they are likely to fit into the cache,
// so that the next view is fast whichever columns it needs. Otherwise it returns the argument wanted.
func (g *grid) widenColumns(ctx context.Context, parts []state.Part, wanted []bool, maxBytes int) ([]bool, error) {
	if len(g.columns) > maxEagerColumns {
		return wanted, nil
	}
	all := slices.Repeat([]bool{true}, len(g.columns))
	sample, err := g.readSegment(ctx, parts[len(parts)/2], all, newSegment(len(all)))
	if err != nil {
		return nil, err
	}
	rows, err := g.Count(ctx, nil, nil)
	if uint64(sample.sizeBytes())*rows > uint64(maxBytes)*uint64(sample.keys.Len()) {
		return wanted, err
	}
	return all, err
}

// cachedSegments returns a set with the decoded rows ([segment]) that are cached for the given parts of the
// state. The set omits the cached rows of all other parts.
func (g *grid) cachedSegments(name string, parts []state.Part) *segmentSet {
	set := &segmentSet{version: g.Version, byPart: make(map[object.Hash]*segment, len(parts))}
	old, ok := g.session.cache.segments.get(name).(*segmentSet)
	if !ok || old.version != set.version {
		return set
	}
	for _, part := range parts {
		if s, ok := old.byPart[part.Hash]; ok {
			set.byPart[part.Hash] = s
			set.sizeBytes += s.sizeBytes()
		}
	}
	return set
}

// loadSegments returns, for each of the given parts of the state, the [segment] that holds its decoded rows.
// It reads in parallel the segments that are not cached in set.
func (g *grid) loadSegments(ctx context.Context, set *segmentSet, parts []state.Part, wanted []bool) ([]*segment, error) {
	segments := make([]*segment, len(parts))
	var missing []int
	for i, part := range parts {
		segments[i] = set.byPart[part.Hash]
		if segments[i] == nil {
			missing = append(missing, i)
		}
	}

	tasks := slices.Collect(slices.Chunk(missing, partsPerTask))
	err := parallel.Each(ctx, runtime.GOMAXPROCS(0), len(tasks), func(task int) (err error) {
		scratch := newSegment(len(wanted))
		for _, i := range tasks[task] {
			if segments[i], err = g.readSegment(ctx, parts[i], wanted, scratch); err != nil {
				return err
			}
		}
		return nil
	})
	return segments, cmp.Or(err, ctx.Err())
}

// readSegment decodes the wanted columns of the rows in a part of the state. The scratch segment grows
// once, so that each segment is allocated at its final size.
func (g *grid) readSegment(ctx context.Context, part state.Part, wanted []bool, scratch *segment) (*segment, error) {
	_, rows := g.State()
	decoder, filter := g.newRowDecoder(wanted), rowFilter{columns: g.columns, reads: wanted}
	var rowErr error
	err := part.Range(ctx, rows, func(key, row []byte) {
		values, err := decoder.decode(key[len(rows.From):], row)
		filter.appendRow(scratch, key[len(rows.From):], values)
		rowErr = cmp.Or(rowErr, err)
	})

	s := newSegment(len(wanted))
	s.keys = scratch.keys.Clone()
	scratch.keys.Reset()
	for i := range s.values {
		s.values[i] = scratch.values[i].Clone()
		scratch.values[i].Reset()
		s.texts[i] = slices.Clone(scratch.texts[i])
		scratch.texts[i] = scratch.texts[i][:0]
	}
	return s, cmp.Or(err, rowErr)
}
