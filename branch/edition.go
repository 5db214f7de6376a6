package branch

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
)

// An edition is a set of rules by which a block is made: what its transactions, its merges and its verdicts
// mean. Each block says in its header which one it was made by, the extension object.ExtensionEdition, and
// everybody executes it by that one, however old it is: so newer programs never change the meaning of old
// blocks. Edition 0, of which the header says nothing, is that of aergo 0.1.
//
// Rules that differ from one edition to the next ask for the edition where they differ.

// Edition is the newest edition that this program knows.
const Edition = editions.Latest

// ErrUpgrade says that a block is of a later edition than the repository that receives it.
var ErrUpgrade = problem.New("branch.upgrade", "it has to be upgraded first")

// EditionOf returns the edition of the rules that a block was made by. The error wraps
// object.ErrLater if this program does not know it.
func EditionOf(b Block) (uint64, error) {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionEdition)
	if !ok {
		return 0, nil
	}
	r := object.NewReader(data)
	edition := r.Uint()
	switch err := r.End(); {
	case err != nil:
		return 0, fmt.Errorf("%w: edition: %w", FaultEdition, err)
	case !editions.Of(edition).NamedInHeader:
		return 0, fmt.Errorf("%w: it names edition 0, which a block has that names none", FaultEdition)
	case edition > Edition:
		return 0, FaultLater.Of(fmt.Errorf("%w: its rules are those of edition %d, this version knows them up to edition %d", object.ErrLater, edition, Edition))
	}
	return edition, nil
}

// EditionFor returns the edition of a new block with the given parent and absorbed head; both may be nil. It
// is the ledger's edition, or a later one of theirs that needs no upgrade. The error wraps object.ErrLater if
// the network's delegates do not know the absorbed head's edition, and ErrUpgrade if an edition needs an
// explicit upgrade.
func (l *Ledger) EditionFor(parent, absorbed *Block) (uint64, error) {
	edition := l.Edition
	for _, b := range [...]*Block{parent, absorbed} {
		if b == nil {
			continue
		}
		theirs, err := EditionOf(*b)
		if err != nil {
			return 0, atBlock(*b, err)
		}
		if b == absorbed && theirs > max(edition, l.Directory.Edition()) {
			err := fmt.Errorf("%w: its rules are those of edition %d, and the delegates here know them up to edition %d", object.ErrLater, theirs, l.Directory.Edition())
			return 0, atBlock(*b, FaultLater.Of(err))
		}
		if theirs > max(l.Edition, directory.AutomaticEdition) {
			return 0, fmt.Errorf("block %s is of edition %d, and this repository of edition %d: %w", b.ID.Short(), theirs, l.Edition, ErrUpgrade)
		}
		edition = max(edition, theirs)
	}
	return edition, nil
}

// RuntimeOf returns the runtime by the rules of an edition.
func (l *Ledger) RuntimeOf(edition uint64) Runtime {
	if edition == l.Edition || l.Runtimes == nil {
		return l.Runtime
	}
	return l.Runtimes(edition)
}

// by makes the executor run by the rules of an edition.
func (x *Executor) by(l *Ledger, edition uint64) {
	x.edition, x.runtime = edition, l.RuntimeOf(edition)
	x.scratch.runtime, x.scratch.rowBytes = x.runtime, rowBytesOf(edition)
}

// rowBytesOf returns how long a row may be in the state of a block of an edition.
func rowBytesOf(edition uint64) int {
	if !editions.Of(edition).LongValues {
		return 64 << 10
	}
	return state.MaxValueBytes
}

// withEdition adds what a header says of its edition to its other extensions.
func withEdition(extensions []object.Extension, edition uint64) []object.Extension {
	if !editions.Of(edition).NamedInHeader {
		return extensions
	}
	said := object.Extension{ID: object.ExtensionEdition, Critical: true, Data: object.AppendUint(nil, edition)}
	all := append(slices.Clone(extensions), said)
	slices.SortFunc(all, func(a, b object.Extension) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// CheckEdition checks that a block is of no earlier edition than one that it goes on from or
// absorbs: it would not know what that has left in the state.
func CheckEdition(b, before Block) error {
	edition, err := EditionOf(b)
	if err != nil {
		return err
	}
	earlier, err := EditionOf(before)
	if err == nil && edition < earlier {
		err = fmt.Errorf("%w: it is of edition %d, and block %s before it of edition %d", FaultEdition, edition, before.ID.Short(), earlier)
	}
	return err
}

// checkUnderstood checks that a block is of an edition that the delegates of its network know, or of
// its parent's: they have to execute it.
func (p *prepared) checkUnderstood() error {
	edition, err := EditionOf(p.Block)
	if err != nil || edition <= p.cited.Edition() {
		return err
	}
	if p.parent != nil {
		if before, err := EditionOf(*p.parent); err != nil || edition <= before {
			return err
		}
	}
	return fmt.Errorf("%w: it is of edition %d, and its network's delegates know them up to edition %d", FaultEdition, edition, p.cited.Edition())
}
