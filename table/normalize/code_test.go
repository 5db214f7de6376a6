package normalize

import (
	"slices"
	"testing"

	"aergo/repo/state/key"
)

func TestFindLostZeros(t *testing.T) {
	keys := func(texts ...string) (all [][]byte) {
		for _, text := range texts {
			all = append(all, key.Append(nil, key.Text(text)))
		}
		return all
	}
	in := func(all [][]byte) func([]byte) bool {
		return func(tuple []byte) bool {
			return slices.ContainsFunc(all, func(k []byte) bool { return string(k) == string(tuple) })
		}
	}
	for _, c := range []struct {
		what     string
		had, has [][]byte
		want     bool
	}{
		{"all have lost them", keys("007", "010", "200"), keys("7", "10", "200"), true},
		{"one is a new name", keys("007", "100", "200"), keys("7", "100", "200"), false},
		{"they are there", keys("007", "010"), keys("007", "010", "7", "10"), false},
		{"some are there", keys("007", "008", "010"), keys("7", "8", "010"), false},
		{"both are keys", keys("007", "010", "10", "7"), keys("7", "10"), false},
		{"none has any", keys("7", "10"), keys("7", "10"), false},
		{"nothing but zeros", keys("000", "001"), keys("0", "1"), true},
	} {
		if got := FindLostZeros(2, slices.Values(c.had), in(c.had), in(c.has)); (got != nil) != c.want {
			t.Errorf("%s: %+v", c.what, got)
		}
	}
}
