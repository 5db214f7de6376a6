package sqlshell

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

// session configures a scripted run of the shell. Its play method types the input, and returns the terminal's
// output and the statements that were run.
type session struct {
	run     func(ctx context.Context, s Statement) error
	history string
}

func (s session) play(t *testing.T, typed ...string) (shown string, ran []Statement) {
	t.Helper()
	var out bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		in, keyboard := io.Pipe()
		done := make(chan error, 1)
		go func() {
			done <- Run(t.Context(), Options{
				In: in, Out: &out, HistoryFile: s.history,
				Run: func(ctx context.Context, w io.Writer, statement Statement) error {
					ran = append(ran, statement)
					if s.run != nil {
						return s.run(ctx, statement)
					}
					_, err := fmt.Fprintf(w, "ran %s\n", statement.SQL)
					return err
				},
				Problem: func(w io.Writer, err error) { fmt.Fprintf(w, "error: %v\n", err) },
				Tables: func(context.Context) ([]Table, error) {
					return []Table{{"orders", []string{"id", "customer", "amount"}}, {"odd name", []string{"a b"}}}, nil
				},
			})
		}()
		for _, text := range typed {
			_, _ = io.WriteString(keyboard, text)
			synctest.Wait() // wait until the shell has consumed the text
		}
		keyboard.Close()
		if err := <-done; err != nil {
			t.Errorf("%q: %v", typed, err)
		}
	})
	return out.String(), ran
}

func statements(ran []Statement) []string {
	var all []string
	for _, s := range ran {
		all = append(all, s.SQL)
	}
	return all
}

func TestShellRunsTypedStatementsWhenComplete(t *testing.T) {
	for _, c := range []struct {
		typed []string
		want  []string
	}{
		{[]string{"SELECT 1;\r"}, []string{"SELECT 1;"}},
		{[]string{"SELECT 1\r", "FROM t\r", ";\r"}, []string{"SELECT 1\nFROM t\n;"}},
		{[]string{"SELECT 1; SELECT 2; SELECT\r", "3;\r"}, []string{"SELECT 1;", "SELECT 2;", "SELECT\n3;"}},
		{[]string{"SELECT 'a;\r", "b'; -- the end;\r"}, []string{"SELECT 'a;\nb';"}},
		{[]string{"SELECT \"a;b\", 'it''s;' /* ; */;\r"}, []string{"SELECT \"a;b\", 'it''s;' /* ; */;"}},
		{[]string{"-- nothing\r", "\r", ";\r", "/* a\r", "b */ SELECT 1;\r"}, []string{"/* a\nb */ SELECT 1;"}},
		{[]string{"SELECT 2\x7f1;\r"}, []string{"SELECT 1;"}},
		{[]string{"ELECT 1;\x01S\r"}, []string{"SELECT 1;"}},
		{[]string{"DELETE\r", "FROM t\x03", "SELECT 1;\r"}, []string{"SELECT 1;"}},
		{[]string{"SELECT 1;\r", "\x1b[A\r"}, []string{"SELECT 1;", "SELECT 1;"}},
		{[]string{"\x1b[200~SELECT\t1;\rSELECT 2;\r\x1b[201~"}, []string{"SELECT\t1;", "SELECT 2;"}},
		{[]string{"SELECT 1;\r", "\x04", "SELECT 2;\r"}, []string{"SELECT 1;"}},
		{[]string{".quit\r", "SELECT 2;\r"}, nil},
		{[]string{"exit;\r", "SELECT 2;\r"}, nil},
	} {
		if _, ran := (session{}).play(t, c.typed...); !slices.Equal(statements(ran), c.want) {
			t.Errorf("%q\n got %q\nwant %q", c.typed, statements(ran), c.want)
		}
	}
}

// TestTransactionCarriesEarlierChangesUntilCommitOrRollback checks that each statement of a transaction runs
// after the transaction's earlier changes, and that only COMMIT makes the changes permanent.
func TestTransactionCarriesEarlierChangesUntilCommitOrRollback(t *testing.T) {
	_, ran := session{run: func(_ context.Context, s Statement) error {
		if strings.HasPrefix(s.SQL, "BAD") {
			return errors.New("no")
		}
		return nil
	}}.play(t, "BEGIN;\r", "UPDATE a;\r", "SELECT 1;\r", "BAD;\r", "WITH c DELETE b;\r",
		"COMMIT;\r", "BEGIN;\r", "DELETE c;\r", "ROLLBACK;\r", "SELECT 2;\r")
	want := []Statement{
		{"BEGIN;", "", true}, {"UPDATE a;", "BEGIN;", true}, {"SELECT 1;", "BEGIN;\nUPDATE a;", true}, {"BAD;", "BEGIN;\nUPDATE a;", true},
		{"WITH c DELETE b;", "BEGIN;\nUPDATE a;", true}, {"COMMIT;", "BEGIN;\nUPDATE a;\nWITH c DELETE b;", false},
		{"BEGIN;", "", true}, {"DELETE c;", "BEGIN;", true},
		{"SELECT 2;", "", false},
	}
	if !slices.Equal(ran, want) {
		t.Errorf(" got %+v\nwant %+v", ran, want)
	}
}

