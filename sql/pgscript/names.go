package pgscript

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/param"
)

// A script may write a parameter as :name, as psql writes a variable. Postgres knows only $1 and $2, so each
// name gets a number before the script is parsed.

// namedParameter is the first use of a name.
type namedParameter struct {
	name       string
	number, at int
}

// numberParameters returns the script and its parameters with numbers in place of names.
func numberParameters(script string, given []param.Param) (string, []param.Param, error) {
	numbered, names := numberNames(script)
	params := slices.Clone(given)
	for _, n := range names {
		isNamed := func(p param.Param) bool { return p.Name == n.name }
		at := slices.IndexFunc(given, isNamed)
		switch {
		case at < 0:
			return "", nil, dialect.ErrorAt(script, n.at, "pass it with aergo sql --param "+n.name+"=VALUE", "parameter :%s has no value", n.name)
		case slices.ContainsFunc(given[at+1:], isNamed):
			return "", nil, dialect.ErrorAt(script, n.at, "pass it once", "parameter :%s has two values", n.name)
		}
		params[at].Name = strconv.Itoa(n.number)
	}
	return numbered, params, nil
}

// numberNames replaces each :name by a number above the script's own. It pads the number, so that errors keep
// their positions.
func numberNames(script string) (numbered string, names []namedParameter) {
	uses, highest := findNames(script)
	if uses == nil {
		return script, nil
	}

	var out strings.Builder
	numbers, copied := map[string]int{}, 0
	for _, t := range uses {
		if numbers[t.Text] == 0 {
			numbers[t.Text] = highest + 1 + len(names)
			names = append(names, namedParameter{t.Text, numbers[t.Text], t.At - 1})
		}
		fmt.Fprintf(&out, "%s$%-*d", script[copied:t.At-1], len(t.Text), numbers[t.Text])
		copied = t.After()
	}
	return out.String() + script[copied:], names
}

// findNames returns the names that follow a colon, and the highest number of a parameter. A colon in a
// subscript, as in list[1:n], makes a slice.
func findNames(script string) (names []lexer.Token, highest int) {
	if !strings.Contains(script, ":") {
		return nil, 0
	}

	var previous lexer.Token
	var isSubscript []bool // for each open bracket
	for t := range lexer.Postgres.Tokens(script) {
		switch depth := len(isSubscript); {
		case t.Kind == lexer.Parameter:
			n, _ := strconv.ParseUint(t.Text[1:], 10, 16) // the parser refuses a larger number
			highest = max(highest, int(n))
		case t.Word == "[", t.Word == "(":
			isSubscript = append(isSubscript, t.Word == "[" && previous.Word != "array")
		case (t.Word == "]" || t.Word == ")") && depth > 0:
			isSubscript = isSubscript[:depth-1]
		case t.Kind == lexer.Word && previous.Word == ":" && previous.After() == t.At && (depth == 0 || !isSubscript[depth-1]):
			names = append(names, t)
		}
		previous = t
	}
	return names, highest
}
