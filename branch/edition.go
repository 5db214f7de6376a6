package branch

import (
	"fmt"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
)

// A block names its edition in the header extension object.ExtensionEdition and is always executed by that
// edition, so a newer program never changes the meaning of an old block. A header without the extension is of
// edition 0, the rules of aergo 0.1.

// Edition is the newest edition that this program knows.
const Edition = editions.Latest

// ErrUpgrade means that a block is of a later edition than the repository that receives it.
var ErrUpgrade = problem.New("branch.upgrade", "an upgrade is required")

// ErrUnknownExtension is wrapped, beside ErrInvalid, if a record has a critical extension of a later version.
var ErrUnknownExtension = problem.NewSubkind("branch.unknown-extension", "is unknown to this version")

// EditionOf returns the edition of b. The error wraps object.ErrLater if this program does not know the
// edition.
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
		return 0, fmt.Errorf("%w: it names edition 0, which must be left implicit", FaultEdition)
	case edition > Edition:
		return 0, FaultLater.Of(fmt.Errorf("%w: it uses edition %d, but this program supports up to edition %d",
			object.ErrLater, edition, Edition))
	}
	return edition, nil
}

// EditionFor returns the edition of a new block with the given parent and absorbed head, either of which may
// be nil: the latest of their editions and the ledger's. The error wraps object.ErrLater if the network's
// delegates do not know the absorbed head's edition, and ErrUpgrade if the repository has to be upgraded
// first.
func (l *Ledger) EditionFor(parent, absorbed *Block) (uint64, error) {
	edition := l.Edition
	for _, b := range [...]*Block{parent, absorbed} {
		if b == nil {
			continue
		}
		blockEdition, err := EditionOf(*b)
		if err != nil {
			return 0, atBlock(*b, err)
		}
		if b == absorbed && blockEdition > max(edition, l.Directory.Edition()) {
			err := fmt.Errorf("%w: it uses edition %d, but the delegates support up to edition %d",
				object.ErrLater, blockEdition, l.Directory.Edition())
			return 0, hint.With(atBlock(*b, FaultLater.Of(err)),
				"every delegate must install a newer version of aergo and run aergo upgrade; then try again")
		}
		if blockEdition > max(l.Edition, directory.LastUnrecordedEdition) {
			return 0, fmt.Errorf("commit %s uses edition %d, but this repository uses edition %d: %w",
				b.ID.Short(), blockEdition, l.Edition, ErrUpgrade)
		}
		edition = max(edition, blockEdition)
	}
	return edition, nil
}

// RuntimeOf returns the runtime of an edition.
func (l *Ledger) RuntimeOf(edition uint64) Runtime {
	if edition == l.Edition || l.Runtimes == nil {
		return l.Runtime
	}
	return l.Runtimes(edition)
}

// useEdition makes the executor follow the rules of the given edition.
func (x *Executor) useEdition(l *Ledger, edition uint64) {
	x.edition = edition
	x.runtime = l.RuntimeOf(edition)
	x.stage.runtime = x.runtime
	x.stage.rowBytes = rowBytesOf(edition)
}

// rowBytesOf returns the maximum size of a row in the given edition.
func rowBytesOf(edition uint64) int {
	if !editions.Of(edition).LongValues {
		return 64 << 10
	}
	return state.MaxValueBytes
}

// withEdition returns extensions plus the extension that names the edition, sorted by ID.
func withEdition(extensions []object.Extension, edition uint64) []object.Extension {
	if !editions.Of(edition).NamedInHeader {
		return extensions
	}
	ext := object.Extension{ID: object.ExtensionEdition, Critical: true, Data: object.AppendUint(nil, edition)}
	return object.WithExtension(extensions, ext)
}

// CheckEdition checks that the edition of b is not earlier than the edition of the block before, which is b's
// parent or the head that b merges. Earlier rules would not understand the records that later rules leave in
// the state.
func CheckEdition(b, before Block) error {
	edition, err := EditionOf(b)
	if err != nil {
		return err
	}
	earlier, err := EditionOf(before)
	if err == nil && edition < earlier {
		err = fmt.Errorf("%w: it uses edition %d, but the earlier block %s uses edition %d", FaultEdition, edition, before.ID.Short(), earlier)
	}
	return err
}

// checkDelegatesKnowEdition checks that the delegates of the network can execute the block: they know its
// edition, or the edition is no later than the parent's.
func (p *preparedBlock) checkDelegatesKnowEdition() error {
	edition, err := EditionOf(p.Block)
	if err != nil || edition <= p.cited.Edition() {
		return err
	}
	if p.parent != nil {
		if before, err := EditionOf(*p.parent); err != nil || edition <= before {
			return err
		}
	}
	return fmt.Errorf("%w: it uses edition %d, but its network's delegates support up to edition %d",
		FaultEdition, edition, p.cited.Edition())
}
