package scim

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/elimity-com/scim/filter"
	"github.com/elimity-com/scim/schema"
	syntax "github.com/scim2/filter-parser/v2"
)

// passes reports whether a resource passes a filter. The library cannot compare a sub-attribute of a list's
// elements, as in emails.value eq "x", so such a filter is first rewritten to the equivalent emails[value eq
// "x"].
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

// acceptSelectedValue accepts Microsoft Entra's filter emails[type eq "work"].value eq "x", which the grammar
// of RFC 7644 lacks, as emails[type eq "work" and value eq "x"].
func acceptSelectedValue(next http.Handler) http.Handler {
	const quoted = `"(?:[^"\\]|\\.)*"`
	pattern := regexp.MustCompile(quoted + `|\[(\w+ +\w\w +(?:` + quoted + `|\w+))\]\.(\w+ +(?:pr\b|\w\w +(?:` + quoted + `|\w+)))`)
	rewrite := func(match string) string {
		if match[0] == '"' {
			return match
		}
		return pattern.ReplaceAllString(match, "[$1 and $2]")
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if query := r.URL.Query(); query.Has("filter") {
			query.Set("filter", pattern.ReplaceAllStringFunc(query.Get("filter"), rewrite))
			r = r.Clone(r.Context())
			r.URL.RawQuery = query.Encode()
		}
		next.ServeHTTP(w, r)
	})
}

// keyOf returns the key of o that equals name, ignoring case, or name if there is none.
func keyOf(o object, name string) string {
	keys := slices.Collect(maps.Keys(o))
	if at := slices.IndexFunc(keys, func(key string) bool { return strings.EqualFold(key, name) }); at >= 0 {
		return keys[at]
	}
	return name
}

// equalTo returns TEXT and true if e is a filter of the form NAME eq "TEXT" for the given name.
func equalTo(e syntax.Expression, name string) (string, bool) {
	x, ok := e.(*syntax.AttributeExpression)
	if !ok || x.Operator != syntax.EQ || x.AttributePath.SubAttribute != nil || !strings.EqualFold(x.AttributePath.AttributeName, name) {
		return "", false
	}
	value, ok := x.CompareValue.(string)
	return value, ok
}
