package branch

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/consensus/directory"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// checkHeader checks everything in a header except the root hashes of its trees. It sets p.cited to the
// Directory that determines the block's permissions, and sets p.parent if the block has a parent.
func (l *Ledger) checkHeader(ctx context.Context, p *preparedBlock) error {
	b := p.Block
	if err := CheckExtensions(b); err != nil {
		return err
	}
	if b.Lineage != l.Directory.Lineage {
		return fmt.Errorf("%w: %w: its lineage is %s, but this repository's is %s",
			FaultLineage, ErrForeign, b.Lineage.Short(), l.Directory.Lineage.Short())
	}
	if b.Slot != 0 || len(b.Consensus) != 0 {
		return fmt.Errorf("%w: it uses fields that only a network of delegates may use", FaultReserved)
	}

	if err := CheckAccess(b); err != nil {
		return err
	}
	if b.Resolver.IsZero() == (b.MergeMode == object.ModeResolve) {
		return fmt.Errorf("%w: its merge mode and its merge logic do not match", FaultResolver)
	}
	if err := l.checkProducer(ctx, p); err != nil {
		return err
	}

	if err := l.addSignature(ctx, p.signatures, key.DomainBlock, b.Producer, b.ID); err != nil {
		return err
	}
	if !b.Absorbed.IsZero() {
		absorbed, err := l.Block(ctx, b.Absorbed)
		if err != nil {
			return err
		}
		switch {
		case b.TimeMillis <= absorbed.TimeMillis:
			return fmt.Errorf("%w: its time is not later than that of the block that it merges", FaultAbsorbedTime)
		case absorbed.Branch.IsZero() && !b.Branch.IsZero(): // checkFollowed handles Directory blocks
			return fmt.Errorf("%w: it merges a block of a Directory", FaultAbsorbedDirectory)
		}
		if err := CheckEdition(b, absorbed); err != nil {
			return err
		}
	}
	if b.Parent.IsZero() {
		return cmp.Or(p.checkDelegatesKnowEdition(), l.checkShortcuts(ctx, b))
	}

	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return err
	}
	if err := CheckFollows(b, parent); err != nil {
		return err
	}
	if b.Branch.IsZero() != parent.Branch.IsZero() {
		return fmt.Errorf("%w: only one of the block and its parent belongs to a Directory", FaultParent)
	}
	if err := l.checkShortcuts(ctx, b); err != nil {
		return err
	}

	p.parent = &parent
	if err := p.checkDelegatesKnowEdition(); err != nil {
		return err
	}
	return l.checkCitation(ctx, p)
}

// CheckFollows checks that the height, time and edition of b are consistent with its parent's.
func CheckFollows(b, parent Block) error {
	switch {
	case b.Height != parent.Height+1:
		return fmt.Errorf("%w: height %d does not follow the parent's, %d", FaultHeight, b.Height, parent.Height)
	case b.TimeMillis <= parent.TimeMillis:
		return fmt.Errorf("%w: its time is not later than its parent's", FaultTime)
	}
	return CheckEdition(b, parent)
}

// checkProducer sets p.cited to the version of the Directory that the block refers to, and checks that the
// block's producer may seal blocks for this repository.
func (l *Ledger) checkProducer(ctx context.Context, p *preparedBlock) error {
	if p.Branch.IsZero() {
		return l.checkDirectoryHeader(ctx, p)
	}
	var err error
	if p.cited, err = l.DirectoryAt(ctx, p.Directory); err != nil {
		return err
	}
	if err := p.cited.CheckHeaderFields(p.Header); err != nil {
		return fmt.Errorf("%w: %w", FaultExtensionForm, err)
	}
	if !l.Directory.Native(p.cited, p.Header) {
		return fmt.Errorf("%w: producer %x may not make blocks here", FaultProducer, p.Producer.Key[:4])
	}
	if l.Directory.Answers(p.cited.Genesis) != nil {
		want := directory.Delegates(p.Producer)
		if p.Delegates != want || p.NextDelegates != want {
			return fmt.Errorf("%w: its list of delegates does not match its producer", FaultDelegates)
		}
	}
	return nil
}

// DirectoryAt returns the Directory at the block id. If it is missing or invalid, the error wraps
// FaultCitation.
func (l *Ledger) DirectoryAt(ctx context.Context, id object.Hash) (*directory.Directory, error) {
	d, err := l.Directories.At(ctx, l.Objects, id)
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, directory.ErrInvalid) {
		err = fmt.Errorf("%w: %w", FaultCitation, err)
	}
	return d, err
}

// checkCitation checks that a block does not cite an older version of the Directory than its parent does, so
// that a revoked permission stays revoked. If the two blocks cite the Directories of different repositories,
// there is normally nothing to compare. But a block that was signed by a client with write permission, and
// not by a delegate, is then compared with its nearest ancestor that cites the same repository's Directory.
func (l *Ledger) checkCitation(ctx context.Context, p *preparedBlock) error {
	if p.Branch.IsZero() || p.parent.Header.Directory == p.Directory {
		return nil
	}
	before, err := l.DirectoryAt(ctx, p.parent.Header.Directory)
	if err == nil && p.cited.ByWriter(p.Header) {
		before, err = l.Directories.LastCited(ctx, l.Objects, p.parent.Header, p.cited.Genesis)
	}
	if err != nil || before == nil || before.Genesis != p.cited.Genesis {
		return err
	}
	follows, err := p.cited.Follows(ctx, l.Objects, before)
	if err == nil && !follows {
		err = fmt.Errorf("%w: it cites the Directory at height %d, but its parent cites height %d",
			FaultCitationBack, p.cited.Height, before.Height)
	}
	return err
}
