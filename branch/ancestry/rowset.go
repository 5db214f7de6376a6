package ancestry

import (
	"crypto/sha256"
	"slices"
	"sort"
	"strings"
)

// RowSet holds the fingerprints of some rows, ascending and concatenated. Two rows may share a fingerprint,
// so a set can prove only that a row is not in it. It is a string so that a Block is comparable.
type RowSet string

// AnyRow stands for rows that are unknown, or too many to list.
const AnyRow RowSet = ""

const (
	fingerprintBytes = 4
	// maxShortcutRows limits the rows that a [Shortcut] lists, so that even the longest list of shortcuts
	// fits in an extension of a block's header.
	maxShortcutRows = 1024
)

// NewRowSet returns the set of the rows with the given state keys, or AnyRow if there are none.
func NewRowSet(keys ...string) RowSet {
	prints := make([]string, len(keys))
	for i, k := range keys {
		sum := sha256.Sum256([]byte(k))
		prints[i] = string(sum[:fingerprintBytes])
	}
	return joinFingerprints(prints)
}

func joinFingerprints(prints []string) RowSet {
	slices.Sort(prints)
	return RowSet(strings.Join(slices.Compact(prints), ""))
}

// Len returns the number of row fingerprints (short hashes) in s.
func (s RowSet) Len() int { return len(s) / fingerprintBytes }

func (s RowSet) at(i int) string { return string(s[i*fingerprintBytes:][:fingerprintBytes]) }

func (s RowSet) has(fingerprint string) bool {
	_, found := sort.Find(s.Len(), func(i int) int { return strings.Compare(fingerprint, s.at(i)) })
	return found
}

// mayOverlap reports whether two sets may have a row in common.
func (s RowSet) mayOverlap(other RowSet) bool {
	if len(s) > len(other) {
		s, other = other, s
	}
	for i := range s.Len() {
		if other.has(s.at(i)) {
			return true
		}
	}
	return s == AnyRow
}

// union returns the rows of both sets, or AnyRow if there are more than maxShortcutRows. The result of a
// series of unions does not depend on their order.
func (s RowSet) union(other RowSet) RowSet {
	if s == AnyRow || other == AnyRow {
		return AnyRow
	}
	prints := make([]string, 0, s.Len()+other.Len())
	for _, set := range [...]RowSet{s, other} {
		for i := range set.Len() {
			prints = append(prints, set.at(i))
		}
	}
	if all := joinFingerprints(prints); all.Len() <= maxShortcutRows {
		return all
	}
	return AnyRow
}
