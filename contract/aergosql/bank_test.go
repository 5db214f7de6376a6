package aergosql

import (
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/programs"
)

const bank = `
CREATE TABLE accounts (
  id TEXT PRIMARY KEY, owner TEXT NOT NULL, mail TEXT UNIQUE,
  balance DECIMAL NOT NULL DEFAULT 0 CHECK (balance >= 0), moves INTEGER DEFAULT 0
);
CREATE TABLE payments (account TEXT REFERENCES accounts, no INTEGER, amount DECIMAL NOT NULL, PRIMARY KEY (account, no));

CREATE FUNCTION open(account TEXT, address TEXT, first DECIMAL) AS
  INSERT INTO accounts (id, owner, mail, balance) VALUES (account, caller(), address, first);
END;
CREATE FUNCTION transfer(sender TEXT, receiver TEXT, amount DECIMAL) AS
  REQUIRE amount > 0 ELSE 'an amount must be positive';
  REQUIRE (SELECT owner FROM accounts WHERE id = sender) = caller() ELSE sender || ' is not an account of yours';
  UPDATE accounts SET balance = balance - amount WHERE id = sender;
  UPDATE accounts SET balance = balance + amount WHERE id = receiver;
  EMIT transferred(sender, receiver, amount);
  RETURN amount;
END;
CREATE FUNCTION pay(who TEXT, n INTEGER, amount DECIMAL) AS
  LET spent = (SELECT coalesce(sum(payments.amount), 0) FROM payments WHERE account = who);
  REQUIRE spent + amount <= 1000 ELSE 'the limit is 1000, and ' || spent || ' are spent';
  INSERT INTO payments (account, no, amount) VALUES (who, n, amount);
END;
CREATE PRIVATE FUNCTION share(balance DECIMAL, percent DECIMAL) AS
  RETURN round(balance * percent / 100, 2);
END;
CREATE FUNCTION interest(percent DECIMAL) AS
  LET given = 0;
  FOR a IN (SELECT id, balance FROM accounts WHERE balance > 0 ORDER BY balance DESC) LOOP
    LET more = CALL share(a.balance, percent);
    UPDATE accounts SET balance = balance + more, moves = moves + 1 WHERE id = a.id;
    LET given = given + more;
  END LOOP;
  IF given > 1000 THEN EMIT expensive(given); ELSEIF given = 0 THEN EMIT nothing(); ELSE EMIT cheap(given); END IF;
  RETURN given;
END;
CREATE FUNCTION close(account TEXT) AS
  DELETE FROM accounts WHERE id = account AND owner = caller();
END;`

func newBank(t *testing.T) (*Program, *programs.Ledger) {
	t.Helper()
	p, err := compile(1, bank)
	must.Do(t, err)
	return p, programs.NewLedger(p)
}

// run calls the named function of p. It converts int arguments to numbers and string arguments to texts.
func run(p *Program, l lang.Ledger, name string, args ...any) (lang.Value, int, error) {
	values := make([]lang.Value, len(args))
	for i, a := range args {
		switch a := a.(type) {
		case int:
			values[i] = lang.OfInt(int64(a))
		case string:
			values[i] = lang.OfText(a)
		case lang.Value:
			values[i] = a
		}
	}
	return p.Run(l, lang.Invocation{Function: p.Function(name), Args: values, Steps: lang.DefaultSteps})
}

func TestBankContractGivesExpectedResultsRowsAndEvents(t *testing.T) {
	p, l := newBank(t)
	for _, c := range []struct {
		name string
		args []any
		want string // the result, or the refusal
	}{
		{"open", []any{"a", "a@x", 100}, "NULL"},
		{"open", []any{"c", "c@x", 0}, "NULL"},
		{"transfer", []any{"a", "c", 30}, "30"},
		{"transfer", []any{"a", "c", -1}, "refused: an amount must be positive"},
		{"transfer", []any{"b", "c", 1}, "refused: b is not an account of yours"},
		{"transfer", []any{"a", "c"}, "refused: transfer takes 3 arguments, and not 2"},
		{"transfer", []any{"a", "c", "5"}, "refused: amount of transfer takes a number, and not a text: '5'"},
		{"pay", []any{"a", 1, 600}, "NULL"},
		{"pay", []any{"a", 2, 600}, "refused: the limit is 1000, and 600 are spent"},
		{"pay", []any{"c", 1, 600}, "NULL"},
		{"interest", []any{5}, "5.0"},
		{"close", []any{"c"}, "NULL"},
	} {
		got, steps, err := run(p, l, c.name, c.args...)
		is := got.String()
		if err != nil {
			is = "refused: " + err.Error()
		}
		if is != c.want || steps == 0 && err == nil {
			t.Errorf("%s%v: %s after %d steps, want %s", c.name, c.args, is, steps, c.want)
		}
	}
	want := "accounts ['a' 'ada' 'a@x' 73.5 NULL]\npayments ['a' 1 600]\npayments ['c' 1 600]\n"
	if got := l.Dump(); got != want {
		t.Errorf("rows are\n%swant\n%s", got, want)
	}
	if got := strings.Join(l.Events, " "); got != "transferred['a' 'c' 30] cheap[5.0]" {
		t.Errorf("events: %s", got)
	}
}

func TestPredictListsAccessedRows(t *testing.T) {
	_, l := newBank(t)
	for _, c := range []struct {
		name string
		args []any
		want string
	}{
		{"transfer", []any{"a", "c", 30}, "read accounts['a'], write accounts['a'], read accounts['c'], write accounts['c']"},
		{"transfer", []any{"a", "c", -5}, ""},
		{"pay", []any{"a", 7, 600}, "read payments['a'], write payments['a' 7]"},
		{"interest", []any{5}, "read accounts[], write accounts[]"},
		{"close", []any{"a"}, "read accounts['a'], write accounts['a']"},
	} {
		args := make([]lang.Value, len(c.args))
		for i, a := range c.args {
			if s, ok := a.(string); ok {
				args[i] = lang.OfText(s)
			} else {
				args[i] = lang.OfInt(int64(a.(int)))
			}
		}
		known, _, err := l.Predict(c.name, args)
		if got := describeAccesses(l); got != c.want || !known {
			t.Errorf("%s%v touches %s (%v, %v), want %s", c.name, c.args, got, known, err, c.want)
		}
	}
}
