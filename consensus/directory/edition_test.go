package directory

import (
	"math"
	"slices"
	"testing"
)

// The edition of a network is the lowest one that a candidate knows. Candidates that have published
// none know the one of aergo 0.1.
func TestEditionOfANetwork(t *testing.T) {
	says := func(d *Directory, who, what string) {
		d.names = append(d.names, Name{Identity: who, Name: editionName, Addresses: []string{what}})
		slices.SortFunc(d.names, compareNames)
	}
	for _, test := range []struct {
		name   string
		change func(d *Directory)
		want   uint64
	}{
		{"nobody has said anything", func(*Directory) {}, 0},
		{"hal has resigned", func(d *Directory) { says(d, "ada", "edition 3") }, 3},
		{"hal can be elected", func(d *Directory) { d.candidates["hal"].Resigned = false; says(d, "ada", "edition 3") }, 0},
		{"both know some", func(d *Directory) {
			d.candidates["hal"].Resigned = false
			says(d, "ada", "edition 3")
			says(d, "hal", "edition 2")
		}, 2},
		{"nobody stakes for hal", func(d *Directory) {
			d.candidates["hal"].Resigned, d.votes["ben"].Stake = false, 0
			says(d, "ada", "edition 3")
		}, 3},
		{"what is no edition", func(d *Directory) { says(d, "ada", "edition 03") }, 0},
		{"an address", func(d *Directory) { says(d, "ada", "host:1") }, 0},
		{"nobody can be elected", func(d *Directory) { d.candidates["ada"].Resigned = true; says(d, "ada", "edition 3") }, 0},
		{"no network", alone, math.MaxUint64},
	} {
		d := networked()
		test.change(d)
		if err := d.check(); err != nil {
			t.Fatal(test.name, err)
		}
		if got := d.Edition(); got != test.want {
			t.Errorf("%s: edition %d, want %d", test.name, got, test.want)
		}
		for _, n := range d.Names() {
			if n.Name == editionName {
				t.Errorf("%s: it is shown as a repository", test.name)
			}
		}
	}
}
