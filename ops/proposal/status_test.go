package proposal_test

import (
	"errors"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/repo/object"
	"aergo/table"
)

func TestOnlyAnAdministratorsFreshActChangesRequiredStatuses(t *testing.T) {
	o := newOffice(t)
	ctx, in := t.Context(), o.home.Inside()
	master, err := in.Refs.Branch(ctx, "master")
	must.Do(t, err)
	d, err := in.CurrentDirectory(ctx)
	must.Do(t, err)
	require := func(who string, target object.Hash, names string) error {
		signer, err := in.Signer(ctx, who)
		must.Do(t, err)
		e := proposal.Event{Act: proposal.Act{Kind: proposal.Require, Into: "master", Target: target, Text: names}}
		e.Sign(d.Lineage, signer.Private)
		_, err = proposal.Accept(ctx, in, e.Submission())
		return err
	}

	must.Do(t, require("ada", master.ID, ""))
	must.Do(t, require("ada", master.ID, "tests"))
	must.Do(t, require("ada", master.ID, "")) // the first act again, as any reader could send it
	if err := require("carol", master.ID, ""); !errors.Is(err, plumbing.ErrNotPermitted) {
		t.Errorf("by a writer: %v", err)
	}
	if err := require("ada", object.Hash{1}, ""); !errors.Is(err, proposal.ErrRefused) {
		t.Errorf("for another branch: %v", err)
	}
	if err := require("ada", master.ID, "<b>"); !errors.Is(err, proposal.ErrBadAct) {
		t.Errorf("with a bad name: %v", err)
	}

	rules, err := o.home.Rules(ctx, "")
	must.Do(t, err)
	if !slices.Equal(rules[0].Statuses, []string{"tests"}) {
		t.Errorf("master requires %q", rules[0].Statuses)
	}
}

// A clone shows what its remote has recorded, which need not have been checked.
func TestARecordedStatusIsCheckedAgain(t *testing.T) {
	o := newOffice(t)
	number := o.propose("bob", "bolt", 2).Number
	d, err := o.home.Inside().CurrentDirectory(t.Context())
	must.Do(t, err)
	dan, err := o.home.Inside().Signer(t.Context(), "dan")
	must.Do(t, err)

	for name, forge := range map[string]func(*proposal.Event){
		"signature": func(e *proposal.Event) { e.Kind = proposal.Pass },
		"link": func(e *proposal.Event) {
			e.Text = "javascript:alert(1)"
			e.Sign(d.Lineage, dan.Private)
		},
	} {
		p, err := o.home.Review(t.Context(), proposal.Request{As: "dan", Kind: proposal.Fail, Number: number, Title: name})
		must.Do(t, err)
		if len(p.Statuses) != 1 {
			t.Fatalf("the statuses are %v", p.Statuses)
		}
		must.Do(t, proposal.RecordAgain(t.Context(), o.home.Inside(), number, func(e *proposal.Event, record func() []table.Spec) [][]table.Spec {
			forge(e)
			return [][]table.Spec{record()}
		}))
		if got := o.details(number).Statuses; len(got) > 0 {
			t.Errorf("with a bad %s, the statuses are %v", name, got)
		}
	}
}

func TestASubmittedActNamesItsSigner(t *testing.T) {
	dan := repotest.Key("dan")
	e := proposal.Event{Act: proposal.Act{Kind: proposal.Pass, Number: 1, Title: "tests"}}
	e.Sign(object.Hash{1}, dan)
	if got := proposal.SignerOf(e.Submission()); got != dan.Public() {
		t.Errorf("the signer is %v", got)
	}
}
