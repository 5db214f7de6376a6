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

func edition(data ...byte) []object.Extension {
	return []object.Extension{{ID: object.ExtensionEdition, Critical: true, Data: data}}
}

// A new block says its edition, which is never earlier than that of a block before it.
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

// What a header says of its edition is checked, and a later one is never taken for damage.
func TestEditionsThatAreRefused(t *testing.T) {
	w := newWorld(t)
	later := append(edition(Edition+1), object.Extension{ID: 99, Critical: true})
	for _, test := range []struct {
		name  string
		fault Fault
		says  string
		exts  []object.Extension
	}{
		{"edition 1", "", "", edition(1)},
		{"no number", FaultEdition, "edition", edition()},
		{"longer than it need be", FaultEdition, "edition", edition(0x18, 1)},
		{"with something behind it", FaultEdition, "edition", edition(1, 1)},
		{"edition 0", FaultEdition, "names edition 0", edition(0)},
		{"not critical", FaultExtensionForm, "not critical", []object.Extension{{ID: object.ExtensionEdition, Data: []byte{1}}}},
		{"later", FaultLater, "created by a newer version", edition(Edition + 1)},
		{"later, with what it brings", FaultLater, "created by a newer version", later},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := w.open(w.ours)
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

// A block of an earlier edition does not go on from a later one.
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

// A network takes no block by rules that one of its delegates does not know, nor one that would have
// to merge such a block.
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
	w.change(directory.KnownEdition("ada", 1))
	w.Edition = 1
	next := w.commit(w.root, put("a", num("n", 2)))
	must.Do(t, w.Validate(t.Context(), next))
	// Ben does not know it. What has begun goes on, and nothing else begins.
	w.Edition = 0
	w.change(directory.Change{Vote: &directory.Vote{Name: "ben", Stake: 5, For: "ben"}})
	must.Do(t, w.Validate(t.Context(), w.commit(next, put("a", num("n", 3)))))
	w.Edition = 1
	if err := w.Validate(t.Context(), w.commit(w.root, put("a", num("n", 4)))); FaultOf(err) != FaultEdition {
		t.Errorf("error is %v, want %s", err, FaultEdition)
	}
}

// Edition 2 needs the votes of all, and then stays: also for a branch that has no block of it yet.
func TestNetworksKeepTheEditionThatTheyHaveChosen(t *testing.T) {
	w, _ := newNetwork(t)
	w.change(directory.KnownEdition("ada", 1))
	w.Edition = Edition
	if err := w.Validate(t.Context(), w.commit(w.root, put("a", num("n", 1)))); FaultOf(err) != FaultEdition {
		t.Errorf("error is %v, want %s", err, FaultEdition)
	}
	w.Edition = 1
	w.change(directory.KnownEdition("ada", Edition))
	w.Edition = Edition
	w.change(directory.Change{Vote: &directory.Vote{Name: "ben", Stake: 5, For: "ben"}})
	must.Do(t, w.Validate(t.Context(), w.commit(w.root, put("a", num("n", 2)))))
}
