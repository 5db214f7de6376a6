package api_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// randomBankEdit returns a random direct edit of the bank's tables, which may break a rule.
func randomBankEdit(rng *rand.Rand) table.Spec {
	spec := table.Spec{Code: table.Put, Table: "accounts", Key: repotest.RowKey(accountName(rng.IntN(16)))}
	field := func(name string, enc []byte) { spec.Fields = append(spec.Fields, value.Field{Name: name, Enc: enc}) }
	switch rng.IntN(6) {
	case 0, 1:
		spec.Code = table.Incr
		field("balance", number(rng.IntN(90)-70))
	case 2:
		field("balance", number(rng.IntN(40)))
	case 3:
		field("mail", text(fmt.Sprintf("%d@x", rng.IntN(20))))
	case 4:
		field("owner", text("ada"))
		field("mail", text(fmt.Sprintf("%d@x", rng.IntN(20))))
		field("balance", number(5))
	default:
		spec.Table, spec.Key = "payments", append(repotest.RowKey(accountName(rng.IntN(16))), repotest.RowKey(fmt.Sprint(rng.IntN(9)))...)
		field("amount", number(1))
	}
	return spec
}

// TestMergeLogicKeepsRules merges random branches, each valid on its own, into a branch whose merge logic
// repairs rows that break a rule. The merges run on four workers, and must verify with other numbers of
// workers.
func TestMergeLogicKeepsRules(t *testing.T) {
	t.Parallel()
	rng := random.New(t)
	opts := repotest.Options(t)
	opts.Workers = 4
	fs := repotest.NewWorld(t).Folder()
	r := newBank(t, fs, opts, 12)
	_, err := r.SetContract(t.Context(), "rules", []byte(`
on accounts.balance broken: iif(theirs < -15, exclude('too deep in debt: ' || theirs), 0);
on accounts.mail broken: iif(theirs.balance > 10, unset(), theirs || '+');
on *: ours;`))
	must.Do(t, err)
	repotest.Commit(t, r, "Rules")
	_, err = r.FoundBranch(t.Context(), "ruled", "", "rules")
	must.Do(t, err)
	work := func() {
		for range 1 + rng.IntN(20) {
			_, err := r.Apply(t.Context(), "put", [][]table.Spec{{randomBankEdit(rng)}})
			if !errors.Is(err, repo.ErrRefused) {
				must.Do(t, err)
			}
		}
		_, err := r.Commit(t.Context(), repo.CommitRequest{Message: "work", AllowEmpty: true})
		must.Do(t, err)
	}
	resolved := uint64(0)
	for pair := range 2 * *pairCount {
		side := ref.Name(fmt.Sprintf("side%d", pair))
		repotest.Checkout(t, r, "ruled")
		repotest.CheckoutNew(t, r, side)
		work()
		repotest.Checkout(t, r, "ruled")
		work()
		merged, err := r.Merge(t.Context(), repo.MergeRequest{Source: string(side)})
		must.Do(t, err)
		resolved += merged.Resolved
		checkBankRules(t, r)
	}
	if resolved == 0 {
		t.Error("merge logic has decided nothing")
	}
	for _, workers := range []int{1, 16} {
		again := opts
		again.Workers = workers
		other, err := repo.Open(fs, again)
		must.Do(t, err)
		repotest.Verify(t, other)
		must.Do(t, other.Close())
	}
}
