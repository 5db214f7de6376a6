package epoch

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// foundedDirectory returns a Directory whose block 1 has founded a network.
func foundedDirectory(t *testing.T) *directory.Directory {
	t.Helper()
	owner := object.Identity{Key: key.Public{1}, Name: "ada"}
	d := &directory.Directory{ID: object.Hash{1}, Founder: owner, Owner: owner}
	n := directory.Network{Engine: directory.Solo, SlotMillis: 1000, Seats: 1, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}
	specs, err := d.Specs(directory.Change{Found: &directory.NetworkSpec{Network: n, Anchor: object.Hash{2}, Tokens: 1}})
	must.Do(t, err)

	var edits []state.Edit
	for _, s := range specs[0] {
		tuple, err := rowkey.Encode(s.Key...)
		must.Do(t, err)
		slices.SortFunc(s.Fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
		row, err := table.AppendRow(nil, s.Fields)
		must.Do(t, err)
		edits = append(edits, state.Edit{Key: rowkey.RowFromEncoded(s.Table, tuple), Value: row})
	}
	slices.SortFunc(edits, func(a, b state.Edit) int { return slices.Compare(a.Key, b.Key) })

	nodes := state.NewOverlay(nil)
	empty, err := state.WriteEmpty(nodes)
	must.Do(t, err)
	rows, err := state.New(nodes, empty).Update(t.Context(), nodes, edits, 1)
	must.Do(t, err)
	d.View, err = directory.ReadView(t.Context(), rows)
	must.Do(t, err)
	d.Height = 1
	return d
}

func TestTheFirstProtocolNeedsTheFoundingBlock(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*directory.Directory)
		want   error
	}{
		"valid":          {func(*directory.Directory) {}, nil},
		"no network":     {func(d *directory.Directory) { d.View = directory.View{} }, directory.ErrNoNetwork},
		"a later block":  {func(d *directory.Directory) { d.Height++ }, directory.ErrNoNetwork},
		"unknown engine": {func(d *directory.Directory) { d.Network().Engine = "paxos" }, directory.ErrUnknownSetting},
	} {
		d := foundedDirectory(t)
		c.change(d)
		if _, err := FoundingProtocol(d, 1000); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestAnOpeningNeedsItsDirectory(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*directory.Directory)
		want   error
	}{
		"valid":         {func(*directory.Directory) {}, nil},
		"no network":    {func(d *directory.Directory) { d.View = directory.View{} }, consensus.ErrInvalid},
		"another block": {func(d *directory.Directory) { d.ID[0]++ }, consensus.ErrInvalid},
		"a later block": {func(d *directory.Directory) { d.Height++ }, nil}, // as after a disaster
	} {
		d := foundedDirectory(t)
		d.Height, d.Network().Amended = 2, 2
		terms := Terms{Directory: d.ID}
		c.change(d)
		if _, err := NewOpening(&consensus.Header{Height: 1}, object.Hash{3}, object.Hash{4}, d, terms); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestOnlyAnOpeningDecodes(t *testing.T) {
	body := (&Terms{}).encode()
	for name, c := range map[string]struct {
		header consensus.Header
		want   error
	}{
		"valid":           {consensus.Header{Height: 2}, nil},
		"the genesis":     {consensus.Header{}, object.ErrMalformed},
		"with a producer": {consensus.Header{Height: 2, Producer: key.Public{1}}, object.ErrMalformed},
	} {
		c.header.Operations = consensus.HashBody(body)
		if _, err := DecodeOpening((&consensus.Block{Raw: c.header.Encode(), Body: body}).Encode()); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
