package eval

import (
	"math"
	"strconv"
	"strings"

	"github.com/xuri/efp"
)

type expressionKind int

const (
	constant expressionKind = iota
	reference
	operation
	call
)

// expression is a node of a formula's syntax tree.
type expression struct {
	kind     expressionKind
	value    Value  // of a constant
	text     string // a reference, an operator or a function's name
	operands []*expression
}

// parser builds a syntax tree from the tokens that remain.
type parser []efp.Token

func errSyntax() error { return unsupported("this formula") }

func parse(formula string) (e *expression, err error) {
	if len(formula) > maxFormulaBytes {
		return nil, unsupported("such a long formula")
	}
	defer func() {
		if recover() != nil { // the tokenizer trusts its input
			e, err = nil, errSyntax()
		}
	}()

	pieces := strings.Split(formula, `"`)
	for i := 0; i < len(pieces); i += 2 {
		pieces[i] = strings.Map(func(r rune) rune {
			switch r {
			case ';': // as OpenDocument separates arguments
				return ','
			case '\n', '\r', '\t':
				return ' '
			}
			return r
		}, pieces[i])
	}
	tokenizer := efp.ExcelParser()
	p := parser(tokenizer.Parse(strings.TrimLeft(strings.Join(pieces, `"`), "=+ ")))
	e, err = p.operation(1)
	if err == nil && len(p) > 0 {
		return nil, errSyntax()
	}
	return e, err
}

func (p *parser) peek() efp.Token {
	if len(*p) == 0 {
		return efp.Token{}
	}
	return (*p)[0]
}

func (p *parser) next() efp.Token {
	t := p.peek()
	*p = (*p)[min(1, len(*p)):]
	return t
}

// precedence returns how tightly a token binds two operands, or 0 if it does not.
func precedence(t efp.Token) int {
	if t.TType != efp.TokenTypeOperatorInfix {
		return 0
	}
	switch t.TValue {
	case "=", "<>", "<", "<=", ">", ">=":
		return 1
	case "&":
		return 2
	case "+", "-":
		return 3
	case "*", "/":
		return 4
	case "^":
		return 5
	}
	return 0
}

// operation parses operands and the operators between them that have at least the given precedence.
func (p *parser) operation(lowest int) (*expression, error) {
	left, err := p.operand()
	if err != nil {
		return nil, err
	}
	for precedence(p.peek()) >= lowest {
		operator := p.next()
		right, err := p.operation(precedence(operator) + 1)
		if err != nil {
			return nil, err
		}
		left = combine(operator.TValue, left, right)
	}
	return left, nil
}

func combine(operator string, left, right *expression) *expression {
	return &expression{kind: operation, text: operator, operands: []*expression{left, right}}
}

// operand parses a value with its signs. In spreadsheets a sign binds tighter than ^, so -2^2 is 4.
func (p *parser) operand() (e *expression, err error) {
	switch t := p.next(); {
	case t.TType == efp.TokenTypeOperatorPrefix && t.TValue == "-":
		e, err = p.operand()
		return combine("-", &expression{value: numberOf(0)}, e), err
	case t.TType == efp.TokenTypeSubexpression && t.TSubType == efp.TokenSubTypeStart:
		if e, err = p.operation(1); err == nil && p.next().TSubType != efp.TokenSubTypeStop {
			err = errSyntax()
		}
	case t.TType == efp.TokenTypeFunction && t.TSubType == efp.TokenSubTypeStart:
		e, err = p.call(t.TValue)
	case t.TType == efp.TokenTypeOperand:
		e, err = leafOf(t)
	default:
		err = errSyntax()
	}
	for p.peek().TType == efp.TokenTypeOperatorPostfix {
		p.next()
		e = combine("/", e, &expression{value: numberOf(100)})
	}
	return e, err
}

func leafOf(t efp.Token) (*expression, error) {
	switch t.TSubType {
	case efp.TokenSubTypeText:
		return &expression{value: textOf(t.TValue)}, nil
	case efp.TokenSubTypeLogical:
		return &expression{value: truthOf(strings.EqualFold(t.TValue, "TRUE"))}, nil
	case efp.TokenSubTypeRange:
		return &expression{kind: reference, text: t.TValue}, nil
	}
	n, err := strconv.ParseFloat(t.TValue, 64)
	if err != nil || math.IsInf(n, 0) || math.IsNaN(n) {
		return nil, unsupported("a formula with " + t.TValue)
	}
	return &expression{value: numberOf(n)}, nil
}

// call parses the arguments of a function, and its closing parenthesis.
func (p *parser) call(name string) (*expression, error) {
	name = strings.TrimPrefix(strings.TrimPrefix(strings.ToUpper(name), "_XLFN."), "COM.MICROSOFT.")
	e := &expression{kind: call, text: name}
	isEnd := func(t efp.Token) bool { return t.TType == efp.TokenTypeFunction && t.TSubType == efp.TokenSubTypeStop }
	if isEnd(p.peek()) {
		p.next()
		return e, nil
	}
	for {
		argument := &expression{} // an omitted argument is empty
		if t := p.peek(); t.TType != efp.TokenTypeArgument && !isEnd(t) {
			var err error
			if argument, err = p.operation(1); err != nil {
				return nil, err
			}
		}
		e.operands = append(e.operands, argument)
		switch t := p.next(); {
		case isEnd(t):
			return e, nil
		case t.TType != efp.TokenTypeArgument:
			return nil, errSyntax()
		}
	}
}
