package aergosql

import (
	"errors"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Check is a compiled condition that rows must meet. It always runs by the first edition of the language,
// whatever the edition of its table.
type Check struct {
	*syntax.Condition
	compiled expression
}

// CompileCheck compiles a condition on the columns of one row. The error is a *lang.Error.
func CompileCheck(text string) (*Check, error) {
	c, err := syntax.ParseCondition(text)
	if err != nil {
		return nil, err
	}
	return &Check{c, compileExpression(c.X, 0)}, nil
}

// Never evaluates the condition on a few sample rows. If every evaluation is refused, so that presumably no
// row can meet the condition, it returns the message of the last refusal; otherwise it returns "". typeOf
// returns the type of a column.
func (c *Check) Never(typeOf func(name string) string) string {
	why := ""
	for _, try := range []struct {
		number int64
		text   string
	}{{7, "a"}, {0, "7"}, {-30, "2026-01-01"}} {
		_, err := c.Holds(func(name string) (lang.Value, error) {
			switch typeOf(name) {
			case "text":
				return lang.OfText(try.text), nil
			case "integer", "decimal":
				return lang.OfInt(try.number), nil
			case "bool":
				return lang.OfBool(try.number == 0), nil
			case "bytes":
				return lang.OfBytes(try.text), nil
			}
			return lang.Value{}, nil
		})
		refused, ok := errors.AsType[*lang.Refusal](err)
		if !ok {
			return ""
		}
		why = refused.Words
	}
	return why
}

// Holds reports whether a row meets the condition. As with CHECK in SQL, a NULL result counts as met. lookup
// returns the value of a column. The error is a *lang.Refusal or comes from lookup.
func (c *Check) Holds(lookup func(name string) (lang.Value, error)) (bool, error) {
	v, err := c.eval(lookup)
	return err == nil && (v.Kind() == lang.Null || v.IsTrue()), err
}

// IsTrue is like Holds, but treats a NULL result as false, as WHERE does.
func (c *Check) IsTrue(lookup func(name string) (lang.Value, error)) (bool, error) {
	v, err := c.eval(lookup)
	return err == nil && v.IsTrue(), err
}

func (c *Check) eval(lookup func(name string) (lang.Value, error)) (lang.Value, error) {
	v, _, err := c.compiled.run(settings{limit: MaxCheckSteps, lookup: lookup}, nil)
	if err == nil && v.Kind() != lang.Null && v.Kind() != lang.Bool {
		err = lang.Refuse("the condition comes to %s, not to a bool", v.Kind())
	}
	return v, err
}
