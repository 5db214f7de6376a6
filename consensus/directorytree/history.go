package directorytree

import (
	"crypto/sha256"
	"math/bits"

	"aergo/repo/object"
)

// History is the Merkle tree over the ids of all blocks of a chain, lowest first, as in a transparency log
// (RFC 6962, section 2.1). It holds only the roots of complete subtrees, so it is cheap to keep a History for
// each block of a fork. The zero History is empty. It is immutable.
type History struct {
	size  uint64
	peaks []object.Hash // roots of complete subtrees, largest first
}

// Size returns the number of blocks.
func (h History) Size() uint64 { return h.size }

// Append returns the history with one more block.
func (h History) Append(block object.Hash) History {
	node := leafHash(block[:])
	kept := len(h.peaks)
	for n := h.size; n&1 == 1; n >>= 1 {
		kept--
		node = nodeHash(h.peaks[kept], node)
	}
	return History{size: h.size + 1, peaks: append(h.peaks[:kept:kept], node)}
}

// Root returns the root hash of the Merkle tree over the history's blocks. If there are no blocks, it is the
// SHA-256 of the empty string.
func (h History) Root() object.Hash {
	if len(h.peaks) == 0 {
		return sha256.Sum256(nil)
	}
	root := h.peaks[len(h.peaks)-1]
	for i := len(h.peaks) - 2; i >= 0; i-- {
		root = nodeHash(h.peaks[i], root)
	}
	return root
}

// Encode returns the canonical encoding of h.
func (h History) Encode() []byte {
	b := object.AppendArray(nil, 3)
	b = object.AppendUint(b, version)
	b = object.AppendUint(b, h.size)
	return object.AppendList(b, h.peaks, object.AppendHash)
}

// DecodeHistory decodes a history. The error wraps object.ErrMalformed.
func DecodeHistory(data []byte) (History, error) {
	r := object.NewReader(data)
	r.ArrayOf(3)
	r.Version(version)
	h := History{size: r.Uint()}
	if n := r.Array(64); r.Err() == nil && n != bits.OnesCount64(h.size) {
		r.Fail("%d subtrees for %d blocks", n, h.size)
	}
	for range bits.OnesCount64(h.size) {
		h.peaks = append(h.peaks, r.Hash())
	}
	return h, r.End()
}

func leafHash(data []byte) object.Hash {
	return sha256.Sum256(append(make([]byte, 1, 256), data...))
}

func nodeHash(left, right object.Hash) object.Hash {
	var data [1 + 2*object.HashSize]byte
	data[0] = 1
	copy(data[1:], left[:])
	copy(data[1+object.HashSize:], right[:])
	return sha256.Sum256(data[:])
}
