package api_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

var (
	callCount = tier.Flag("calls", 1200, "random calls that run side by side")
	pairCount = flag.Int("pairs", 15, "random pairs of branches that each keep to the rules")
)

// newBank returns a repository with a bank and some accounts.
func newBank(t *testing.T, fs billy.Filesystem, opts repo.Options, accounts int) *repo.Repo {
	t.Helper()
	r := repotest.Init(t, fs, opts)
	source, err := os.ReadFile("testdata/bank.sql")
	must.Do(t, err)
	_, err = r.SetContract(t.Context(), "bank", source)
	must.Do(t, err)
	for i := range accounts {
		callBank(t, r, "open", text(accountName(i)), text(fmt.Sprintf("%d@x", i)), number(100))
	}
	repotest.Commit(t, r, "Bank")
	return r
}

func accountName(i int) string { return fmt.Sprintf("a%d", i) }

func text(s string) []byte { return value.AppendText(nil, s) }
func number(n int) []byte  { return value.AppendInt(nil, int64(n)) }

// callBank calls a function of the bank contract. A refusal does not fail the test.
func callBank(t *testing.T, r *repo.Repo, function string, args ...[]byte) {
	t.Helper()
	_, err := r.Call(t.Context(), repo.CallRequest{Call: table.Call{Contract: "bank", Function: function, Args: args}})
	if !errors.Is(err, repo.ErrRefused) {
		must.Do(t, err)
	}
}

// randomBankCall returns the function and arguments of a random call to a bank with the given number of
// accounts.
func randomBankCall(rng *rand.Rand, accounts int) (string, [][]byte) {
	a, b := text(accountName(rng.IntN(accounts))), text(accountName(rng.IntN(accounts)))
	switch n := rng.IntN(100); {
	case n < 60:
		return "transfer", [][]byte{a, b, number(rng.IntN(60) - 2)}
	case n < 75:
		return "pay", [][]byte{a, number(rng.IntN(30)), number(rng.IntN(500))}
	case n < 84:
		return "open", [][]byte{text(accountName(rng.IntN(2 * accounts))), text(fmt.Sprintf("%d@x", rng.IntN(2*accounts))), number(rng.IntN(50))}
	case n < 89:
		return "write_to", [][]byte{a, text(fmt.Sprintf("%d@x", rng.IntN(2*accounts)))}
	case n < 94:
		return "close", [][]byte{a}
	case n < 98:
		return "rich", [][]byte{number(rng.IntN(200))}
	}
	return "interest", [][]byte{number(3)}
}

// TestCallsStayWithinDeclaredRows submits random calls and runs them in parallel, as the proposer schedules
// them. It then verifies the history with 1, 2 and 16 workers. Each call must stay within its declared rows,
// and every run must give the same result.
func TestCallsStayWithinDeclaredRows(t *testing.T) {
	t.Parallel()
	rng := random.New(t)
	opts := repotest.Options(t)
	opts.Workers = 4
	fs := repotest.NewWorld(t).Folder()
	r := newBank(t, fs, opts, 40)
	for left := callCount.For(t); left > 0; left -= 400 {
		var lines []string
		for range min(left, 400) {
			function, args := randomBankCall(rng, 40)
			var list []string
			for _, a := range args {
				list = append(list, string(value.AppendJSON(nil, a)))
			}
			lines = append(lines, fmt.Sprintf(`{"call":"bank.%s","args":[%s]}`, function, strings.Join(list, ",")))
		}
		submitted, err := r.Submit(t.Context(), repotest.DraftCalls(t, r, "master", lines...))
		must.Do(t, err)
		sealed, err := r.SealSubmissions(t.Context(), "master")
		must.Do(t, err)
		if sealed.Batches != 1 || sealed.Changed > 0 {
			t.Fatalf("sealed %+v of %s", sealed, submitted.Batch)
		}
	}
	for _, workers := range []int{1, 2, 16} {
		again := opts
		again.Workers = workers
		other, err := repo.Open(fs, again)
		must.Do(t, err)
		repotest.Verify(t, other)
		must.Do(t, other.Close())
	}
	checkBankRules(t, r)
}

// TestMergesKeepRules merges random pairs of branches, each of which keeps to the rules.
func TestMergesKeepRules(t *testing.T) {
	t.Parallel()
	rng := random.New(t)
	r := newBank(t, repotest.NewWorld(t).Folder(), repotest.Options(t), 12)
	excluded := 0
	for pair := range *pairCount {
		side := ref.Name(fmt.Sprintf("side%d", pair))
		repotest.CheckoutNew(t, r, side)
		work := func() {
			for range 1 + rng.IntN(12) {
				function, args := randomBankCall(rng, 12)
				callBank(t, r, function, args...)
			}
			if rng.IntN(3) == 0 {
				_, err := r.Apply(t.Context(), "put", [][]table.Spec{{{
					Code: table.Put, Table: "accounts", Key: repotest.RowKey(accountName(rng.IntN(12))),
					Fields: []value.Field{{Name: "owner", Enc: text("ada")}, {Name: "moves", Enc: number(rng.IntN(9))}},
				}}})
				if !errors.Is(err, repo.ErrRefused) {
					must.Do(t, err)
				}
			}
			_, err := r.Commit(t.Context(), repo.CommitRequest{Message: "work", AllowEmpty: true})
			must.Do(t, err)
		}
		work()
		repotest.Checkout(t, r, "master")
		work()
		merged, err := r.Merge(t.Context(), repo.MergeRequest{Source: string(side)})
		must.Do(t, err)
		excluded += len(merged.Excluded)
		checkBankRules(t, r)
	}
	repotest.Verify(t, r)
	if excluded == 0 {
		t.Error("no merge has left anything out")
	}
}

// checkBankRules checks that every account and payment satisfies the rules of the bank contract.
func checkBankRules(t *testing.T, r *repo.Repo) {
	t.Helper()
	mails, accounts := map[string]string{}, map[string]bool{}
	must.Do(t, r.Rows(t.Context(), "accounts", "", func(row repo.Row) error {
		id := firstKeyPart(t, row)
		accounts[id] = true
		balance, _ := table.Lookup(row.Data, "balance")
		if n, ok := value.AsNumber(balance); !ok || n.Coefficient.Sign() < 0 {
			t.Errorf("account %s has a balance of %s", id, value.AppendJSON(nil, balance))
		}
		if mail, ok := table.Lookup(row.Data, "mail"); ok && mails[string(mail)] != "" {
			t.Errorf("accounts %s and %s have one mail", id, mails[string(mail)])
		} else if ok {
			mails[string(mail)] = id
		}
		if owner, ok := table.Lookup(row.Data, "owner"); !ok || value.KindOf(owner) != value.KindText {
			t.Errorf("account %s has no owner", id)
		}
		return nil
	}))
	err := r.Rows(t.Context(), "payments", "", func(row repo.Row) error {
		if !accounts[firstKeyPart(t, row)] {
			t.Errorf("payment %s is of no account", firstKeyPart(t, row))
		}
		return nil
	})
	if !errors.Is(err, repo.ErrNoTable) {
		must.Do(t, err)
	}
}

// firstKeyPart returns the first component of a row's key.
func firstKeyPart(t *testing.T, row repo.Row) string {
	t.Helper()
	key, err := rowkey.Decode(row.Tuple)
	must.Do(t, err)
	return key[0].String()
}
