package edit

import (
	"bytes"
	"context"
	"maps"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/contract/rule"
	"aergo/contract/vm"
	"aergo/ops/plumbing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// warnOfRefusal notes that the origin will refuse a commit of this clone, if its last known Directory says
// so. That is only advice, since the origin judges the commit when it arrives.
func warnOfRefusal(ctx context.Context, c *plumbing.Change, parent, made branch.Block, author directory.Key) error {
	l := WithWriter(c.Ledger, c.Writer)
	origin := l.Directory.Source()
	if origin == nil || len(c.Repo.Config().Remotes) == 0 || origin.Administers(author) {
		return nil
	}
	if origin.KeyState(author) == directory.Revoked {
		c.Repo.Opts.Note("the origin will refuse this commit, because it has revoked your key")
		return nil
	}

	changed, err := ListClosedChanges(ctx, l, l.State(parent), l.State(made), l.State(parent))
	if err != nil {
		return err
	}
	for _, k := range changed {
		if is, err := gainsOnlyReference(ctx, l.State(parent), l.State(made), []byte(k)); err != nil || !is {
			c.Repo.Opts.Note("the origin will refuse this change of a closed contract or table: you are no administrator there")
			return err
		}
	}
	return nil
}

// gainsOnlyReference reports whether a row differs only in the mark that another table refers to its table,
// which any writer may set.
func gainsOnlyReference(ctx context.Context, from, to state.Tree, k []byte) (bool, error) {
	var versions [2]table.StoredSchema
	for i, tree := range []state.Tree{from, to} {
		row, _, err := tree.Get(ctx, k)
		if err != nil {
			return false, err
		}
		versions[i] = table.ReadStoredSchema(row)
		delete(versions[i], table.RuleField(string(rule.Referenced)))
	}
	return maps.EqualFunc(versions[0], versions[1], bytes.Equal), nil
}

// ListClosedChanges returns the state keys of the schemas and contracts that differ between two states, and
// are closed in a third.
func ListClosedChanges(ctx context.Context, l *branch.Ledger, from, to, closedIn state.Tree) (keys []string, _ error) {
	runtime, ok := l.Runtime.(*vm.Runtime)
	if !ok {
		return nil, nil
	}
	view := branch.NewOverlay(ctx, runtime, closedIn)
	for _, prefix := range [][]byte{{byte(rowkey.KindSchema)}, rowkey.TablePrefix(vm.ContractTable)} {
		within := state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}
		err := state.DiffWithin(ctx, from, to, within, func(k, _, _ []byte) error {
			closed, err := runtime.IsClosedAt(view, k)
			if closed {
				keys = append(keys, string(k))
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
}
