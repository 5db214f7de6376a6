package directory

import (
	"math"
	"slices"
	"testing"
)

// The edition of a network is the lowest edition that any of its candidates supports. A candidate that has
// published no edition counts as supporting that of aergo 0.1.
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
		{"no candidate could be elected", func(d *Directory) { d.candidates["ada"].Resigned = true; says(d, "ada", "edition 3") }, 0},
		{"it has gone over, and hal comes", func(d *Directory) {
			d.MadeBy, d.candidates["hal"].Resigned = 2, false
			says(d, "ada", "edition 2")
		}, 2},
		{"founded on edition 2", func(d *Directory) { d.MadeBy = 2 }, 2},
		{"founded on edition 1", func(d *Directory) { d.MadeBy = 1 }, 0},
		{"no network", removeNetwork, math.MaxUint64},
	} {
		d := networkDirectory()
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

func TestVotesForAnEdition(t *testing.T) {
	d := networkDirectory()
	d.candidates["hal"].Resigned = false
	d.names = append(d.names, *KnownEdition("ada", 2).Name, *KnownEdition("hal", 1).Name)
	slices.SortFunc(d.names, compareNames)
	if got := d.NotReadyFor(2); !slices.Equal(got, []string{"hal"}) {
		t.Errorf("votes are missing of %q", got)
	}
	if !d.LowersEdition(KnownEdition("ada", 1)) || d.LowersEdition(KnownEdition("hal", 2)) || d.LowersEdition(Change{}) {
		t.Error("only ada's edition 1 takes a vote back")
	}
}
