package resolver

import (
	"bytes"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/ncruces/go-sqlite3"
)

// This file reimplements SQLite's text functions so that the step limit bounds their running time.

// runInstr implements instr: the 1-based position of the second argument in the first, or 0 if it does not
// occur. Positions count characters, or bytes if both arguments are BLOBs.
func runInstr(_ *Session, ctx sqlite3.Context, args []datum) {
	if args[0].typ == sqlite3.BLOB && args[1].typ == sqlite3.BLOB {
		ctx.ResultInt(1 + bytes.Index(args[0].bytes, args[1].bytes))
		return
	}
	text := args[0].text()
	at := strings.Index(text, args[1].text())
	if at > 0 {
		at = utf8.RuneCountInString(text[:at])
	}
	ctx.ResultInt(1 + at)
}

func runReplace(s *Session, ctx sqlite3.Context, args []datum) {
	text, from, to := args[0].text(), args[1].text(), args[2].text()
	if from == "" {
		ctx.ResultText(text)
		return
	}
	grown := int64(len(text)) + int64(strings.Count(text, from))*int64(len(to)-len(from))
	if grown > int64(s.lengthBytes) {
		ctx.ResultError(sqlite3.TOOBIG)
		return
	}
	ctx.ResultText(strings.ReplaceAll(text, from, to))
}

func trim(cut func(s, set string) string) func(*Session, sqlite3.Context, []datum) {
	return func(s *Session, ctx sqlite3.Context, args []datum) {
		set := " "
		if len(args) > 1 {
			set = args[1].text()
		}
		text := args[0].text()
		steps := int64(len(text)) * int64(len(set)) / bytesPerStep
		if len(set) > 1 && !s.charge(ctx, int(min(steps, math.MaxInt/2))) {
			return
		}
		ctx.ResultText(cut(text, set))
	}
}

// runLike implements `text LIKE pattern ESCAPE escape`: % matches any characters, _ matches one, and ASCII
// letters match in either case. A BLOB matches nothing.
func runLike(s *Session, ctx sqlite3.Context, args []datum) {
	escape := rune(-1)
	if len(args) > 2 {
		e := args[2].text()
		if utf8.RuneCountInString(e) != 1 {
			s.stop(ctx, ErrRun, "ESCAPE needs exactly one character")
			return
		}
		escape, _ = utf8.DecodeRuneInString(e)
	}
	if args[0].typ == sqlite3.BLOB || args[1].typ == sqlite3.BLOB {
		ctx.ResultBool(false)
		return
	}
	pattern, ok := readPattern(args[0].text(), escape)
	text := []rune(args[1].text())
	work, most := 0, (s.maxSteps-s.spent)*bytesPerStep
	ok = ok && matchLike(pattern, text, &work, most)
	if s.charge(ctx, (work+bytesPerStep-1)/bytesPerStep) {
		ctx.ResultBool(ok)
	}
}

// patternChar is a character of a pattern.
type patternChar struct {
	kind byte // '%', '_', or 0 for a literal
	char rune
}

// readPattern parses a LIKE pattern. It returns false if the pattern ends with the escape character, in which
// case it matches nothing.
func readPattern(pattern string, escape rune) ([]patternChar, bool) {
	var marks []patternChar
	literal := false
	for _, c := range pattern {
		switch {
		case literal:
			marks = append(marks, patternChar{char: lower(c)})
			literal = false
		case c == escape:
			literal = true
		case c == '%', c == '_':
			marks = append(marks, patternChar{kind: byte(c)})
		default:
			marks = append(marks, patternChar{char: lower(c)})
		}
	}
	return marks, !literal
}

func lower(c rune) rune {
	if c >= 'A' && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// matchLike reports whether text matches pattern. After a mismatch it backtracks to the last %, so it makes
// at most len(pattern)*len(text) comparisons. It counts the comparisons in *work, and gives up once *work
// exceeds the argument most.
func matchLike(pattern []patternChar, text []rune, work *int, most int) bool {
	p, t := 0, 0
	star, from := -1, 0
	for t < len(text) && *work <= most {
		*work++
		switch {
		case p < len(pattern) && pattern[p].kind == '%':
			star, from = p, t
			p++
		case p < len(pattern) && (pattern[p].kind == '_' || pattern[p].kind == 0 && pattern[p].char == lower(text[t])):
			p++
			t++
		case star >= 0:
			from++
			p, t = star+1, from
		default:
			return false
		}
	}
	for p < len(pattern) && pattern[p].kind == '%' {
		p++
	}
	return p == len(pattern)
}
