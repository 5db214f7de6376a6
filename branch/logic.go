package branch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/founding"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table/execution"
)

type (
	// MergeLogic is the source of a program that decides the conflicts of merges into a branch.
	MergeLogic = founding.Logic
	// FoundingRecord is the record in a branch's first block that gives the branch its merge logic.
	FoundingRecord = founding.Record
)

// Limits on the source and the name of a merge logic.
const (
	MaxLogicBytes     = founding.MaxSourceBytes
	MaxLogicNameBytes = founding.MaxNameBytes
)

// ErrNoLogic is wrapped when a merge needs merge logic that is not available.
var ErrNoLogic = problem.New("branch.no-logic", "branch has no merge logic")

// Logic is merge logic compiled for one merge.
type Logic interface {
	execution.Resolver
	// NeedsTimes reports whether the logic reads when the target last changed a field.
	NeedsTimes() bool
	Close() error
}

// MergeLogic returns the merge logic of a branch at a block, or nil if it has none.
func (l *Ledger) MergeLogic(ctx context.Context, at Block, branch object.Hash) (*MergeLogic, error) {
	row, ok, err := l.State(at).Get(ctx, founding.Key(branch))
	if err != nil || !ok {
		return nil, err
	}
	m, err := founding.DecodeRow(row)
	if err != nil {
		return nil, fmt.Errorf("merge logic of branch %s: %w", branch.Short(), err)
	}
	return &m, nil
}

// MergeLogicOf is like MergeLogic, but also finds the merge logic of a branch that is a copy of a branch in
// another repository. A branch that was created from a local branch does not count as such a copy, even if it
// has the same name.
func (l *Ledger) MergeLogicOf(ctx context.Context, at Block, b ref.Branch) (*MergeLogic, error) {
	own, err := l.MergeLogic(ctx, at, b.ID)
	if err != nil || own != nil || b.Parent != "" {
		return own, err
	}
	named, err := l.MergeLogic(ctx, at, founding.NameID(string(b.Name)))
	if err != nil || named == nil {
		return nil, err
	}
	validated, err := l.findMergeLogic(ctx, at, named.Hash())
	if err != nil {
		return nil, err
	}
	named.Language = validated.Language // validators know the logic only by its source
	return named, nil
}

// findMergeLogic returns the first merge logic in a block's state that has the given hash, or nil.
func (l *Ledger) findMergeLogic(ctx context.Context, at Block, hash object.Hash) (found *MergeLogic, err error) {
	prefix := []byte(founding.Prefix)
	err = l.State(at).Range(ctx, prefix, key.PrefixEnd(prefix), func(_, row []byte) error {
		m, err := founding.DecodeRow(bytes.Clone(row))
		if err == nil && found == nil && m.Hash() == hash {
			found = &m
		}
		return err
	})
	return found, err
}

// KeepsMergeLogic reports whether the branch b would still have its merge logic, if it has any, after its
// head moves from one block to another. The logic is stored in the state, and a merge does not copy it to the
// target. So if another branch has merged b, fast-forwarding b to that other branch would lose the logic.
func (l *Ledger) KeepsMergeLogic(ctx context.Context, b ref.Branch, from, to Block) (bool, error) {
	had, err := l.MergeLogicOf(ctx, from, b)
	if err != nil || had == nil {
		return true, err
	}
	has, err := l.MergeLogicOf(ctx, to, b)
	return has != nil && has.Hash() == had.Hash(), err
}

func (l *Ledger) compile(m *MergeLogic) (Logic, error) {
	if l.Logics == nil {
		return nil, hint.With(fmt.Errorf("%w: this ledger cannot run merge logic", ErrNoLogic),
			"open the repository with the aergo program, which can run merge logic")
	}
	return l.Logics(*m)
}

