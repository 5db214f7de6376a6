package branch

import (
	"errors"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store"
)

func editionExtension(data ...byte) []object.Extension {
	return []object.Extension{{ID: object.ExtensionEdition, Critical: true, Data: data}}
}

// A new block records its edition, which is never lower than that of an earlier block.
func TestBlocksSayTheirEdition(t *testing.T) {
	b := newTestLedger(t, 1)
	old := b.commit(b.root, put("a", num("n", 1)))
	b.Edition = 1
	next := b.commit(old, put("a", num("n", 2)))
	b.Edition = 0
	kept := b.commit(next, put("a", num("n", 3)))
	b.Edition = Edition
	chosen := b.commit(kept, put("a", num("n", 4)))
	for i, want := range []struct {
		Block
		edition uint64
	}{{b.root, 0}, {old, 0}, {next, 1}, {kept, 1}, {chosen, Edition}} {
		if got, err := EditionOf(want.Block); err != nil || got != want.edition {
			t.Errorf("block %d is of edition %d, %v, want %d", i, got, err, want.edition)
		}
		must.Do(t, b.Validate(t.Context(), want.Block))
	}
	b.Edition = 1
	for _, before := range [][2]*Block{{&chosen, nil}, {&kept, &chosen}} {
		if _, err := b.EditionFor(before[0], before[1]); !errors.Is(err, ErrUpgrade) {
			t.Errorf("error is %v, want %v", err, ErrUpgrade)
		}
	}
}

// The edition in a header is validated. An edition newer than this version is never reported as an invalid
// block.
func TestEditionsThatAreRefused(t *testing.T) {
	w := newSampleHistory(t)
	later := append(editionExtension(Edition+1), object.Extension{ID: 99, Critical: true})
	for _, test := range []struct {
		name  string
		fault Fault
		says  string
		exts  []object.Extension
	}{
		{"edition 1", "", "", editionExtension(1)},
		{"no number", FaultEdition, "edition", editionExtension()},
		{"longer than it need be", FaultEdition, "edition", editionExtension(0x18, 1)},
		{"with something behind it", FaultEdition, "edition", editionExtension(1, 1)},
		{"edition 0", FaultEdition, "names edition 0", editionExtension(0)},
		{"not critical", FaultExtensionForm, "not critical", []object.Extension{{ID: object.ExtensionEdition, Data: []byte{1}}}},
		{"later", FaultLater, "created by a newer version", editionExtension(Edition + 1)},
		{"later, with what it brings", FaultLater, "created by a newer version", later},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := w.splitBlock(w.ours)
			d.header.Extensions = test.exts
			var block Block
			w.write(func(sw store.Writer) { block = w.sealHeader(sw, &d.header, w.ada) })
			err := w.Validate(t.Context(), block)
			if test.fault == "" {
				must.Do(t, err)
				return
			}
			if FaultOf(err) != test.fault || !strings.Contains(err.Error(), test.says) {
				t.Errorf("error is %v, want %s", err, test.fault)
			}
			if errors.Is(err, object.ErrLater) != (test.fault == FaultLater) || errors.Is(err, ErrInvalid) == (test.fault == FaultLater) {
				t.Errorf("%v is of the wrong kind", err)
			}
		})
	}
}

// A block may not have a lower edition than its parent.
func TestEditionsOnlyRise(t *testing.T) {
	b := newTestLedger(t, 1)
	b.Edition = Edition
	first := b.commit(b.root, put("a", num("n", 1)))
	second := b.commit(first, put("b", num("n", 1)))
	header := *second.Header
	header.Extensions = nil
	var back Block
	b.write(func(w store.Writer) {
		var err error
		back, err = putBlock(w, &header, b.ada)
		must.Do(t, err)
	})
	if err := b.Validate(t.Context(), back); FaultOf(err) != FaultEdition {
		t.Errorf("error is %v, want %s", err, FaultEdition)
	}
}

// A network accepts no block of an edition that one of its delegates does not support, and no block that
// would merge such a block.
func TestNetworksUnderstandTheirBlocks(t *testing.T) {
	w, _ := newNetwork(t)
	w.Edition = 1
	early := w.commit(w.root, put("a", num("n", 1)))
	if err := w.Validate(t.Context(), early); FaultOf(err) != FaultEdition {
		t.Errorf("error is %v, want %s", err, FaultEdition)
	}
	w.Edition = 0
	if _, err := w.EditionFor(&w.root, &early); FaultOf(err) != FaultLater || !errors.Is(err, object.ErrLater) {
		t.Errorf("error is %v, want %s", err, FaultLater)
	}
	w.commitChanges(directory.KnownEdition("ada", 1))
	w.Edition = 1
	next := w.commit(w.root, put("a", num("n", 2)))
	must.Do(t, w.Validate(t.Context(), next))
	// Ben, who does not support edition 1, is elected. A branch that already uses edition 1 may continue, but
	// no other branch may adopt it.
	w.Edition = 0
	w.commitChanges(directory.Change{Vote: &directory.Vote{Name: "ben", Stake: 5, For: "ben"}})
	must.Do(t, w.Validate(t.Context(), w.commit(next, put("a", num("n", 3)))))
	w.Edition = 1
	if err := w.Validate(t.Context(), w.commit(w.root, put("a", num("n", 4)))); FaultOf(err) != FaultEdition {
		t.Errorf("error is %v, want %s", err, FaultEdition)
	}
}

// A network moves to edition 2 only if all candidates support it. It then keeps that edition, even for a
// branch that has no block of it yet.
func TestNetworksKeepTheEditionThatTheyHaveChosen(t *testing.T) {
	w, _ := newNetwork(t)
	w.commitChanges(directory.KnownEdition("ada", 1))
	w.Edition = Edition
	if err := w.Validate(t.Context(), w.commit(w.root, put("a", num("n", 1)))); FaultOf(err) != FaultEdition {
		t.Errorf("error is %v, want %s", err, FaultEdition)
	}
	w.Edition = 1
	w.commitChanges(directory.KnownEdition("ada", Edition))
	w.Edition = Edition
	w.commitChanges(directory.Change{Vote: &directory.Vote{Name: "ben", Stake: 5, For: "ben"}})
	must.Do(t, w.Validate(t.Context(), w.commit(w.root, put("a", num("n", 2)))))
}
