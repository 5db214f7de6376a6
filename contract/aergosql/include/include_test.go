package include_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"aergo/contract/aergosql/include"
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/test/must"
)

func expand(source string, files map[string]string) (include.Source, error) {
	return include.Expand("main.sql", source, func(path string) ([]byte, error) {
		text, ok := files[path]
		if !ok {
			return nil, os.ErrNotExist
		}
		return []byte(text), nil
	})
}

func TestEachLineKnowsItsFile(t *testing.T) {
	files := map[string]string{
		"lib/a.sql": "-- lib/a.sql 1\nINCLUDE '../b.sql';\n-- lib/a.sql 3\nCREATE FUNCTION a() AS END;\n",
		"b.sql":     "-- b.sql 1\r\nCREATE FUNCTION b() AS RETURN '\nINCLUDE ''no'';\n'; END; -- b.sql 4",
	}
	s, err := expand("--  1\ninclude 'lib/a.sql'; -- why\n--  3\nINCLUDE 'b.sql';\n--  5\nCREATE FUNCTION c() AS END;", files)
	must.Do(t, err)

	found := 0
	for i, line := range strings.Split(s.Text, "\n") {
		file, within := s.Locate(i + 1)
		if strings.HasSuffix(strings.TrimSpace(line), fmt.Sprint("-- ", file, " ", within)) {
			found++
		}
	}
	p, err := syntax.Parse(s.Text, syntax.Second)
	must.Do(t, err)
	if found != 7 || len(p.Functions) != 3 || p.Comment != "1" || p.Functions[0].Head.Comment != "b.sql 1" {
		t.Errorf("%d lines are found, with the comment %q, in\n%s", found, p.Comment, s.Text)
	}

	again, err := expand(s.Text, nil)
	if err != nil || again.Text != s.Text || again.DescribeLine(4) != "line 4" {
		t.Errorf("it is set again as %q: %v", again.Text, err)
	}
	wrong := fmt.Errorf("contract: %w", &lang.Error{Line: 6, Column: 2, Message: "no"})
	if got := s.Explain(wrong); got.Error() != "contract: b.sql, line 2, column 2: no" || !errors.Is(got, wrong) {
		t.Error(got)
	}
}

func TestExpandRejectsInvalidIncludes(t *testing.T) {
	files := map[string]string{
		"a": "\nINCLUDE 'b';", "b": "INCLUDE './a';", "back": "INCLUDE 'main.sql';", "half": strings.Repeat(" ", syntax.MaxSourceBytes/2),
	}
	files["other half"], files["open"] = files["half"], "/* no end"
	many := ""
	for i := range 65 {
		files[fmt.Sprint(i)], many = "", many+fmt.Sprintf("INCLUDE '%d';\n", i)
	}
	for source, want := range map[string]string{
		"INCLUDE 'a';":                           "b, line 1, column 1: a includes itself: main.sql includes a includes b includes a",
		"INCLUDE 'back';":                        "main.sql includes itself",
		"\nINCLUDE 'none';":                      "line 2, column 1: none cannot be read",
		"INCLUDE '/a';":                          "not a relative path",
		"INCLUDE 'a'":                            "on its own line",
		"INCLUDE '0'; INCLUDE '1';":              "on its own line",
		"INCLUDE 'open';\n/* */":                 "open, line 1, column 10: unterminated comment",
		"INCLUDE 'half';\nINCLUDE 'other half';": "larger than 49152 bytes",
		many:                                     "line 65, column 1: a contract can include at most 64 files",
	} {
		if _, err := expand(source, files); !errors.Is(err, lang.ErrProgram) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, want %s", source, err, want)
		}
	}
}

// FuzzExpand expands arbitrary sources. Expanding a result that parses must not change it.
func FuzzExpand(f *testing.F) {
	f.Add("INCLUDE 'a';\nCREATE FUNCTION f() AS END;", "CREATE TABLE t (id TEXT PRIMARY KEY);")
	f.Fuzz(func(t *testing.T, source, a string) {
		s, err := expand(source, map[string]string{"a": a})
		if err != nil {
			if !errors.Is(err, lang.ErrProgram) {
				t.Fatal(err)
			}
			return
		}
		s.DescribeLine(3)
		if _, err := syntax.Parse(s.Text, syntax.Second); err != nil {
			return
		}
		if again, err := expand(s.Text, nil); err != nil || again.Text != s.Text {
			t.Fatalf("%q is expanded again: %v", s.Text, err)
		}
	})
}
