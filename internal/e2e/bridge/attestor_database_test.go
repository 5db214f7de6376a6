package bridge_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"aergo/bridge/attestor"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

func TestWitnessedTableFollowsItsDatabase(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	db := s.linkBank(link.Policy{}, 1)
	want(t, s.witness("ada", "bank", "accounts"), "1 passed")
	want(t, s.witness("ada", "bank", "accounts"), "")

	db.run("DELETE FROM accounts WHERE id = 1")
	db.run("INSERT INTO accounts VALUES (3, NULL, -1)")
	want(t, s.witness("ada", "bank", "accounts"), "2 passed")
	want(t, s.Cells("bank.accounts", "id", "owner", "balance"), "2 bob 20, 3 NULL -1")
	want(t, s.Cells(link.QuotesTable, "row_key", "present", "height"), "1 false 2, 2 true 1, 3 true 2")

	// These changes exceed the row limit of one witness statement, and then its byte limit.
	db.run(fmt.Sprintf("WITH RECURSIVE n(i) AS (SELECT 4 UNION ALL SELECT i + 1 FROM n WHERE i < %d) INSERT INTO accounts SELECT i, 'x', i FROM n", witness.MaxRows+4))
	want(t, s.witness("ada", "bank", "accounts"), "3 passed, 4 passed")
	db.run("UPDATE accounts SET owner = '" + strings.Repeat("x", witness.MaxBodyBytes/2) + "' WHERE id < 4")
	want(t, s.witness("ada", "bank", "accounts"), "5 passed, 6 passed")
	db.run("UPDATE accounts SET owner = owner || owner WHERE id = 2")
	wantError(t, errorOf(s.tryWitness("ada", attestor.Request{Link: "bank", Table: "accounts"})), "row 2 of accounts")
}

func TestNamesAndKeysStayText(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	db := s.linkBank(link.Policy{}, 1)
	db.run(`CREATE TABLE "odd ""one""" ("a""?" TEXT, n BIGINT, PRIMARY KEY (n, "a""?"))`)
	db.run(`INSERT INTO "odd ""one""" VALUES ('x'' OR 1', 7), ('y', 7)`)
	db.run(`CREATE TABLE notes (note TEXT)`)
	s.witness("ada", "bank", `odd "one"`, `[7,"x' OR 1"]`)
	want(t, s.Cells(`bank.odd "one"`, "n", `a"?`), "7 x' OR 1")

	for words, req := range map[string]attestor.Request{
		"not a valid key of accounts": {Table: "accounts", Keys: []string{"1 OR 1"}},
		"not a valid key of odd":      {Table: `odd "one"`, Keys: []string{`["7","y"]`}},
		"has no declared key":         {Table: "notes"},
		"not found":                   {Table: "accounts; DROP TABLE notes"},
	} {
		req.Link = "bank"
		wantError(t, errorOf(s.tryWitness("ada", req)), words)
	}
}

const till = `CREATE TABLE log (n INTEGER PRIMARY KEY, what TEXT) CLOSED;
	CREATE FUNCTION pay(amount INTEGER) AS
		SEND bank.accounts.debit(1, amount) WITHIN 1 HOURS ON ANSWER note('answer') ON REFUSAL note('refusal') ON TIMEOUT note('timeout');
	END;
	CREATE FUNCTION credit(amount INTEGER) AS
		REQUIRE amount > 0 ELSE 'not above zero';
		CALL note(caller(), amount);
		RETURN 2 * amount;
	END;
	CREATE PRIVATE FUNCTION note(how TEXT, said ANY) AS
		INSERT INTO log (n, what) VALUES ((SELECT count(*) FROM log), how || ': ' || said);
	END;`

// carry lets ada carry the bank's messages and bob witness them. It runs two rounds, so that a duplicated
// effect would show.
func (s *shop) carry() {
	s.t.Helper()
	for range 2 {
		must.Do(s.t, errorOf(s.tryWitness("ada", attestor.Request{Link: "bank", Messages: true})))
		s.witness("bob", "bank")
	}
}

func TestMessagesToADatabase(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	db := s.linkBank(link.Policy{}, 1, 1)
	s.Set("till", till)
	for _, amount := range []string{"1", "2", "3"} {
		must.Do(t, errorOf(s.Do("till.pay", amount)))
	}
	s.carry()
	want(t, db.cells("SELECT sender, function, arguments, state FROM aergo_inbox ORDER BY number"),
		"[[till debit [1,1] received] [till debit [1,2] received] [till debit [1,3] received]]")

	db.run("UPDATE aergo_inbox SET state = 'answered', answer = 'done' WHERE number = 1")
	db.run("UPDATE aergo_inbox SET state = 'refused', answer = 'too much' WHERE number = 2")
	s.carry()
	want(t, s.Cells("log", "what"), "answer: done, refusal: too much")

	// Two messages time out: one in the database's inbox, and one before it is delivered.
	must.Do(t, errorOf(s.Do("till.pay", "4")))
	s.pass(61 * time.Minute)
	s.carry()
	want(t, s.Cells(message.Sent, "state")+s.Cells(message.Outbox, "id"), "answered, refused, timed out, timed out")
	want(t, db.cells("SELECT count(*) FROM aergo_inbox WHERE state = 'timed out'"), "[[2]]")
	repotest.Verify(t, s)
}

func TestMessagesFromADatabase(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	db := s.linkBank(link.Policy{}, 1, 1)
	s.Set("till", till)
	s.carry()
	db.run(`INSERT INTO aergo_outbox (number, sender, contract, function, arguments, deadline) VALUES
		(1, 'teller', 'till', 'credit', '[5]', NULL), (2, 'teller', 'till', 'credit', '[0]', NULL),
		(3, 'teller', 'till', 'credit', '[5', NULL), (4, 'teller', 'till', 'credit', '[6]', 1)`)
	db.run(`INSERT INTO aergo_outbox (number, target, sender, contract, function, arguments) VALUES (5, 'another', 'teller', 'till', 'credit', '[7]')`)
	s.carry()
	want(t, db.cells("SELECT state, answer FROM aergo_outbox ORDER BY number"), "[[answered 10] [refused not above zero] "+
		"[refused the arguments are no JSON array, or too long] [timed out the deadline has passed] [<nil> <nil>]]")

	// Simulate a witness that crashed before it recorded the outcomes in the database.
	db.run("UPDATE aergo_outbox SET state = NULL")
	s.carry()
	want(t, s.Cells("log", "what")+db.cells("SELECT state FROM aergo_outbox WHERE number = 1"), "bank:teller: 5[[answered]]")
}
