//go:build long

package accesslist

import (
	"fmt"
	"strings"
	"testing"

	"aergo/repo/object"
)

// A full record accepts no more lists, even after ListsOf has loaded it again.
func TestLongFullRecordRefusesLists(t *testing.T) {
	var lists Lists
	place, long := 0, strings.Repeat("k", object.MaxAccessKeyBytes-8)
	add := func(to *Lists) bool {
		place++
		return to.Add(place, &Accesses{Written: []string{long + fmt.Sprintf("%08d", place)}}) != nil
	}
	for add(&lists) {
	}
	if size := len(lists.Record().Encode()); size > object.MaxAccessBytes || size < object.MaxAccessBytes*9/10 {
		t.Errorf("a full record has %d bytes", size)
	}
	if again := ListsOf(lists.Record()); add(&again) {
		t.Error("it takes more")
	}
}
