package store

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// A commit stores each changed node whole, next to its own header. A compaction puts the versions of a node
// into one frame instead, where compression leaves little more than their differences:
//
//	written:    [a1 b1 header1] [a2 header2] [a3 b2 header3]
//	compacted:  [header1 header2 header3] [a1 a2 b1] [a3 b2]
//
// The newest versions get frames of their own, so that reading the present decompresses no history. They come
// last, so the next compaction finds the versions in the order of their age again. No frame depends on
// another, and a wrong guess costs only space.

// section is a part of a compaction's output. No frame has objects of two sections.
type section uint8

const (
	records      section = iota // headers, transactions and the like, in their stored order
	largeRecords                // the same, if each fills a frame
	singlePieces                // pieces of values and files that resemble no other, in their stored order
	similarPieces
	oldNodes
	newestNodes
)

func (s section) hasVersions() bool { return s == similarPieces || s == oldNodes }

// item is an object that is to be copied. It has no contents, so that all items fit into memory.
type item struct {
	packfile.DirEntry
	family  string // equal for objects that are probably versions of each other; empty for a record
	from    *pack
	frame   uint32
	pos     uint16
	section section
}

func (it *item) plainBytes() int { return int(it.Size) + int(it.SealBytes) }

func compareAge(a, b *item) int {
	return cmp.Or(cmp.Compare(a.from.number, b.from.number), cmp.Compare(a.frame, b.frame), cmp.Compare(a.pos, b.pos))
}

func compareItems(a, b *item) int {
	if c := cmp.Or(cmp.Compare(a.section, b.section), strings.Compare(a.family, b.family)); c != 0 {
		return c
	}
	return compareAge(a, b)
}

func (it *item) hasFamily() bool {
	return it.Kind == object.KindStateNode || it.Kind == object.KindBlob
}

// classify sets the family of a node or a piece.
func (it *item) classify(data []byte) {
	if it.Kind == object.KindStateNode {
		it.section, it.family = newestNodes, nodeFamily(data)
	} else {
		it.section, it.family = singlePieces, pieceFamily(data)
	}
}

// nodeFamily returns the level and the start of the first key of a node; see repo/state/FORMAT.md. It accepts
// any bytes.
func nodeFamily(data []byte) string {
	const maxBytes = 256
	r := object.ReaderOf(data)
	r.Array(len(data))
	r.Uint() // the version
	r.Uint() // the kind
	level, prefix, rest := byte(r.Uint()), r.Bytes(len(data)), r.Bytes(len(data))

	family := slices.Concat([]byte{level}, prefix, rest)
	return string(family[:min(len(family), maxBytes)])
}

// pieceFamily returns the least hash of any 32 consecutive bytes near the start of a piece. The more text two
// pieces share, the likelier they have the same one, even if their first lines differ.
func pieceFamily(data []byte) string {
	const windowBytes, sampleBytes, multiplier = 32, 32 << 10, 0x9e3779b97f4a7c15
	rolling, least := uint64(0), uint64(math.MaxUint64)
	for i, b := range data[:min(len(data), sampleBytes)] {
		mixed := (uint64(b) + 1) * multiplier
		rolling = rolling<<(64/windowBytes) + (mixed ^ mixed>>32)
		if i >= windowBytes {
			least = min(least, rolling*multiplier)
		}
	}
	return string(binary.BigEndian.AppendUint64(nil, least))
}

// arrange sorts items, and divides them into frames. frameBytes is the size of an ordinary frame.
func arrange(items []*item, frameBytes int) (frames [][]*item) {
	slices.SortFunc(items, compareItems)
	for i, it := range items {
		hasNewer := i+1 < len(items) && items[i+1].Kind == it.Kind && items[i+1].family == it.family
		switch {
		case it.section == records && it.plainBytes() >= frameBytes:
			it.section = largeRecords
		case it.Kind == object.KindStateNode && hasNewer:
			it.section = oldNodes
		case it.Kind == object.KindBlob && hasNewer:
			it.section, items[i+1].section = similarPieces, similarPieces
		case it.section == singlePieces:
			it.family = ""
		}
	}
	slices.SortFunc(items, compareItems)

	for len(items) > 0 {
		n := countFitting(items, frameBytes)
		frames, items = append(frames, items[:n]), items[n:]
	}
	return frames
}

// A frame pays in full for the first version that it has. So frames of versions are larger by versionsFactor,
// and larger still if they would have fewer than minVersions of a family.
const versionsFactor, minVersions = 4, 16

// countFitting returns how many of the sorted items go into the next frame.
func countFitting(items []*item, frameBytes int) int {
	first := items[0]
	if first.section.hasVersions() {
		frameBytes *= versionsFactor
	}
	sum := 0
	for n, it := range items {
		sum += it.plainBytes()
		isFull := sum > frameBytes && (!first.section.hasVersions() || n >= minVersions || n > 0 && it.family != items[n-1].family)
		if n > 0 && (isFull || it.section != first.section || sum > packfile.MaxFramePlainBytes || n == packfile.MaxFrameObjects) {
			return n
		}
	}
	return len(items)
}
