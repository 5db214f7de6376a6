package merge

import (
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// farthestGround is how many blocks of the target's chain are looked at for grounds.
const farthestGround = 4096

// grounds returns the blocks of the target's chain from whose states a resolver is told
// what the source had: the last one that merged what the two have in common, and the last
// one that the source has, too. See branch/resolve.go.
func (p *Plan) grounds(ctx context.Context, c branch.Chain) ([]branch.Block, error) {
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
	for at, n := p.Target, 0; n < farthestGround; n++ {
		if !at.Absorbed.IsZero() && common[at.Absorbed] && len(out) == 0 {
			out = append(out, at)
		}
		shared := common[at.ID]
		if !shared && at.TimeMillis < earliest {
			// Whatever both have is common, or before something common.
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

// resolve prepares the target branch's merge logic for spans, and names it in the block. It returns nil if
// the merge uses none. The caller closes the result.
func (m *making) resolve(ctx context.Context, p *Plan, spans []branch.Span) (*branch.Resolving, error) {
	if m.Mode != object.ModeResolve {
		return nil, nil
	}

	l := m.ledger
	m.draft.Resolver = m.Logic.Hash()
	var grounds []branch.Block
	if !editions.Of(l.Edition).ComparesStates { // later ones look at the common state
		var err error
		if grounds, err = p.grounds(ctx, l.Chain); err != nil {
			return nil, err
		}
		m.draft.Extensions = []object.Extension{branch.EncodeGrounds(grounds)}
	}

	owner := l.Directory.OwnerFor(m.Signer.Identity, l.Edition)
	return l.PrepareResolving(ctx, branch.Resolve{
		Next: m.draft.Run.Next(), Logic: m.Logic, Owner: owner, Target: p.Target, Source: p.Source, Grounds: grounds,
	}, spans)
}
