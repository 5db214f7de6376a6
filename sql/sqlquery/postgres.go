package sqlquery

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
	"aergo/table/value"
)

// registerPostgres gives SQLite the date and text functions that Postgres tools use. Each returns NULL if
// an argument is NULL. The Postgres port of aergo 0.3 stored views that call date_add, like_as_glob and the
// like. These are not the functions of package pgtype, which keeps only microseconds and reads more patterns.
func (s *Session) registerPostgres() (err error) {
	add := func(name string, arguments int, do func(args []sqlite3.Value) (any, error)) {
		if err == nil {
			err = s.conn.CreateFunction(name, arguments, pure, s.strictFunction(do))
		}
	}

	for _, t := range [...]value.Type{value.TypeDate, value.TypeTime, value.TypeTimestamp, value.TypeTimestampZ} {
		add("as_"+t.String(), 1, withTimeArgument(0, func(at time.Time, typ value.Type, _ []sqlite3.Value) (any, error) {
			if typ == value.TypeTime && t != typ {
				return nil, badArgument(dialect.OtherMistake, "give a date with the time, as in '2024-01-31 14:30:00'",
					"a time has no date")
			}
			return formatTimeResult(at, t, nil)
		}))
	}
	add("date_trunc", 2, withTimeArgument(1, func(at time.Time, typ value.Type, args []sqlite3.Value) (any, error) {
		at, err := TruncateTime(at, args[0].Text())
		return formatTimeResult(at, withTime(typ), err)
	}))
	add("date_add", 3, withTimeArgument(0, sqlAddInterval))
	add("date_part", 2, withTimeArgument(1, func(at time.Time, _ value.Type, args []sqlite3.Value) (any, error) {
		n, err := TimeField(at, args[0].Text())
		return string(n.Append(nil)), err
	}))
	add("to_char", 2, withTimeArgument(0, func(at time.Time, _ value.Type, args []sqlite3.Value) (any, error) {
		return FormatTime(at, args[1].Text())
	}))
	add("timezone", 2, withTimeArgument(1, inZone()))
	add("to_timestamp", 1, sqlFromEpoch)
	add("regexp_like", 3, newRegexpLike())
	add("like_as_glob", 3, likeAsGlob)
	add("split_part", 3, splitPart)
	return err
}

// strictFunction adapts a function that returns a string or a bool for SQLite. The result is NULL if any
// argument is NULL.
func (s *Session) strictFunction(do func(args []sqlite3.Value) (any, error)) sqlite3.ScalarFunction {
	return func(to sqlite3.Context, args ...sqlite3.Value) {
		for _, a := range args {
			if a.Type() == sqlite3.NULL {
				return
			}
		}
		result, err := do(args)
		if text, isText := result.(string); err != nil {
			s.reject(to, err)
		} else if isText {
			to.ResultText(text)
		} else {
			to.ResultBool(result == true)
		}
	}
}

// dateFunction is a function that receives one of its arguments as a time in UTC, along with the date type of
// that argument's text.
type dateFunction func(at time.Time, is value.Type, args []sqlite3.Value) (any, error)

func withTimeArgument(argument int, do dateFunction) func(args []sqlite3.Value) (any, error) {
	return func(args []sqlite3.Value) (any, error) {
		at, typ, ok := value.ParseDate(args[argument].RawText())
		if !ok {
			return nil, badArgument(dialect.BadDate, "write it as in '2024-01-31' or '2024-01-31 14:30:00', or exclude such rows with WHERE",
				"'%.40s' is not a date or time in ISO 8601", args[argument].Text())
		}
		return do(at.UTC(), typ, args)
	}
}

func formatTimeResult(at time.Time, t value.Type, err error) (any, error) {
	if err == nil && (at.Year() < 1 || at.Year() > 9999) {
		err = ErrDateRange
	}
	return string(value.AppendDate(nil, t, at)), err
}

// withTime returns the result type for a computation on a value of the date type t: a date becomes a
// timestamp.
func withTime(t value.Type) value.Type {
	if t == value.TypeDate {
		return value.TypeTimestamp
	}
	return t
}

