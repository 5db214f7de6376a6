package postgres

import "testing"

func TestPrepareAndExecute(t *testing.T) {
	newWorld(t).connect("shop").check(
		"PREPARE find (pg_catalog.int4, numeric(5, 2)) AS SELECT owner, $2 FROM accounts WHERE id = $1", "PREPARE",
		"EXECUTE find('2', 1 + 0.5); EXECUTE find((ARRAY[1, 2])[1], NULL)", "Bo|1.5; Ada|NULL",
		"PREPARE pay AS UPDATE accounts SET balance = balance + $1; EXECUTE pay(1)", "PREPARE; UPDATE 2",
		"PREPARE pay AS SELECT 1", "42P05",
		"PREPARE b AS BEGIN", "42601",
		"PREPARE b (nothing) AS SELECT $1", "42704",
		"PREPARE TRANSACTION 'a'", "0A000",
		"EXECUTE pay", "42601",
		"EXECUTE pay(true)", "42804",
		"EXECUTE pay('x')", "22P02",
		"PREPARE two AS SELECT $1 = $2; EXECUTE two(repeat('a', 9000000), repeat('b', 9000000))", "54000",
		"DEALLOCATE pay; EXECUTE pay(1)", "26000",
	)
}
