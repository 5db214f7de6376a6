package statemachine

import (
	"context"

	"aergo/consensus/directorytree"
	"aergo/repo/object"
)

// Extend returns base with all that another tree adds to it: new branches and tags, and later heads of its
// branches and its Directory. The blocks of both trees must be stored.
func (m Machine) Extend(ctx context.Context, base, other *directorytree.Tree) (*directorytree.Tree, error) {
	diff, added := directorytree.Diff(base, other), directorytree.Change{}
	follows := func(head, old object.Hash) (bool, error) { return m.Inside().IsAncestor(ctx, old, head) }

	if !diff.Service.IsZero() {
		isLater, err := follows(diff.Service, base.Service)
		if err != nil {
			return nil, err
		}
		if !isLater { // the other tree is older, and its additional branches have been deleted since
			return base, nil
		}
		added.Service = diff.Service
	}
	for _, b := range diff.Branches {
		if old, isKnown := base.Branch(b.Name); isKnown {
			isLater, err := follows(b.Head, old.Head)
			if err != nil {
				return nil, err
			}
			if !isLater || old.ID != b.ID {
				continue
			}
		}
		added.Branches = append(added.Branches, b)
	}
	for _, t := range diff.Tags {
		if _, isKnown := base.Tag(t.Name); !isKnown {
			added.Tags = append(added.Tags, t)
		}
	}
	return base.With(added), nil
}
