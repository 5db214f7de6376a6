package command

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

var commands = map[string]Command{
	"select 1": nil,
	"START TRANSACTION ISOLATION LEVEL READ COMMITTED, READ ONLY NOT DEFERRABLE": Begin{Modes{"read committed", "on"}},
	"SET SESSION CHARACTERISTICS AS TRANSACTION READ WRITE":                      SetModes{Modes{ReadOnly: "off"}, true},

	"commit work and chain":                          End{Commits: true, Chains: true},
	`/* a */ ROLLBACK TO "A ""b"`:                    Return{`A "b`},
	`SET LOCAL "TimeZone" = -1.5`:                    Set{Name: "timezone", Value: "-1.5", IsLocal: true, Tag: "SET"},
	`SET a.b TO E'\t''\'', $x$'$x$`:                  Set{Name: "a.b", Value: "\t'', '", Tag: "SET"},
	"SET SESSION AUTHORIZATION DEFAULT":              Set{Name: "session_authorization", IsDefault: true, Tag: "SET"},
	`SET a.b = E'\xc3\xa4'`:                          Set{Name: "a.b", Value: "ä", Tag: "SET"},
	"SET statement_timeout=5S":                       Set{Name: "statement_timeout", Value: "5s", Tag: "SET"},
	"SET TIME ZONE INTERVAL '-05:30' HOUR TO MINUTE": Set{Name: "timezone", Value: "<-05:30>+05:30", Tag: "SET"},
	`SET search_path = '$user', public`:              Set{Name: "search_path", Value: `"$user", public`, Tag: "SET"},
	"SET CONSTRAINTS public.a, b DEFERRED":           Constraints{Names: []string{"a", "b"}, IsDeferred: true},
	"LOCK ONLY a IN SHARE MODE NOWAIT":               Lock{Tables: []string{"a"}, StopsWriters: true, IsShared: true, NoWait: true},
	"VACUUM (FULL) a (x), b":                         Nothing{Tag: "VACUUM", Tables: []string{"a", "b"}},
	"RESET ALL":                                      Set{IsDefault: true, Tag: "RESET"},
	"DEALLOCATE PREPARE ALL":                         Deallocate{},
	"FETCH FORWARD ALL FROM c":                       Fetch{Name: "c"},
	"DECLARE c CURSOR FOR VALUES (')')":              Declare{Name: "c", Query: "VALUES (')')"},
	"COPY (SELECT (1)) TO STDOUT":                    Copy{Query: "SELECT (1)", Options: map[string]string{}},
	`COPY a."B" (x, y) FROM STDIN CSV`:               Copy{IsFrom: true, Table: `a."B"`, Columns: []string{"x", "y"}, Options: map[string]string{"format": "csv"}},
	"COPY t TO STDOUT (HEADER, NULL '')":             Copy{Table: "t", Options: map[string]string{"header": "true", "null": ""}},
}

func TestParse(t *testing.T) {
	for sql, want := range commands {
		if got, err := Parse(sql); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %#v, %v", sql, got, err)
		}
	}
	for _, sql := range []string{
		"BEGIN x", "SET", "SET a = 'b", "COPY", "COPY t FROM 'file'", "COPY (x) FROM STDIN", "FETCH -1 c", `CLOSE ""`,
		"SET TIME ZONE INTERVAL '5'", "SET TIME ZONE INTERVAL '5:61'", "LOCK a IN ROW MODE",
	} {
		if got, err := Parse(sql); err == nil {
			t.Errorf("%s is read as %#v", sql, got)
		}
	}
}

func split(script string) (all []string) {
	for sql, at := Cut(script, 0); sql != ""; sql, at = Cut(script, at+len(sql)) {
		all = append(all, sql)
	}
	return all
}

func TestSplitIgnoresSemicolonsInQuotesAndComments(t *testing.T) {
	got := split("; a ';' \";\" -- ;\n b; /* ; */ ; $1; $t$;$$;$t$ E'\\';'; 'open ;")
	if want := []string{"a ';' \";\" -- ;\n b", "$1", "$t$;$$;$t$ E'\\';'", "'open ;"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestEveryVerbBeginsACommand(t *testing.T) {
	for _, verb := range verbs {
		if c, err := Parse(verb); c == nil && err == nil {
			t.Errorf("%s would be passed on as SQL", verb)
		}
	}
}

// FuzzParse checks that each statement cut from a script is cut again into only itself, and that Parse does
// not panic.
func FuzzParse(f *testing.F) {
	for sql := range commands {
		f.Add(sql)
	}
	f.Fuzz(func(t *testing.T, script string) {
		for _, sql := range split(script) {
			if again := split(sql); !strings.Contains(script, sql) || len(again) != 1 || again[0] != sql {
				t.Errorf("%q is cut into %q", sql, again)
			}
			_, _ = Parse(sql)
		}
	})
}
