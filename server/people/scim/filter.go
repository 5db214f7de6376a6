package scim

import (
	"maps"
	"slices"
	"strings"

	"github.com/elimity-com/scim/filter"
	"github.com/elimity-com/scim/schema"
	syntax "github.com/scim2/filter-parser/v2"
)

// passes reports whether a resource passes a filter. The library cannot compare a part of a list's elements,
// as in emails.value eq "x", so such a filter is first put into its other form, emails[value eq "x"].
func passes(v filter.Validator, of schema.Schema, resource object) bool {
	var rewrite func(e *syntax.Expression)
	rewrite = func(e *syntax.Expression) {
		switch x := (*e).(type) {
		case *syntax.LogicalExpression:
			rewrite(&x.Left)
			rewrite(&x.Right)
		case *syntax.NotExpression:
			rewrite(&x.Expression)
		case *syntax.AttributeExpression:
			_, isList := resource[keyOf(resource, x.AttributePath.AttributeName)].([]any)
			if part := x.AttributePath.SubAttributeName(); isList && part != "" {
				inner := *x
				inner.AttributePath = syntax.AttributePath{AttributeName: part}
				*e = &syntax.ValuePath{AttributePath: syntax.AttributePath{AttributeName: x.AttributePath.AttributeName}, ValueFilter: &inner}
			}
		}
	}

	expression := v.GetFilter()
	rewrite(&expression)
	return filter.NewFilterValidator(expression, of).PassesFilter(resource) == nil
}

// keyOf returns the key under which an object has an attribute, whose case does not matter.
func keyOf(o object, name string) string {
	keys := slices.Collect(maps.Keys(o))
	if at := slices.IndexFunc(keys, func(key string) bool { return strings.EqualFold(key, name) }); at >= 0 {
		return keys[at]
	}
	return name
}

// equalTo returns the text of a filter of the form NAME eq "TEXT".
func equalTo(e syntax.Expression, name string) (string, bool) {
	x, ok := e.(*syntax.AttributeExpression)
	if !ok || x.Operator != syntax.EQ || x.AttributePath.SubAttribute != nil || !strings.EqualFold(x.AttributePath.AttributeName, name) {
		return "", false
	}
	value, ok := x.CompareValue.(string)
	return value, ok
}