// TestInterruptCancelsStatementAndDiscardsTypedAheadInput checks that Ctrl-C cancels a statement that would
// never end. Input typed ahead of Ctrl-C is discarded, and input typed after it is run.
func TestInterruptCancelsStatementAndDiscardsTypedAheadInput(t *testing.T) {
	shown, ran := session{run: func(ctx context.Context, s Statement) error {
		if s.SQL == "SELECT 1;" {
			return nil
		}
		<-ctx.Done()
		return ctx.Err()
	}}.play(t, "SELECT forever;\r", "DELETE x;\r\x03SELECT 1;\r")
	if want := []string{"SELECT forever;", "SELECT 1;"}; !slices.Equal(statements(ran), want) {
		t.Errorf("ran %q, want %q", statements(ran), want)
	}
	if !strings.Contains(shown, "error: context canceled\r\n") {
		t.Errorf("shows %q", shown)
	}
}

func TestTabCompletesKeywordsTablesAndColumns(t *testing.T) {
	for typed, want := range map[string]string{
		"sel\t1;\r":                         "select 1;",
		"SEL\t1;\r":                         "SELECT 1;",
		"SELECT cu\tFROM ord\t;\r":          "SELECT customer FROM orders ;",
		"SELECT orders.am\t;\r":             "SELECT orders.amount ;",
		"SELECT * FROM \"odd\t;\r":          "SELECT * FROM \"odd name\" ;",
		"SELECT * FROM aergo_l\t;\r":        "SELECT * FROM aergo_log ;",
		"SELECT zzz\t;\r":                   "SELECT zzz;",
		"SELECT i FROM orders GRO\tBY 1;\r": "SELECT i FROM orders GROUP BY 1;",
	} {
		if _, ran := (session{}).play(t, typed, "\x03"); len(ran) != 1 || ran[0].SQL != want {
			t.Errorf("%q runs %q, want %q", typed, statements(ran), want)
		}
	}
	shown, _ := session{}.play(t, "SELECT orders.\t")
	if !strings.Contains(shown, "id  customer  amount") {
		t.Errorf("shows %q", shown)
	}
}

func TestDotCommandsPrintAnswersWithoutRunningSQL(t *testing.T) {
	shown, ran := session{}.play(t, ".tables\r", ".help\r", ".nothing\r")
	for _, want := range []string{"orders (id, customer, amount)\r\n", "Ctrl-C cancels a statement.\r\n", "Unknown command .nothing"} {
		if !strings.Contains(shown, want) {
			t.Errorf("shows %q, and not %q", shown, want)
		}
	}
	if len(ran) > 0 {
		t.Errorf("ran %q", statements(ran))
	}
}

// TestShellRecallsEarlierSessions checks that a later shell can recall the statements of an earlier one.
func TestShellRecallsEarlierSessions(t *testing.T) {
	file := filepath.Join(t.TempDir(), "state", "history")
	session{history: file}.play(t, "SELECT 1 -- one\r", "  FROM t;\r", "SELECT 2;\r", "SELECT 2;\r", "SELECT 'a\r", "b';\r")
	_, ran := session{history: file}.play(t, "\x1b[A\x1b[A\r")
	if want := []string{"SELECT 1 FROM t;"}; !slices.Equal(statements(ran), want) {
		t.Errorf("ran %q, want %q", statements(ran), want)
	}
	info, err := os.Stat(file)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if err := os.WriteFile(file, []byte(strings.Repeat("SELECT 3;\nSELECT 4;\n", maxHistory)), 0o600); err != nil {
		t.Fatal(err)
	}
	if h := readHistory(file); h.Len() != maxHistory || h.At(0) != "SELECT 4;" {
		t.Errorf("%d statements, the last is %s", h.Len(), h.At(0))
	}
}
