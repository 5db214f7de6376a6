package linkcheck

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/migration"
)

// minDelegates is the size of the smallest network that tolerates a dishonest delegate.
const minDelegates = 4

// errStop ends an iteration over rows early.
var errStop = errors.New("enough")

// checkRepository tests another repository.
func (k *checker) checkRepository(ctx context.Context) (err error) {
	found := &link.Link{Name: trialName, Address: k.Address, Branch: k.Branch}
	if err := k.trial.Discover(ctx, found, link.Trust{}); err != nil {
		return k.fail("reachable", err)
	}
	k.note("reachable", OK, "branch %s of the repository with lineage %s", found.Branch, found.Lineage.Short())

	l, err := k.trial.Add(ctx, found)
	if err != nil {
		return k.fail("proofs", err)
	}
	source, err := k.trial.Open(ctx, l)
	if err != nil {
		return k.fail("proofs", err)
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	k.note("proofs", OK, "a new link accepts block %s at height %d", l.ID.Short(), l.Height)

	ledger := source.(*links.Ledger) // every link from Discover opens as a Ledger
	for _, test := range []struct {
		name string
		run  func(context.Context, *link.Link, *links.Ledger) (Result, string, error)
	}{{"final", k.checkFinality}, {"rows", k.checkRows}, {"messages", k.checkMessages}} {
		result, detail, err := test.run(ctx, l, ledger)
		if err != nil {
			return k.fail(test.name, err)
		}
		k.note(test.name, result, "%s", detail)
	}
	return k.checkHome(ctx, found)
}

// checkFinality tests whether the order of the ledger's blocks is certified by so many delegates that no
// single party can undo a block.
func (k *checker) checkFinality(ctx context.Context, _ *link.Link, ledger *links.Ledger) (Result, string, error) {
	encoded, err := ledger.Prove(ctx, "")
	if err != nil {
		return Failed, "", err
	}
	proof, err := link.DecodeProof(encoded)
	if err != nil {
		return Failed, "", err
	}
	if proof.Finality == nil {
		return Warning, "no delegates certify it, so whoever seals its blocks can drop them", nil
	}
	n := len(proof.Finality.Last.Keys)
	if n < minDelegates {
		return Warning, fmt.Sprintf("delegates certify it, but only %d: it takes %d to outlast a dishonest one", n, minDelegates), nil
	}
	return OK, fmt.Sprintf("%d delegates certify one order of its blocks", n), nil
}

// checkRows tests whether the trial link accepts a proven copy of a row. The row is from the requested table,
// or else from the first table that has a key.
func (k *checker) checkRows(ctx context.Context, l *link.Link, ledger *links.Ledger) (Result, string, error) {
	name := k.Table
	if name == "" {
		var err error
		if name, err = firstKeyedTable(ctx, ledger); err != nil {
			return Failed, "", err
		}
	}
	if name == "" {
		return Warning, "it has no table with a declared key, so there is nothing to quote", nil
	}

	t, err := ledger.Table(ctx, name)
	if err != nil {
		return Failed, "", err
	}
	var keys [][]lang.Value
	err = ledger.Records(ctx, name, nil, func(r link.Record) error {
		keys = append(keys, r.Values(t.Key))
		return errStop
	})
	if err != nil && !errors.Is(err, errStop) {
		return Failed, "", err
	}

	proof, err := ledger.Prove(ctx, name, keys...)
	if err != nil {
		return Failed, "", err
	}
	return OK, "a new link accepts a quote of " + name, k.trial.Submit(ctx, "Quote", links.CallOf("quote", l.Name, proof))
}

// firstKeyedTable returns the name of the first quotable table that is not built in, or "" if there is none.
func firstKeyedTable(ctx context.Context, ledger *links.Ledger) (found string, err error) {
	const cacheBytes = 1 << 20
	tree := state.New(state.NewCache(ledger.Remote.Objects(), cacheBytes), ledger.Block().State)
	err = migration.EachSchema(ctx, tree, func(name string, _, _ []byte) error {
		if strings.HasPrefix(name, "aergo.") {
			return nil
		}
		if _, err := ledger.Table(ctx, name); errors.Is(err, links.ErrNoKey) {
			return nil
		}
		found = name
		return errStop
	})
	return found, plumbing.Ignore(err, errStop)
}

// checkMessages tests whether the other ledger can run this repository's messages and record their outcomes.
func (k *checker) checkMessages(ctx context.Context, l *link.Link, ledger *links.Ledger) (Result, string, error) {
	header, err := object.GetHeader(ctx, ledger.Remote.Objects(), ledger.Block().ID)
	if err != nil {
		return Failed, "", err
	}
	edition, err := branch.EditionOf(branch.Block{Header: header})
	if err != nil {
		return Failed, "", err
	}
	home, err := k.home.API.Directory(ctx)
	switch {
	case err != nil:
		return Failed, "", err
	case !editions.Of(edition).BuiltinContracts:
		return Warning, fmt.Sprintf("edition %d has no messages; its owner can run aergo upgrade", edition), nil
	case home.Lineage == l.Lineage:
		return Warning, "it is this repository or a clone of it, so no message can go there", nil
	}

	result, detail := Warning, "it has no link back yet; its administrator adds one with aergo link add"
	err = ledger.Records(ctx, link.Table, nil, func(r link.Record) error {
		switch back := link.Of(r); {
		case back.Lineage != home.Lineage:
		case back.Frozen == "":
			result, detail = OK, "it links this repository as "+back.Name
			return errStop
		default:
			detail = "its link " + back.Name + " to this repository is frozen; its administrator can run aergo link resume"
		}
		return nil
	})
	return result, detail, plumbing.Ignore(err, errStop)
}
