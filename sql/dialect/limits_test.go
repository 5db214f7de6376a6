package dialect

import (
	"errors"
	"strings"
	"testing"

	"aergo/sql/lexer"
)

// longView is a catalogue in which every table is a view of 20,000 tokens.
type longView struct{ Catalogue }

func (longView) Function(string) (*Table, error) { return nil, nil }

func (longView) Table(name, _ string, _ bool) (*Table, error) {
	return &Table{Name: name, View: "SELECT 1 IN (1" + strings.Repeat(",1", 10_000) + ") AS a"}, nil
}

func TestStatementsThatGrowAreRefused(t *testing.T) {
	for _, sql := range []string{
		"SELECT 1 IN (1" + strings.Repeat(",1", lexer.MaxTokens/2) + ")",
		strings.Repeat("SELECT *, * FROM (", 22) + "SELECT 1" + strings.Repeat(")", 22),
		"SELECT 1 FROM v" + strings.Repeat(", v", 20),
		strings.Repeat("SELECT (", 50) + "'" + strings.Repeat("x", 1<<20) + "'" + strings.Repeat(")", 50), // the text names each column
		strings.Repeat("SELECT 1;", lexer.MaxTokens/2),
	} {
		script, _, err := Parse(sql)
		if err == nil {
			_, err = script[0].Write(longView{}, false)
		}
		if !errors.Is(err, ErrLimit) {
			t.Errorf("%.40s: %v", sql, err)
		}
	}
}

func TestChainsInSubqueriesAreBounded(t *testing.T) {
	script, _, err := Parse("SELECT " + strings.Repeat("(SELECT ", 10) + "1" + strings.Repeat(strings.Repeat("+1", 800)+")", 10))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := script[0].Write(longView{}, false); err == nil || !strings.Contains(err.Error(), "chained") {
		t.Errorf("got %v", err)
	}
}

func (longView) History(string, []string, string) (*Table, error) { return nil, nil }
