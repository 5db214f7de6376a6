package mempool_test

import (
	"errors"
	"fmt"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// newBank returns a repository with two accounts of 1,000, and the table t, which has no schema.
func newBank(t *testing.T) *repo.Repo {
	r := repotest.New(t)
	_, err := r.SetContract(t.Context(), "bank", []byte(`
		CREATE TABLE accounts (id TEXT PRIMARY KEY, balance DECIMAL, visits INTEGER);
		CREATE FUNCTION pay(n INTEGER) AS
		  UPDATE accounts SET balance = balance - n WHERE id = 'a';
		  UPDATE accounts SET balance = balance + n WHERE id = 'b';
		END;`))
	must.Do(t, err)
	repotest.Apply(t, r, setAccount("a", "balance", "1000"), setAccount("b", "balance", "1000"), repotest.PutLine("x", 1))
	repotest.Commit(t, r, "accounts")
	return r
}

func setAccount(id, field, amount string) string {
	return fmt.Sprintf(`{"op":"put","table":"accounts","key":%q,"fields":{%q:%s}}`, id, field, amount)
}

func pay(amount int) string { return fmt.Sprintf(`{"call":"bank.pay","args":[%d]}`, amount) }

func bankThresholds() []repo.Threshold {
	return []repo.Threshold{{Table: "accounts", Column: "balance", Amount: "100"}, {Table: "t", Column: "n", Amount: "5"}}
}

func TestThresholdMeasuresBatch(t *testing.T) {
	r := newBank(t)
	for name, c := range map[string]struct {
		lines   []string
		isLarge bool
	}{
		"a call at the threshold":  {[]string{pay(100)}, false},
		"a call above it":          {[]string{pay(101)}, true},
		"small calls add up":       {[]string{pay(60), pay(60)}, true},
		"opposite calls add up":    {[]string{pay(60), pay(-60)}, true},
		"two calls below it":       {[]string{pay(50), pay(50)}, false},
		"a write of a near value":  {[]string{setAccount("a", "balance", "1099.99")}, false},
		"a write of a far value":   {[]string{setAccount("a", "balance", "899.99")}, true},
		"a new row":                {[]string{setAccount("c", "balance", "101")}, true},
		"a deleted row":            {[]string{`{"op":"del","table":"accounts","key":"a"}`}, true},
		"another column":           {[]string{setAccount("a", "visits", "5000")}, false},
		"another table":            {[]string{`{"op":"put","table":"u","key":"a","fields":{"balance":5000}}`}, false},
		"the second threshold":     {[]string{`{"op":"incr","table":"t","key":"x","fields":{"n":6}}`}, true},
		"a value without a number": {[]string{`{"op":"put","table":"t","key":"x","fields":{"n":"much"}}`}, true},
	} {
		out, err := r.SubmitLines(t.Context(), repotest.Lines(c.lines...), repo.SubmitRequest{FinalAbove: bankThresholds(), Hold: true})
		if err != nil || out.IsLarge != c.isLarge {
			t.Errorf("%s: IsLarge is %t, %v", name, out.IsLarge, err)
		}
	}
}

func TestThresholdMeasuresEachLine(t *testing.T) {
	lines := repotest.Lines(pay(60), pay(200), "{", pay(60))
	out, err := newBank(t).SubmitLines(t.Context(), lines, repo.SubmitRequest{FinalAbove: bankThresholds(), Each: true})
	must.Do(t, err)

	var got []bool
	for _, line := range out.Lines {
		got = append(got, line.IsLarge)
	}
	if fmt.Sprint(got) != "[false true false false]" || out.IsLarge {
		t.Errorf("large lines: %v; large batch: %t", got, out.IsLarge)
	}
}

func TestInvalidThresholdSubmitsNothing(t *testing.T) {
	r := newBank(t)
	head := repotest.Head(t, r)
	for _, threshold := range []repo.Threshold{
		{Table: "accounts", Column: "missing", Amount: "1"},
		{Table: "acounts", Column: "balance", Amount: "1"},
		{Table: "t", Column: "m", Amount: "1"},
		{Table: "accounts", Column: "balance", Amount: "-1"},
		{Table: "accounts", Column: "balance", Amount: "1e999999"},
		{Table: "accounts", Column: "balance"},
	} {
		_, err := r.SubmitLines(t.Context(), repotest.Lines(pay(1)), repo.SubmitRequest{FinalAbove: []repo.Threshold{threshold}})
		if !errors.Is(err, problem.ErrUsage) || repotest.Head(t, r) != head {
			t.Errorf("%+v: %v", threshold, err)
		}
	}
}