func sqlAddInterval(at time.Time, typ value.Type, args []sqlite3.Value) (any, error) {
	times, err := numberOf(args[2])
	if err == nil {
		at, err = AddInterval(at, args[1].Text(), times)
	}
	return formatTimeResult(at, withTime(typ), err)
}

func sqlFromEpoch(args []sqlite3.Value) (any, error) {
	var at time.Time
	seconds, err := numberOf(args[0])
	if err == nil {
		at, err = TimeFromEpoch(seconds)
	}
	return formatTimeResult(at, value.TypeTimestampZ, err)
}

// inZone returns the implementation of AT TIME ZONE, which converts an instant to the local time in a zone,
// or a local time to an instant.
func inZone() dateFunction {
	zone := time.UTC
	return func(at time.Time, typ value.Type, args []sqlite3.Value) (any, error) {
		if name := args[0].Text(); !strings.EqualFold(name, zone.String()) {
			found, err := time.LoadLocation(name)
			if err != nil || found == time.Local {
				return nil, fmt.Errorf("unknown time zone %.40q", name)
			}
			zone = found
		}

		if typ != value.TypeTimestamp {
			return formatTimeResult(at.In(zone), value.TypeTimestamp, nil)
		}
		at = time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second(), at.Nanosecond(), zone)
		return formatTimeResult(at.UTC(), value.TypeTimestampZ, nil)
	}
}

// maxPatternBytes bounds a pattern, whose compiled form is far larger.
const maxPatternBytes = 256 << 10

func checkPattern(pattern sqlite3.Value) error {
	if len(pattern.RawText()) > maxPatternBytes {
		return badArgument(dialect.TooComplex, "use a shorter pattern, or several joined with OR",
			"the pattern has more than %d KiB", maxPatternBytes>>10)
	}
	return nil
}

// newRegexpLike returns regexp_like(text, pattern, flags), which keeps the last pattern compiled.
func newRegexpLike() func(args []sqlite3.Value) (any, error) {
	var compiled *regexp.Regexp
	return func(args []sqlite3.Value) (_ any, err error) {
		if err := checkPattern(args[1]); err != nil {
			return nil, err
		}
		if source := "(?s" + args[2].Text() + ")" + args[1].Text(); compiled == nil || compiled.String() != source {
			if compiled, err = regexp.Compile(source); err != nil {
				return nil, err
			}
		}
		return compiled.Match(args[0].RawText()), nil
	}
}

// likeAsGlob converts a LIKE pattern to a GLOB pattern. Its arguments are the pattern, the escape character,
// and the flag i for ignoring case.
func likeAsGlob(args []sqlite3.Value) (any, error) {
	if err := checkPattern(args[0]); err != nil {
		return nil, err
	}
	escape, anyCase := args[1].Text(), args[2].Text() == "i"

	var b strings.Builder
	escaped := false
	for _, r := range args[0].Text() {
		switch {
		case !escaped && string(r) == escape:
			escaped = true
			continue
		case !escaped && r == '%':
			b.WriteByte('*')
		case !escaped && r == '_':
			b.WriteByte('?')
		case anyCase && unicode.SimpleFold(r) != r:
			b.WriteString("[" + string([]rune{r, unicode.ToLower(r), unicode.ToUpper(r)}) + "]")
		case strings.ContainsRune("*?[", r):
			b.WriteString("[" + string(r) + "]")
		default:
			b.WriteRune(r)
		}
		escaped = false
	}
	if escaped {
		return nil, badArgument(dialect.OtherMistake, "double the escape character to match it, or remove it",
			"the LIKE pattern ends with its escape character")
	}
	return b.String(), nil
}

// splitPart returns the nth part of a text between separators, from 1.
func splitPart(args []sqlite3.Value) (any, error) {
	text, separator, n := args[0].Text(), args[1].Text(), args[2].Int64()
	if n < 1 {
		return nil, badArgument(dialect.OtherMistake, "use 1 for the first part, as in split_part('a,b', ',', 1)",
			"split_part numbers the parts from 1")
	}
	for part := range strings.SplitSeq(text, cmp.Or(separator, text+".")) {
		n--
		if n == 0 {
			return part, nil
		}
	}
	return "", nil
}
