package syntax

import "aergo/contract/lang"

// ParseCall parses NAME(LITERAL, ...) at the start of text, and returns the arbitrary text that follows as
// rest. The error is a *lang.Error.
func ParseCall(text string) (name string, args []lang.Value, rest string, err error) {
	end, open := 0, 0
	for closed := false; !closed; {
		t, err := scanToken(text, max(skipSpace(text, end), end), Second)
		if err != nil {
			return "", nil, "", err
		}
		if t.is("(") {
			open++
		} else if t.is(")") {
			open--
		}
		end, closed = t.to, t.kind == tokenEnd || t.is(")") && open <= 0
	}
	p, err := newParser(text[:end], Second)
	if err != nil {
		return "", nil, "", err
	}
	if name, err = p.parseName("a function"); err != nil {
		return "", nil, "", err
	}
	list, err := p.parseArguments()
	if err != nil {
		return "", nil, "", err
	}
	args, areLiterals := literalValues(list)
	if !areLiterals {
		return "", nil, "", p.errorAt(0, "", "arguments must be numbers, text, true, false or NULL")
	}
	return name, args, text[p.tokens[p.at-1].to:], nil
}
