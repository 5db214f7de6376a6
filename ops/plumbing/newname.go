package plumbing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/editions"
	"aergo/repo/ref"
)

// CheckNewName checks the name of a new branch or tag. Beyond the rules of ref.ParseName, it must not look
// like a branch of a remote, and all delegates of a network must understand it.
func (r *Repository) CheckNewName(ctx context.Context, name ref.Name) error {
	if err := name.Check(); err != nil {
		return err
	}
	_, branchErr := r.Refs.Branch(ctx, name)
	_, tagErr := r.Refs.Tag(ctx, name)
	if twin := (*ref.TwinError)(nil); errors.As(errors.Join(branchErr, tagErr), &twin) {
		return twin.Taken()
	}
	first, _, slash := strings.Cut(string(name), "/")
	if !slash {
		return nil
	}
	remotes, err := r.Refs.Remotes(ctx) // those that have pushed to this folder, too
	if err != nil {
		return err
	}
	if _, taken := r.Config().Remotes[ref.Name(first)]; taken || slices.Contains(remotes, ref.Name(first)) {
		return &ref.NameError{Name: string(name), Rule: fmt.Sprintf("must not begin with %q: that prefix is for the branches of remote %s", first+"/", first)}
	}
	l, err := r.Ledger(ctx)
	if err == nil && !KnowsSlashes(l) {
		err = &ref.NameError{Name: string(name), Rule: "must not contain '/': some delegates of this network run a version that does not know such names"}
	}
	return err
}

// KnowsSlashes says whether everybody who runs the repository understands names with a slash. The edition of
// a network shows which version its delegates have.
func KnowsSlashes(l *branch.Ledger) bool { return editions.Of(l.Directory.Edition()).SlashInNames }
