package workbook

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
)

// factSet is a set of hashes, each of which stands for a part of a workbook (see [Digester]). The set's
// digest does not depend on the order in which the hashes were added, or on repetitions.
type factSet map[[sha256.Size]byte]bool

func (f factSet) add(parts ...any) { f[sha256.Sum256(fmt.Appendln(nil, parts...))] = true }

func (f factSet) digest() string {
	sum := sha256.New()
	for _, fact := range slices.SortedFunc(maps.Keys(f), func(a, b [sha256.Size]byte) int { return slices.Compare(a[:], b[:]) }) {
		sum.Write(fact[:])
	}
	return hex.EncodeToString(sum.Sum(nil))
}
