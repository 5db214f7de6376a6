package mango

import (
	"fmt"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strings"
)

// predicate reports whether a value matches.
type predicate func(v any) bool

// compiler turns a part of a selector into a predicate of the whole document.
//
// Field names and negations are both carried down to the conditions, because a missing field fails a
// condition even under $not: {"$not":{"size":5}} means that size exists and is not 5. Only $exists can match
// a missing field.
type compiler struct {
	collation
	field     path
	isNegated bool
}

func (c compiler) compile(selector any) (predicate, error) {
	members, isObject := selector.(object)
	if !isObject || len(members) == 0 && len(c.field) > 0 {
		return c.compileMember("$eq", selector)
	}

	var parts []predicate
	for _, name := range slices.Sorted(maps.Keys(members)) {
		part, err := c.compileMember(name, members[name])
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}
	return combine(parts, !c.isNegated), nil
}

func (c compiler) compileMember(name string, argument any) (predicate, error) {
	if !strings.HasPrefix(name, "$") {
		steps, err := parsePath(name)
		if err != nil {
			return nil, err
		}
		c.field = slices.Concat(c.field, steps)
		return c.compile(argument)
	}

	if name == "$not" || name == "$nor" {
		c.isNegated = !c.isNegated
	}
	switch name {
	case "$not":
		return c.compile(argument)
	case "$and", "$or", "$nor":
		parts, err := parseList(name, argument, c.compile)
		if err == nil && len(parts) == 0 {
			err = fmt.Errorf("%s takes at least one selector", name)
		}
		return combine(parts, (name == "$and") != c.isNegated), err
	}

	test, err := c.compileCondition(name, argument)
	matchesMissing := name == "$exists" && argument == c.isNegated
	return func(document any) bool {
		if v, ok := c.field.find(document); ok {
			return test(v) != c.isNegated
		}
		return matchesMissing
	}, err
}

// combine returns the conjunction of parts if needsAll is set, and otherwise their disjunction.
func combine(parts []predicate, needsAll bool) predicate {
	return func(v any) bool {
		for _, matches := range parts {
			if matches(v) != needsAll {
				return !needsAll
			}
		}
		return needsAll
	}
}

// compileCondition returns the predicate that an operator such as $lt applies to a field's value.
func (c compiler) compileCondition(operator string, argument any) (predicate, error) {
	order := c.of(c.field)
	switch operator {
	case "$eq", "$ne":
		return func(v any) bool { return equal(v, argument) == (operator == "$eq") }, nil
	case "$lt", "$gte":
		return func(v any) bool { return (order.compare(v, argument) < 0) == (operator == "$lt") }, nil
	case "$gt", "$lte":
		return func(v any) bool { return (order.compare(v, argument) > 0) == (operator == "$gt") }, nil
	case "$exists":
		want, ok := argument.(bool)
		return func(any) bool { return want }, checkArgument(ok, operator, "true or false")
	case "$type":
		name, _ := argument.(string)
		want := slices.Index(typeNames, name)
		return func(v any) bool { return typeOf(v) == want }, checkArgument(want >= 0, operator, "one of "+strings.Join(typeNames, ", "))
	case "$size":
		want := integerOf(argument)
		return ifType(func(list []any) bool { return want.Cmp(big.NewInt(int64(len(list)))) == 0 }),
			checkArgument(want != nil, operator, "an integer")
	case "$in", "$nin", "$all":
		list, ok := argument.([]any)
		return matchList(operator, list), checkArgument(ok, operator, "an array")
	case "$mod":
		return compileRemainder(argument)
	case "$beginsWith", "$regex":
		return compilePattern(operator, argument)
	case "$elemMatch", "$allMatch", "$keyMapMatch":
		matches, err := compiler{collation: c.collation}.compile(argument)
		return matchElements(operator, matches), err
	}
	return nil, fmt.Errorf("the operator %.40q is not supported", operator)
}

func checkArgument(isValid bool, operator, want string) error {
	if !isValid {
		return fmt.Errorf("%s takes %s", operator, want)
	}
	return nil
}

// ifType returns a predicate that matches only values of one type.
func ifType[T any](matches func(T) bool) predicate {
	return func(v any) bool {
		typed, ok := v.(T)
		return ok && matches(typed)
	}
}

func matchList(operator string, list []any) predicate {
	if operator == "$all" {
		return ifType(func(elements []any) bool {
			return len(list) > 0 && !slices.ContainsFunc(list, func(want any) bool { return !contains(elements, want) })
		})
	}
	return func(v any) bool {
		elements, isArray := v.([]any)
		if !isArray {
			elements = []any{v}
		}
		return slices.ContainsFunc(elements, func(e any) bool { return contains(list, e) }) == (operator == "$in")
	}
}

func contains(list []any, v any) bool {
	return slices.ContainsFunc(list, func(e any) bool { return equal(e, v) })
}

func matchElements(operator string, matches predicate) predicate {
	switch operator {
	case "$elemMatch":
		return ifType(func(list []any) bool { return slices.ContainsFunc(list, matches) })
	case "$allMatch":
		return ifType(func(list []any) bool {
			return len(list) > 0 && !slices.ContainsFunc(list, func(e any) bool { return !matches(e) })
		})
	}
	return ifType(func(o object) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(o)), func(name string) bool { return matches(name) })
	})
}

func compileRemainder(argument any) (predicate, error) {
	var divisor, remainder *big.Int
	if pair, ok := argument.([]any); ok && len(pair) == 2 {
		divisor, remainder = integerOf(pair[0]), integerOf(pair[1])
	}
	return func(v any) bool {
		n := integerOf(v)
		return n != nil && n.Rem(n, divisor).Cmp(remainder) == 0
	}, checkArgument(divisor != nil && divisor.Sign() != 0 && remainder != nil, "$mod", "a divisor and a remainder")
}

func compilePattern(operator string, argument any) (predicate, error) {
	pattern, ok := argument.(string)
	if err := checkArgument(ok, operator, "a string"); err != nil {
		return nil, err
	}
	if operator == "$beginsWith" {
		return ifType(func(text string) bool { return strings.HasPrefix(text, pattern) }), nil
	}
	expression, err := regexp.Compile(pattern)
	if err != nil {
		return nil, err
	}
	return ifType(expression.MatchString), nil
}