// FoundBranch writes the first (founding) block of a branch with merge logic, on top of parent.
func (l *Ledger) FoundBranch(
	ctx context.Context, w store.Writer, parent Block, f FoundingRecord, now uint64, producer Signer,
) (Block, error) {
	logic := f.Logic
	compiled, err := l.compile(&logic)
	if err != nil {
		return Block{}, err
	}
	if err := compiled.Close(); err != nil {
		return Block{}, err
	}

	if edition, err := l.EditionFor(&parent, nil); err != nil || logic.Language != 0 && !editions.Of(edition).LogicLanguages {
		return Block{}, errors.Join(err, hint.With(
			fmt.Errorf("merge logic %q: %w: edition 0 does not support its language", logic.Name, ErrNoLogic),
			"the repository's format (edition) is too old for this merge logic; run aergo upgrade, and create the branch again"))
	}
	if _, err := founding.Decode(f.Encode()); err != nil {
		return Block{}, problem.Explain(fmt.Errorf("merge logic %q of %d bytes: %w", logic.Name, len(logic.Source), err),
			"the merge logic cannot be stored in a commit",
			"make the file smaller or its name shorter, and create the branch again")
	}

	id := object.BranchID(l.Directory.Genesis, parent.ID, f.Name, f.Nonce)
	x := l.NewExecutor(w, After(parent, now))
	if err := x.storeMergeLogic(ctx, id, &f); err != nil {
		return Block{}, err
	}
	return l.Seal(ctx, w, Draft{
		Branch: id, Run: x,
		Extensions: []object.Extension{{ID: object.ExtensionFounding, Critical: true, Data: f.Encode()}},
	}, producer)
}

// storeMergeLogic writes the merge logic into the state, which is the only change of a founding block.
func (x *Executor) storeMergeLogic(ctx context.Context, branch object.Hash, f *FoundingRecord) (err error) {
	edits := []state.Edit{{Key: founding.Key(branch), Value: f.Logic.Row()}}
	if editions.Of(x.edition).LogicByName {
		edits = append(edits, state.Edit{Key: founding.Key(founding.NameID(f.Name)), Value: f.Logic.Row()})
		slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	}
	x.tree, err = x.tree.Update(ctx, x.writer, edits, 1)
	return err
}

// CheckExtensions fails if the header has a critical extension that its edition does not know, or a known
// extension that is not critical or not allowed in this block.
func CheckExtensions(b Block) error {
	edition, err := EditionOf(b)
	if err != nil {
		return err
	}
	known := []uint64{object.ExtensionFounding, object.ExtensionResolverBases, object.ExtensionEdition}
	if editions.Of(edition).CellMerge {
		known = append(known, object.ExtensionHorizon, object.ExtensionOpaque)
	}
	if editions.Of(edition).FoundingFiles {
		known = append(known, object.ExtensionFields)
	}
	if id, found := object.UnknownCritical(b.Extensions, known...); found {
		return fmt.Errorf("%w: critical extension %d %w", FaultExtension, id, ErrUnknownExtension)
	}
	for _, e := range b.Extensions {
		switch {
		case !slices.Contains(known, e.ID):
		case !e.Critical:
			return fmt.Errorf("%w: extension %d is not critical", FaultExtensionForm, e.ID)
		case e.ID == object.ExtensionResolverBases && b.MergeMode != object.ModeResolve:
			return fmt.Errorf("%w: it lists inputs for merge logic, but uses none", FaultExtensionForm)
		}
	}
	return nil
}

// checkFounding checks and returns the block's founding record, or nil if it has none.
func (l *Ledger) checkFounding(p *preparedBlock) (*FoundingRecord, error) {
	data, ok := object.FindExtension(p.Extensions, object.ExtensionFounding)
	if !ok {
		return nil, nil
	}
	f, err := founding.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", FaultFounding, err)
	}
	switch {
	case p.parent == nil || object.BranchID(p.cited.Genesis, p.parent.ID, f.Name, f.Nonce) != p.Branch:
		return nil, fmt.Errorf("%w: it creates a branch other than its own", FaultFounding)
	case len(p.body.Entries) > 0 || len(p.body.Orders) > 0:
		return nil, fmt.Errorf("%w: it creates a branch, and so cannot have transactions", FaultFounding)
	case f.Logic.Language != 0 && !editions.Of(p.edition).LogicLanguages:
		return nil, fmt.Errorf("%w: edition 0 does not support the language of its merge logic", FaultFounding)
	}
	compiled, err := l.compile(&f.Logic)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", FaultFounding, err)
	}
	return f, compiled.Close()
}
