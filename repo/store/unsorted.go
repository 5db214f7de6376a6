package store

import (
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// smallCommitBytes is the average size of commits up to which their pack is worth sorting.
const smallCommitBytes = 256 << 10

// unsortedBytes returns the plain size of a pack that has small commits in the order of their writing, and 0
// for any other pack. The pack's whole index must be loaded.
//
// A pack that was copied has only one commit record. Its commits still show as frames with both a header and
// a node, which arrange never makes.
func (p *pack) unsortedBytes() (plain int64) {
	kinds := map[int]uint{}
	for _, e := range p.each {
		kinds[int(e.Frame)] |= 1 << e.Kind
		plain += int64(e.Size)
	}

	const both = 1<<object.KindHeader | 1<<object.KindStateNode
	mixedFrames, recordBytes := int64(0), p.end-packfile.PackHeaderBytes
	for i := range p.slots.len() {
		if s := p.slots.at(i); s != nil {
			recordBytes -= int64(s.bytes)
		}
		if kinds[i]&both == both {
			mixedFrames++
		}
	}
	if max(mixedFrames, recordBytes/packfile.CommitBytes) < max(2, p.size/smallCommitBytes) {
		return 0
	}
	return plain
}
