package resolver

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"aergo/table"
	"aergo/table/value"
)

// casePrefix begins a test case in the comments of a source:
//
//	-- case: stock.count base {"count":10} ours {"count":8} theirs {"count":13} answers 11
//
// Each version of the row is a JSON object, or the word none. After theirs, "by NAME (ROLE)" may give the
// author of the incoming change, and "at OURS/THEIRS" the times of both changes in milliseconds. A case for a
// BROKEN rule has the word broken after the field, in place of base. The expected answer is a JSON value,
// "unset", "exclude: REASON", or "error: " followed by part of the message.

const casePrefix = "-- case:"

// CaseResult is a test case of a source with its outcome.
type CaseResult struct {
	Line      int // line in the source
	Case      string
	Want, Got string
	Steps     int
}

// Holds reports whether the test case has passed: the resolver's answer, t.Got, matches the expected answer,
// t.Want.
func (t CaseResult) Holds() bool {
	if part, isError := strings.CutPrefix(t.Want, "error: "); isError {
		return strings.HasPrefix(t.Got, "error: ") && strings.Contains(t.Got, part)
	}
	return t.Got == t.Want
}

// caseForm returns the regular expression that parses a resolver's test case.
func caseForm() *regexp.Regexp {
	return regexp.MustCompile(`^(\w+)\.([\w.]+)\s+(broken|base\s+(?:none|{.*?}))\s+ours\s+(none|{.*?})\s+theirs\s+(none|{.*?})` +
		`(?:\s+by\s+(\w+)\s+\((\w+)\))?(?:\s+at\s+(\d+)/(\d+))?\s+answers\s+(.*)$`)
}

// Try runs the cases in the comments of the resolver's source, in their order. It fails with
// an *Error about a comment that looks like a case but is malformed.
func (r *Resolver) Try(ctx context.Context) ([]CaseResult, error) {
	s := r.NewSession()
	defer func() { _ = s.Close() }()
	var out []CaseResult
	offset, number, form := 0, 0, caseForm()
	for line := range strings.Lines(string(r.source)) {
		at := offset
		offset += len(line)
		number++
		text, ok := strings.CutPrefix(strings.TrimSpace(line), casePrefix)
		if !ok {
			continue
		}
		t, err := s.runCase(ctx, form, strings.TrimSpace(text))
		if err != nil {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			return nil, programError(r.source, "", errorAtOffset(at, "%v", err))
		}
		t.Line = number
		out = append(out, t)
	}
	return out, nil
}

// runCase parses and runs one of a resolver's test cases.
func (s *Session) runCase(ctx context.Context, form *regexp.Regexp, text string) (CaseResult, error) {
	m := form.FindStringSubmatch(text)
	if m == nil {
		return CaseResult{}, fmt.Errorf("invalid test case; expected TABLE.FIELD base {...} ours {...} theirs {...} answers VALUE")
	}
	c := &Case{Table: m[1], Field: m[2], Author: Author{Name: m[6]}}
	if m[7] != "" {
		c.Author.Roles = []string{m[7]}
	}
	m[3] = strings.TrimSpace(strings.TrimPrefix(m[3], "base"))
	if m[3] == "broken" {
		c.Broken, m[3] = true, "none"
	}
	for i, row := range []*[]byte{&c.Base, &c.Ours, &c.Theirs} {
		var err error
		if *row, err = parseRow(m[3+i]); err != nil {
			return CaseResult{}, err
		}
	}
	for i, at := range []*int64{&c.OursMillis, &c.TimeMillis} {
		if m[8+i] == "" {
			continue
		}
		var err error
		if *at, err = strconv.ParseInt(m[8+i], 10, 64); err != nil {
			return CaseResult{}, fmt.Errorf("time: %w", err)
		}
	}
	answer, err := s.Resolve(ctx, c)
	if ctx.Err() != nil {
		return CaseResult{}, ctx.Err()
	}
	t := CaseResult{
		Case: strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(strings.TrimSuffix(text, m[10])), "answers")),
		Want: strings.TrimSpace(m[10]), Steps: answer.Steps,
	}
	switch {
	case err != nil:
		t.Got = "error: " + strings.TrimPrefix(err.Error(), m[1]+"."+m[2]+": ")
	case answer.Kind == AnswerExclude:
		t.Got = "exclude: " + answer.Reason
	case value.Absent(answer.Value):
		t.Got = "unset"
	default:
		t.Got = string(value.AppendJSON(nil, answer.Value))
	}
	return t, nil
}

// parseRow encodes a JSON object as a row. It returns nil for the word none.
func parseRow(json string) ([]byte, error) {
	if json == "none" {
		return nil, nil
	}
	fields, err := value.ParseJSONObject([]byte(json))
	if err != nil {
		return nil, err
	}
	return table.AppendRow(nil, fields)
}
