//go:build clients

package postgres

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/differential"
	"aergo/internal/test/must"
	"aergo/internal/test/pgcluster"
	"aergo/internal/test/random"
)

var (
	statementCount = flag.Int("statements", 3000, "how many random statements TestSameAnswersAsPostgres compares")
	scriptPath     = flag.String("script", "testdata/analyst.sql", "the statements that TestSameAnswersAsPostgres compares first")
)

const (
	statementsPerRound = 250
	maxRefusedPercent  = 3 // otherwise refusing everything would pass
)

// TestSameAnswersAsPostgres runs a script and random statements on aergo and on Debian's PostgreSQL 15, and
// compares the answers. With -v it lists the statements that aergo refuses.
func TestSameAnswersAsPostgres(t *testing.T) {
	address := pgcluster.Start(t)
	var counts [differential.Different + 1]atomic.Int64
	t.Run("all", func(t *testing.T) { // returns when its parallel subtests have ended
		t.Run("script", func(t *testing.T) {
			t.Parallel()
			pair, _ := newPair(t, address, "script")
			checkRecord(t, pair.Postgres)
			compareScript(t, pair)
		})
		random.Each(t, *statementCount/statementsPerRound, func(t *testing.T, seed uint64) {
			t.Parallel()
			compareRound(t, address, seed, func(o differential.Outcome) { counts[o].Add(1) })
		})
	})

	rows, empty, failed := counts[differential.SameRows].Load(), counts[differential.SameEmpty].Load(), counts[differential.SameError].Load()
	refused, different := counts[differential.Refused].Load(), counts[differential.Different].Load()
	total := rows + empty + failed + refused + different
	t.Logf("%d statements: %d with the same rows, %d with none, %d with the same error, %d refused, %d different",
		total, rows, empty, failed, refused, different)
	if total >= 1000 && (100*refused > maxRefusedPercent*total || 2*rows < total) {
		t.Errorf("over %d%% of the statements were refused, or under half had rows", maxRefusedPercent)
	}
}

func compareRound(t *testing.T, address string, seed uint64, count func(differential.Outcome)) {
	pair, w := newPair(t, address, fmt.Sprint("round", seed))
	setup, statements := differential.Round(seed, statementsPerRound)
	for _, conn := range [...]*pgconn.PgConn{pair.Postgres, pair.Aergo} {
		_, err := conn.Exec(t.Context(), strings.Join(setup, ";\n")).ReadAll()
		must.Do(t, err)
	}
	w.commit()

	for _, st := range statements {
		outcome, report := pair.Compare(t.Context(), st)
		count(outcome)
		if outcome == differential.Different {
			t.Errorf("different [%s]: %s", st.Family, report)
		} else if outcome == differential.Refused {
			t.Logf("refused [%s]: %s", st.Family, report)
		}
	}
}

// newPair connects to a new repository, and to a new schema in Postgres.
func newPair(t *testing.T, address, schema string) (differential.Pair, *world) {
	conn, err := pgconn.Connect(t.Context(), address)
	must.Do(t, err)
	t.Cleanup(func() { conn.Conn().Close() })
	_, err = conn.Exec(t.Context(), "CREATE SCHEMA "+schema+"; SET search_path = "+schema).ReadAll()
	must.Do(t, err)

	w := newWorld(t)
	return differential.Pair{Aergo: w.connect("shop").PgConn(), Postgres: conn}, w
}

// checkRecord checks the expected answers of the tests in sql/pgtype against a real Postgres.
func checkRecord(t *testing.T, conn *pgconn.PgConn) {
	text, err := os.ReadFile("../../sql/pgtype/testdata/answers.tsv")
	must.Do(t, err)
	differential.Ask(t.Context(), conn, differential.Statement{SQL: "SET TIME ZONE 'Europe/Berlin'"})
	for line := range strings.Lines(string(text)) {
		expression, want, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		a := differential.Ask(t.Context(), conn, differential.Statement{SQL: "SELECT " + expression, IsOrdered: true})
		if got := a.Code + strings.Join(a.Rows, " ; "); got != want {
			t.Errorf("Postgres answers %s with %s, not %s", expression, got, want)
		}
	}
	differential.Ask(t.Context(), conn, differential.Statement{SQL: "RESET TIME ZONE"})
}

// compareScript compares the answers to the script's statements, each of which ends with a semicolon at the
// end of a line. aergo must refuse none of them. Rows are compared in order if the statement has a top-level
// ORDER BY.
func compareScript(t *testing.T, pair differential.Pair) {
	text, err := os.ReadFile(*scriptPath)
	must.Do(t, err)
	for sql := range strings.SplitSeq(strings.TrimSuffix(string(text), ";\n"), ";\n") {
		_, order, hasOrder := strings.Cut(sql[max(strings.LastIndex(sql, " ORDER BY "), 0):], " ORDER BY ")
		st := differential.Statement{SQL: sql, IsPrepared: true, IsOrdered: hasOrder && strings.Count(order, "(") == strings.Count(order, ")")}
		if outcome, report := pair.Compare(t.Context(), st); outcome >= differential.Refused {
			t.Error(fmt.Sprint([]string{"refused", "different"}[outcome-differential.Refused], " [script]: ", report))
		}
	}
}
