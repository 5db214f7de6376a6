package lexer

import (
	"strings"
	"testing"
)

func TestBatchesCoverTheRows(t *testing.T) {
	const head, tail = "INSERT INTO t (a, b) VALUES ", " ON CONFLICT (a) DO NOTHING"
	rows := strings.Repeat("(f(1, 2), '),;('),", 10_000) + "(0, 0)"
	source := " " + head + rows + tail + "; SELECT 1"

	o := SQLite.Outline(source, 0)
	var parts []string
	for _, b := range o.Batches {
		parts = append(parts, source[b.From:b.To])
	}
	if len(parts) < 2 || strings.Join(parts, ",") != rows {
		t.Errorf("%d batches do not add up to the rows", len(parts))
	}
	if source[o.From:o.To] != head+rows+tail || source[o.Next:] != " SELECT 1" || o.RowsAt != 1+len(head) || o.Tokens > batchTokens+100 {
		t.Errorf("the statement is %v with %d tokens, its rows begin at %d, and the next one at %d", o.Span, o.Tokens, o.RowsAt, o.Next)
	}
}

func TestOnlyPlainInsertsHaveBatches(t *testing.T) {
	rows := strings.Repeat("(1),", batchTokens) + "(1)"
	for _, sql := range []string{
		"INSERT INTO t VALUES (1), (2)", "VALUES " + rows, "INSERT INTO t VALUES " + rows + " LIMIT 1",
		"INSERT INTO t VALUES " + rows + " UNION SELECT 1", "INSERT INTO t SELECT 1 UNION VALUES " + rows,
		"INSERT INTO t VALUES " + rows + ", (?)", "INSERT INTO t VALUES " + rows + ",", "INSERT INTO t VALUES " + rows + ", (1",
		"INSERT INTO t /*" + strings.Repeat(" ", maxHeadBytes) + "*/ VALUES " + rows,
	} {
		if o := SQLite.Outline(sql, 0); o.Batches != nil {
			t.Errorf("%.40s ... %s has %d batches", sql, sql[len(sql)-15:], len(o.Batches))
		}
	}
}

func TestCursorIsBounded(t *testing.T) {
	source := strings.Repeat(",", MaxTokens+1)
	if _, ok := SQLite.Cursor(source); ok {
		t.Error("too many tokens are accepted")
	}
	if c, ok := SQLite.Cursor(source, Span{1, len(source)}); !ok || len(c.Tokens) != MaxTokens+1 {
		t.Errorf("the longest statement has %d tokens", len(c.Tokens))
	}
}
