package workbook

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
)

// factSet is a set of hashed facts, whose digest does not depend on their order or on repetitions.
type factSet map[[sha256.Size]byte]bool

func (f *factSet) add(parts []any) {
	if *f == nil {
		*f = factSet{}
	}
	(*f)[sha256.Sum256(fmt.Appendln(nil, parts...))] = true
}

func (f factSet) digest(before string) string {
	sum := sha256.New()
	sum.Write([]byte(before))
	for _, fact := range slices.SortedFunc(maps.Keys(f), func(a, b [sha256.Size]byte) int { return slices.Compare(a[:], b[:]) }) {
		sum.Write(fact[:])
	}
	return hex.EncodeToString(sum.Sum(nil))
}
