package dirtyrows

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"hash/maphash"
	"slices"
	"strings"

	"aergo/table/execution"
)

// A listing makes the entries of an index. An entry is a hash of a row's term, its rank in hex, a space, and
// its key. A space sorts before all digits, so the rows that pass a filter have adjacent entries.
type listing struct {
	termOf, rankOf func(k, row []byte) ([]byte, error)
	seed           maphash.Seed
}

const termBytes = 8

func listingOf(f *execution.Filter) listing { return listing{f.TermOf, f.RankOf, maphash.MakeSeed()} }

func (l listing) entryOf(k, row []byte) (string, error) {
	term, err := l.termOf(k, row)
	if err != nil {
		return "", err
	}
	var rank []byte
	if l.rankOf != nil {
		rank, err = l.rankOf(k, row)
	}
	return l.startOf(term, rank) + " " + string(k), err
}

func (l listing) startOf(term, rank []byte) string {
	return string(hex.AppendEncode(binary.BigEndian.AppendUint64(nil, maphash.Bytes(l.seed, term)), rank))
}

// boundsOf returns the range of entries, from <= entry < to, that has all rows which pass a filter.
func (l listing) boundsOf(f *execution.Filter) (from, to string) {
	return l.startOf(f.Term, f.From) + " ", l.startOf(f.Term, f.To) + "!"
}

// keysOf returns the distinct keys of some entries, in ascending order.
func keysOf(entries []string) [][]byte {
	keys := make([][]byte, len(entries))
	for i, entry := range entries {
		_, k, _ := strings.Cut(entry[termBytes:], " ")
		keys[i] = []byte(k)
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}
