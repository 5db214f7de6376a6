package merge

import (
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// maxResolverBaseDepth is how many blocks of the target's chain are searched for the earlier blocks from
// which merge logic gets the values to compare; see [branch.ResolverBases].
const maxResolverBaseDepth = 4096

// resolverBases returns the blocks whose states supply the source's values to merge logic in edition 0. There
// are up to two, both on the target's chain: the latest merge block whose merged head is one of this merge's
// bases, and the latest block that the source also has. See branch/resolve.go.
func (p *Plan) resolverBases(ctx context.Context, c branch.Chain) ([]branch.Block, error) {
	common := map[object.Hash]bool{}
	earliest := p.Target.TimeMillis
	for _, b := range p.Bases {
		common[b.ID] = true
		earliest = min(earliest, b.TimeMillis)
	}
	if len(common) == 0 {
		return nil, nil
	}

	var out []branch.Block
	up := ancestry.NewAncestors(c.Node, p.Source.Node())
	for at, n := p.Target, 0; n < maxResolverBaseDepth; n++ {
		if !at.Absorbed.IsZero() && common[at.Absorbed] && len(out) == 0 {
			out = append(out, at)
		}
		shared := common[at.ID]
		if !shared && at.TimeMillis < earliest {
			// A block that both sides have is a merge base, or an ancestor of a merge base.
			var err error
			if shared, err = up.Has(ctx, at.Node()); err != nil {
				return nil, err
			}
		}
		if shared {
			return append(out, at), nil
		}
		if at.Parent.IsZero() {
			return out, nil
		}
		var err error
		if at, err = c.Block(ctx, at.Parent); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// openResolver starts a session of the target's merge logic for the transactions in spans, and records the
// logic's hash in the block. It returns nil if the merge uses no merge logic. The caller must close the
// session.
func (m *orderBuilder) openResolver(ctx context.Context, p *Plan, spans []branch.Span) (*branch.ResolverSession, error) {
	if m.Mode != object.ModeResolve {
		return nil, nil
	}

	l := m.ledger
	m.draft.Resolver = m.Logic.Hash()
	var bases []branch.Block
	if !editions.Of(l.Edition).ComparesStates { // later editions read the merge base
		var err error
		if bases, err = p.resolverBases(ctx, l.Chain); err != nil {
			return nil, err
		}
		m.draft.Extensions = []object.Extension{branch.EncodeResolverBases(bases)}
	}

	owner := l.Directory.OwnerFor(m.Signer.Identity, l.Edition)
	return l.OpenResolver(ctx, branch.ResolverInput{
		Next: m.draft.Run.Next(), Logic: m.Logic, Owner: owner, Target: p.Target, Source: p.Source, ResolverBases: bases,
	}, spans)
}
