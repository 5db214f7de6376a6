package dialect

import (
	"errors"
	"strings"
	"testing"

	"aergo/sql/lexer"
)

// fakeCatalogue is a catalogue in which every table except "missing" exists, with columns of most kinds.
type fakeCatalogue struct{}

func (fakeCatalogue) Table(name, _ string, each bool) (*Table, error) {
	if name == "missing" {
		return nil, errors.New("no such table")
	}
	return &Table{Name: name, Takes: each, Part: name == "wide", Columns: []Column{
		{Name: "id", Kind: Integer}, {Name: "price", Kind: Number, Odd: true}, {Name: "name", Kind: Text}, {Name: "paid", Kind: Bool},
		{Name: "tags", Kind: JSON}, {Name: "home.city", Kind: Any},
		{Name: "day", Kind: Date, Odd: true}, {Name: "at", Kind: TimestampZ},
	}}, nil
}

func (fakeCatalogue) Function(name string) (*Table, error) {
	if name != "json_each" {
		return nil, nil
	}
	return &Table{Name: name, Takes: true, Columns: []Column{{Name: "value", Kind: Unknown}}}, nil
}

func (fakeCatalogue) History(string, []string, string) (*Table, error) { return nil, nil }

func (fakeCatalogue) IsHidden(_, _ string) (bool, error) { return false, nil }

func (fakeCatalogue) Routine(_, _, _ string) (Routine, error) {
	return Routine{Arguments: 1, Result: Number}, nil
}

// FuzzScripts parses and rewrites a script as sqlquery does. Any input must either fail with an
// error that has a position, or yield exactly one SQLite statement for each of its statements.
func FuzzScripts(f *testing.F) {
	for _, script := range []string{
		`SELECT 'shop'.*, shop.'name', "home".city FROM shop, wide`,
		`SELECT from.*`,
		`SELECT rank() OVER (ROWS; SELECT 1)`,
		`SELECT count(*) FROM shop WHERE id >= 7; SELECT * FROM missing`,
		`SELECT DISTINCT name, avg(price) FILTER (WHERE paid) p FROM shop GROUP BY 1 HAVING p > 0.5 ORDER BY p NULLS LAST LIMIT 2, 3`,
		`SELECT * FROM shop AS OF 'HEAD~1' old FULL JOIN (shop NATURAL JOIN json_each(tags)) USING (id), shop AS OF old.name`,
		`WITH steps(n) AS NOT MATERIALIZED (VALUES (1) UNION SELECT n * 1.5 FROM steps) SELECT -n % 2 FROM steps EXCEPT SELECT 0x1f`,
		`SELECT sum(price) OVER w, rank() OVER (w ORDER BY id RANGE 2 PRECEDING) FROM shop WINDOW w AS (PARTITION BY paid)`,
		"SELECT CASE id WHEN 1 THEN x'0a' ELSE CAST(price AS decimal(9, 2)) END, tags ->> 0, `name` || [id] /* why */ FROM shop -- end",
		`SELECT round(price, 1), coalesce(price, id), json_array(price), iif(paid, 1e3, NULL), min(id, price), abs(id) FROM shop`,
		`SELECT 1 WHERE (1, 2) IN (SELECT id, price FROM shop) OR 3 NOT IN shop AND 'a' LIKE 'b' ESCAPE 'c' IS NOT DISTINCT FROM 4 BETWEEN 5 AND 6`,
		`SELECT token.balance(name), median(price), match_rank(shop, 'a') FROM shop WHERE shop MATCH 'a*' AND left NOT MATCH :b`,
	} {
		f.Add(script)
	}
	f.Fuzz(func(t *testing.T, script string) {
		statements, _, err := Parse(script)
		wantPosition(t, script, err)
		for _, s := range statements {
			for _, wide := range []bool{false, true} {
				q, err := s.Write(fakeCatalogue{}, wide)
				wantPosition(t, script, err)
				if err != nil {
					break
				}
				wantOneStatement(t, q.Text)
				wantPosition(t, script, q.ErrorAt(len(q.Text)/2, q.Help("shop.cost"), "refused by SQLite"))
			}
		}
	})
}

// wantPosition fails the test if err is not nil and has no position within the script.
func wantPosition(t *testing.T, script string, err error) {
	t.Helper()
	var at *Error
	if err != nil && (!errors.As(err, &at) || at.Line < 1 || at.Line > 1+strings.Count(script, "\n") || at.Column < 1) {
		t.Fatalf("the error has no place in the script: %v", err)
	}
}

// wantOneStatement fails the test if the SQL in written has a semicolon, a stray character, or an
// unterminated quote or comment.
func wantOneStatement(t *testing.T, written string) {
	t.Helper()
	for token := range lexer.SQLite.Tokens(written) {
		if token.Word == ";" || token.Kind >= lexer.Stray {
			t.Fatalf("%s is in %s", token.Text, written)
		}
	}
}
