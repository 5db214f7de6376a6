package syntax

import (
	"strings"

	"aergo/contract/lang"
	"aergo/internal/lists"
)

// Built-in contracts that the language knows.
const (
	Links = "aergo.links" // sends messages
	Calls = "aergo.calls" // calls functions by name
)

// parseSend parses a statement after the keyword SEND, and returns the equivalent call of the contract Links.
func (p *parser) parseSend() (*Call, error) {
	args, err := p.parseAddressee()
	if err != nil {
		return nil, err
	}
	terms, err := p.parseSendOptions()
	if err != nil {
		return nil, err
	}
	c := &Call{Contract: Links, Name: "send", Args: append(args, terms...)}

	handlers := map[string]Expr{}
	for p.accept("ON") {
		at := p.current().from
		outcome, ok := p.expectOneOf("ANSWER", "REFUSAL", "TIMEOUT")
		switch {
		case !ok:
			return nil, p.expected("ANSWER, REFUSAL or TIMEOUT")
		case handlers[outcome] != nil:
			return nil, p.errorAt(at, "", "ON %s is given twice", outcome)
		}

		h, err := p.parseInvocation()
		if err != nil {
			return nil, err
		}
		c.Handlers = append(c.Handlers, h)
		handlers[outcome] = &List{Elements: append([]Expr{textOf(h.Name)}, h.Args...)}
	}

	for _, outcome := range [...]string{"ANSWER", "REFUSAL", "TIMEOUT"} {
		if handlers[outcome] == nil {
			handlers[outcome] = &Literal{}
		}
		c.Args = append(c.Args, handlers[outcome])
	}
	return c, nil
}

// parseAddressee parses LINK.CONTRACT.FUNCTION(...), and returns four expressions: the link, the contract,
// the function and the list of arguments.
func (p *parser) parseAddressee() (parts []Expr, err error) {
	for _, what := range [...]string{"a link", "a contract"} {
		first := p.current()
		name, err := p.parseName(what)
		if err != nil {
			return nil, err
		}
		if !p.accept(".") {
			return nil, p.errorAt(p.current().from, "write SEND LINK.CONTRACT.FUNCTION(...) WITHIN 100 BLOCKS;",
				"a message must name a link, a contract and a function")
		}

		if slot := p.lookupVariable(name); slot >= 0 && first.kind == tokenWord {
			parts = append(parts, &Variable{Slot: slot, Name: name, At: first.from})
		} else {
			parts = append(parts, textOf(name))
		}
	}

	function, err := p.parseInvocation()
	if err != nil {
		return nil, err
	}
	return append(parts, textOf(function.Name), &List{Elements: function.Args}), nil
}

// parseSendOptions parses the clauses WITHIN, IN ORDER and FEE. It returns four expressions: the timeout, its
// unit, whether delivery is ordered, and the fee.
func (p *parser) parseSendOptions() ([]Expr, error) {
	if !p.accept("WITHIN") {
		return nil, p.errorAt(p.current().from, "add WITHIN 100 BLOCKS, or WITHIN 10 MINUTES", "a message needs a deadline")
	}
	within, err := p.parseExpr()
	if err != nil {
		return nil, err
	}
	unit, ok := p.expectOneOf("BLOCKS", "SECONDS", "MINUTES", "HOURS", "DAYS", "BLOCK", "SECOND", "MINUTE", "HOUR", "DAY")
	if !ok {
		return nil, p.expected("BLOCKS, SECONDS, MINUTES, HOURS or DAYS")
	}
	unit = strings.ToLower(strings.TrimSuffix(unit, "S")) + "s"

	inOrder := &Literal{Value: lang.OfBool(p.accept("IN", "ORDER"))}
	var fee Expr = &Literal{Value: lang.OfInt(0)}
	if p.accept("FEE") {
		fee, err = p.parseExpr()
	}
	return []Expr{within, textOf(unit), inOrder, fee}, err
}

// parseInvocation parses the name of a function and its arguments.
func (p *parser) parseInvocation() (c *Call, err error) {
	c = &Call{Position: p.position()}
	if c.Name, err = p.parseName("a function"); err != nil {
		return nil, err
	}
	c.Args, err = p.parseArguments()
	return c, err
}

// expectOneOf consumes and returns the current token if it is one of words.
func (p *parser) expectOneOf(words ...string) (string, bool) {
	return lists.Find(words, func(w string) bool { return p.accept(w) })
}

func textOf(s string) Expr { return &Literal{Value: lang.OfText(s)} }
