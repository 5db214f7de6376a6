package postgres

import "testing"

func TestReturningAndViews(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check(
		"INSERT INTO public.accounts VALUES (4, 'Di', 1), (3, 'Cy', 2) RETURNING accounts.id, balance::text", "4|1; 3|2",
		"UPDATE accounts SET balance = balance + 1 WHERE id = 3 RETURNING *", "3|Cy|3",
		"CREATE OR REPLACE VIEW few AS SELECT owner AS left, CAST(balance AS int) AS balance FROM accounts WHERE id > 2", "CREATE VIEW",
		`SELECT median(balance), variance(balance), max("left") FROM few`, "2|2.0000000000000000|Di",
		"CREATE VIEW public.some_more AS SELECT owner AS left, balance::int FROM public.accounts WHERE id > 2", "CREATE VIEW",
		`SELECT sum(balance), max("left") FROM some_more`, "4|Di",
		"DROP VIEW few", "DROP VIEW",
	)

	// ORMs send RETURNING with parameters, through the extended protocol.
	done := c.PgConn().ExecParams(t.Context(), "DELETE FROM accounts WHERE id = $1 RETURNING owner",
		[][]byte{[]byte("4")}, nil, nil, nil).Read()
	if done.Err != nil || done.CommandTag.String() != "DELETE 1" || len(done.Rows) != 1 || string(done.Rows[0][0]) != "Di" {
		t.Errorf("%q, %s, %v", done.Rows, done.CommandTag, done.Err)
	}
}
