// Package linkcheck tests whether another ledger can be linked, and how far a link to it could be trusted.
//
// It links that ledger from an in-memory repository, using the calls and proofs of a real link. So its
// findings cannot disagree with the contract that checks proofs, and it changes neither ledger.
package linkcheck

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"strings"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/bridge/attestor"
	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/repo"
	"aergo/repo/key"
)

// Result is the outcome of a test.
type Result string

// The possible results of one test of whether a link would work.
const (
	OK      Result = "ok"
	Warning Result = "warning" // a link would work, but with weaker guarantees
	Failed  Result = "failed"
)

// Finding is the result of one test.
type Finding struct {
	Test   string `json:"test"`
	Result Result `json:"result"`
	Detail string `json:"detail"`
}

// Request names the ledger to check.
type Request struct {
	Address string
	Branch  string // branch of a repository; empty for its current branch
	Table   string // a table that must be quotable; empty for any table
}

// trialName is the name of the link that is added, as a test, to a repository in memory. It is also the name
// of that repository's owner.
const trialName = "other"

// checker holds the state of one run of the tests of whether a link would work.
type checker struct {
	Request
	home     *links.Client // client of the repository that would have the link
	trial    *links.Client // client of the in-memory repository
	findings []Finding
}

// Check tests whether the client's repository could link a ledger. It stops at the first failing test, which
// is then the last finding, and returns that test's error.
func Check(ctx context.Context, c *links.Client, req Request) (_ []Finding, err error) {
	keys := key.NewKeyring(memfs.New())
	owner, err := keys.Create(ctx, trialName, nil)
	if err != nil {
		return nil, err
	}
	opts := repo.Options{Keys: keys, Identity: trialName, Who: trialName, Clock: c.Options.Clock}
	scratch, err := repo.Init(ctx, memfs.New(), opts)
	if err != nil {
		return nil, err
	}

	opts.OpenPath, opts.Dial = c.Options.OpenPath, c.Options.Dial
	k := &checker{Request: req, home: c, trial: &links.Client{API: scratch, Options: opts, Kinds: c.Kinds, IsTrial: true}}
	defer func() { err = errors.Join(err, k.trial.Close(), scratch.Close()) }()

	if attestor.IsAddress(req.Address) {
		err = k.checkWitnessed(ctx, owner.Public())
	} else {
		err = k.checkRepository(ctx)
	}
	return k.findings, err
}

func (k *checker) note(test string, result Result, format string, args ...any) {
	k.findings = append(k.findings, Finding{Test: test, Result: result, Detail: fmt.Sprintf(format, args...)})
}

// fail records that a test has failed, and returns the error.
func (k *checker) fail(test string, err error) error {
	k.note(test, Failed, "%s", strings.TrimPrefix(err.Error(), trialName+": "))
	return err
}

// checkWitnessed tests a database or blockchain, using a trial link whose only witness is owner.
func (k *checker) checkWitnessed(ctx context.Context, owner key.Public) error {
	l := &link.Link{Name: trialName, Address: k.Address}
	trust := &witness.Trust{Witnesses: witness.Panel{{Name: owner.String(), Weight: big.NewInt(1)}}}
	err := attestor.Discover(ctx, k.Address, l, trust)
	if err == nil && l.Kind == witness.DatabaseKind {
		err = attestor.Ping(ctx, k.Address)
	}
	if err != nil {
		return k.fail("reachable", err)
	}
	k.note("reachable", OK, "its link is of the kind %s", l.Kind)

	if _, err = k.trial.Add(ctx, l); err == nil {
		_, err = attestor.Witness(ctx, k.trial, attestor.Request{Link: l.Name})
	}
	if err != nil {
		return k.fail("proofs", err)
	}
	k.note("proofs", OK, "a witness can read it")

	if l.Kind == witness.DatabaseKind {
		k.note("final", Warning, "a database can change any row, so its link is as good as its witnesses")
	} else {
		k.note("final", Warning, "its newest blocks can be replaced, so link it with --depth")
	}
	if k.Table != "" {
		if _, err := attestor.Witness(ctx, k.trial, attestor.Request{Link: l.Name, Table: k.Table}); err != nil {
			return k.fail("rows", err)
		}
		k.note("rows", OK, "a witness can state the rows of %s", k.Table)
	}
	return k.checkHome(ctx, l)
}

// checkHome tests whether the caller could add the link to the client's repository.
func (k *checker) checkHome(ctx context.Context, l *link.Link) error {
	unused := *l
	unused.Name = "check_" + l.Lineage.Short()
	if _, err := k.home.Try(ctx, links.AddCall(&unused)); err != nil {
		k.note("here", Warning, "you cannot add the link: %v", err)
	} else {
		k.note("here", OK, "you can add the link")
	}
	return ctx.Err()
}
