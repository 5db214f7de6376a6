package merge

import (
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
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

// resolve readies the spans of a merge for the target branch's merge logic, and says how the
// block tells of it. The caller closes the resolving.
func (p *Plan) resolve(ctx context.Context, l *branch.Ledger, req Request, spans []branch.Span, d *branch.Draft) (*branch.Resolving, error) {
	d.Resolver = req.Logic.Hash()
	var grounds []branch.Block
	if l.Edition == 0 { // later ones look at the common state
		var err error
		if grounds, err = p.grounds(ctx, l.Chain); err != nil {
			return nil, err
		}
		d.Extensions = []object.Extension{branch.EncodeGrounds(grounds)}
	}
	owner := l.Directory.OwnerFor(req.Signer.Identity, l.Edition)
	return l.PrepareResolving(ctx, branch.Resolve{
		Next: d.Run.Next(), Logic: req.Logic, Owner: owner, Target: p.Target, Source: p.Source, Grounds: grounds,
	}, spans)
}
