package sqlquery_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/sql/builtin"
	"aergo/sql/sqlquery"
)

const bank = `CREATE TABLE accounts (id TEXT PRIMARY KEY, balance DECIMAL);
CREATE FUNCTION balanceOf(who TEXT) RETURNS DECIMAL AS RETURN (SELECT balance FROM accounts WHERE id = who); END;
CREATE FUNCTION isRich(who TEXT, least INTEGER) RETURNS BOOL AS RETURN (SELECT balance FROM accounts WHERE id = who) > least; END;
CREATE FUNCTION same(x ANY) AS REQUIRE x IS NOT NULL ELSE 'nothing was given'; RETURN x; END;
CREATE PRIVATE FUNCTION secret() AS RETURN 1; END;
CREATE FUNCTION enter(who TEXT) AS INSERT INTO accounts (id, balance) VALUES (who, 0); END;`

func withBank(t *testing.T) *repo.Repo {
	r := repotest.New(t)
	for name, source := range map[string]string{"bank": bank, "agent": "CREATE FUNCTION ask(other TEXT) AS CALL other.enter('x'); END;"} {
		_, err := r.SetContract(t.Context(), name, []byte(source))
		must.Do(t, err)
	}
	execute(t, r, "INSERT INTO accounts VALUES ('ada', 10.50), ('bo', 9)")
	repotest.Commit(t, r, "accounts")
	return r
}

func TestFunctionsOfContracts(t *testing.T) {
	r := withBank(t)
	execute(t, r, "UPDATE accounts SET balance = bank.balanceOf(id) * 2 WHERE id = 'bo'; CREATE VIEW bo AS SELECT bank.balanceOf('bo')")
	cases{
		{"SELECT id, bank.balanceOf(id) FROM accounts ORDER BY 2", `"ada"|10.50; "bo"|18`},
		{`SELECT sum("bank"."balanceof"(id)) FROM accounts WHERE BANK.isRich(id, '10')`, "28.50"},
		{"SELECT bank.same(1.50), bank.same('02134'), bank.balanceOf('cy') FROM accounts WHERE bank.same(id = 'bo')", `1.50|"02134"|null`},
		{"SELECT * FROM bo", "18"},
		{"SELECT name, parameters, returns FROM aergo_functions WHERE contract = 'bank'",
			`"balanceOf"|[["who","text"]]|"decimal"; "isRich"|[["who","text"],["least","integer"]]|"bool"; "same"|[["x","any"]]|"any"`},

		{"SELECT bank.enter('cy')", "error: line 1, column 8: bank.enter changes data, so a query cannot call it"},
		{"SELECT agent.ask('bank')", "error: line 1, column 1: agent.ask changes data, so a query cannot call it"},
		{"SELECT bank.secret()", "error: line 1, column 8: contract bank has no function secret that others may call"},
		{"SELECT shop.price(1)", "error: line 1, column 8: there is no contract shop"},
		{"SELECT bank.balanceOf()", "error: line 1, column 8: bank.balanceOf takes exactly 1 argument"},
		{"SELECT bank.same(NULL)", "error: change refused: bank.same: nothing was given"},
		{`SELECT "contract call"(9)`, "error: line 1, column 23: ( is not expected here"},
		{"SELECT count(*) FROM accounts", "2"},
	}.check(t, r, "")
	cases{{"SELECT bank.balanceOf('bo')", "9"}}.check(t, r, "HEAD")
}

func TestCallsOfAQueryAreBounded(t *testing.T) {
	source, none := builtin.Source{Repo: withBank(t).Inside()}, func(sqlquery.Row) error { return nil }
	const sql = endless + "sum(bank.same(x)) FROM c"
	if err := sqlquery.QueryInSteps(t.Context(), 100, source, sql, none); !errors.Is(err, sqlquery.ErrLimit) {
		t.Errorf("without steps left: %v", err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := sqlquery.QueryInSteps(ctx, 0, source, sql, none); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("without time left: %v", err)
	}
}
