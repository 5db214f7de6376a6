package pgtype

import (
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
)

// This file chooses among overloads as the chapter "Type Conversion" of Postgres' manual describes.

// missingFunctions are functions of Postgres that are not implemented. A name that ends in _ is a prefix.
const missingFunctions = "pg_ ts_ txid_ lo_ xml_ xpath range_ inet_ jsonb_path_ json_populate_ jsonb_populate_ json_to_ jsonb_to_ " +
	"to_tsvector to_tsquery plainto_tsquery websearch_to_tsquery setweight daterange tsrange tstzrange numrange int4range int8range " +
	"isempty normalize unistr to_ascii convert setseed timeofday current_time timetz point get_bit set_bit jsonb_set_lax " +
	"to_number json_object jsonb_object set_byte bit_count gen_random_bytes " +
	"hashtextextended parse_ident current_query phraseto_tsquery is_normalized " +
	"network netmask hostmask broadcast set_masklen abbrev sind cosd tand cotd asind acosd atand atan2d xmlagg"

// FindFunction resolves a call among the built-in overloads of name and the additional overloads in more.
func FindFunction(name string, args []Type, more ...*Function) (*Call, error) {
	calls := chooseOverloads(slices.Concat(more, builtins()[name]), args)
	if name == "trunc" && slices.Equal(args, []Type{Unknown}) { // ambiguous in Postgres, which also has trunc for addresses
		calls = append(calls, nil)
	}
	if len(calls) == 1 {
		return calls[0].resolvePolymorphic()
	}

	names := lists.Map(args, Type.String)
	signature := name + "(" + strings.Join(names, ", ") + ")"
	if len(calls) > 1 {
		return nil, ambiguous("function %s is not unique", signature)
	}
	if call := findCastCall(name, args); call != nil {
		return call, nil
	}
	for missing := range strings.FieldsSeq(missingFunctions) {
		if len(more) == 0 && (name == missing || strings.HasSuffix(missing, "_") && strings.HasPrefix(name, missing)) {
			return nil, pgparse.Unsupported("the function %s", signature)
		}
	}
	return nil, undefined("function %s does not exist", signature)
}

// findCastCall resolves a cast that is written like a call, such as date(x).
func findCastCall(name string, args []Type) *Call {
	to, _, err := Lookup(name, nil, false)
	if err != nil || len(args) != 1 || to.Info().Name != name {
		return nil
	}
	cast, err := FindCast(args[0], to, NoMod, Explicit)
	if err != nil {
		return nil
	}

	f := &Function{Name: name, Args: args, Result: to, Eval: func(c *Call, v []Value) (Value, error) {
		if cast == nil {
			return v[0], nil
		}
		return cast(c.Env, v[0])
	}}
	return &Call{Function: f, Args: args, Result: to}
}

// FindOperator resolves an operator. For a prefix operator, left is 0.
func FindOperator(name string, left, right Type) (*Call, error) {
	overloads, args := builtins()[name], []Type{left, right}
	if left == 0 {
		args = args[1:]
	} else if left == Unknown || right == Unknown { // first try the other operand's type for the unknown one
		known := left + right - Unknown
		if at := slices.IndexFunc(overloads, func(f *Function) bool { return slices.Equal(f.Args, []Type{known, known}) }); at >= 0 {
			overloads = overloads[at : at+1]
		}
	}

	calls := chooseOverloads(overloads, args)
	if len(calls) == 1 {
		return calls[0].resolvePolymorphic()
	}
	signature := name + " " + right.String()
	if left != 0 {
		signature = left.String() + " " + signature
	}
	mayMeanRange := name == "@>" && left == Unknown || name == "<@" && right == Unknown
	if len(calls) > 1 || mayMeanRange {
		return nil, ambiguous("operator is not unique: %s", signature)
	} else if name == "@@" || name == "@?" || (left == Inet || right == Inet) && strings.Contains("+ - & | ~", name) {
		return nil, pgparse.Unsupported("the operator %s", signature)
	}
	return nil, undefined("operator does not exist: %s", signature)
}

func ambiguous(format, signature string) error {
	return pgparse.Errorf("42725", format, signature).WithHint("add explicit type casts")
}

func undefined(format, signature string) error {
	return pgparse.Errorf(codeUndefinedFunction, format, signature).WithHint("check the name, or add explicit type casts")
}

// chooseOverloads returns the best overloads for some arguments. Their Args may still be polymorphic.
func chooseOverloads(overloads []*Function, args []Type) []*Call {
	var calls []*Call
	for _, f := range overloads {
		if slices.Equal(f.Args, args) {
			return []*Call{f.match(args)}
		}
	}
	for _, f := range overloads {
		if c := f.match(args); c != nil {
			calls = append(calls, c)
		}
	}

	calls = keepBest(calls, args, func(given, wanted Type) bool { return given == wanted })
	calls = keepBest(calls, args, func(given, wanted Type) bool {
		return given == wanted || wanted.Info().IsPreferred && wanted.Info().Category == given.Info().Category
	})
	if len(calls) < 2 || !slices.Contains(args, Unknown) {
		return calls
	}
	calls = narrowByCategory(calls, args)
	if len(calls) == 1 {
		return calls
	}

	// As a last resort, if all known arguments have the same type, assume that type for the unknown arguments
	// too.
	known := slices.Compact(slices.DeleteFunc(slices.Clone(args), func(t Type) bool { return t == Unknown }))
	if len(known) == 1 {
		assumed := slices.Repeat(known, len(args))
		left := slices.DeleteFunc(slices.Clone(calls), func(c *Call) bool { return c.Function.match(assumed) == nil })
		if len(left) == 1 {
			return left
		}
	}
	return calls
}

// keepBest returns the candidate overloads in calls that have the highest score. An overload scores one point
// for each argument whose type is known and is accepted by the function passes.
func keepBest(calls []*Call, args []Type, passes func(given, wanted Type) bool) (best []*Call) {
	most := 0
	for _, c := range calls {
		score := 0
		for i, given := range args {
			if given != Unknown && passes(given, c.Args[i]) {
				score++
			}
		}
		if score > most {
			most, best = score, nil
		}
		if score == most {
			best = append(best, c)
		}
	}
	return best
}

// narrowByCategory narrows calls, the candidate overloads of a function, using the arguments whose type is
// unknown. For each such argument it picks a type category: the string category if any candidate accepts a
// string in that position, and otherwise the category on which all candidates agree. It keeps the candidates
// that accept this category. If some of them accept the category's preferred type, it keeps only these.
func narrowByCategory(calls []*Call, args []Type) []*Call {
	left := slices.Clone(calls)
	for i, given := range args {
		if given != Unknown {
			continue
		}
		category := calls[0].Args[i].Info().Category
		if slices.ContainsFunc(calls, func(c *Call) bool { return c.Args[i].isString() }) {
			category = "S"
		} else if slices.ContainsFunc(calls, func(c *Call) bool { return c.Args[i].Info().Category != category }) {
			return calls
		}

		isPreferred := func(c *Call) bool { return c.Args[i].Info().Category == category && c.Args[i].Info().IsPreferred }
		hasPreferred := slices.ContainsFunc(calls, isPreferred)
		left = slices.DeleteFunc(left, func(c *Call) bool { return c.Args[i].Info().Category != category || hasPreferred && !isPreferred(c) })
	}
	if len(left) == 0 {
		return calls
	}
	return left
}

// match returns a call of f with the given argument types, or nil if they cannot be cast implicitly to its
// parameters.
func (f *Function) match(args []Type) *Call {
	if len(args) < len(f.Args)-f.Optional || len(args) > len(f.Args) && !f.IsVariadic {
		return nil
	}

	c := &Call{Function: f, Args: make([]Type, len(args)), Result: f.Result}
	var elements []Type // the element types implied by the polymorphic arguments
	mustBeEqual := false
	for i, given := range args {
		wanted := f.Args[min(i, len(f.Args)-1)]
		c.Args[i] = wanted
		mustBeEqual = mustBeEqual || wanted == AnyElement || wanted == AnyArray || wanted == anyEnum
		switch {
		case wanted == Any && given == Unknown:
			c.Args[i] = Text
		case wanted == Any:
			c.Args[i] = given
		case given == Unknown:
			if wanted == AnyCompatible || wanted == AnyCompatibleArray {
				elements = append(elements, Unknown)
			}
		case wanted == AnyElement, wanted == AnyCompatible, wanted == anyNonArray && given.Element() == 0, wanted == anyEnum && given.IsEnum():
			elements = append(elements, given)
		case (wanted == AnyArray || wanted == AnyCompatibleArray) && given.Element() != 0:
			elements = append(elements, given.Element())
		case !CanCast(given, wanted, Implicit):
			return nil
		}
	}

	elements = slices.Compact(elements)
	if len(elements) > 0 {
		var err error
		c.element, err = CommonType("", elements...)
		needsArray := slices.Contains(f.Args, AnyCompatibleArray) || slices.Contains(f.Args, AnyArray)
		if err != nil || mustBeEqual && len(elements) > 1 || needsArray && c.element.Array() == 0 {
			return nil
		}
	}
	return c
}

// resolvePolymorphic replaces the polymorphic argument and result types of a call with concrete types.
func (c *Call) resolvePolymorphic() (call *Call, err error) {
	defer pgparse.Catch(&err)
	concrete := func(t Type) Type {
		isArray := t == AnyArray || t == AnyCompatibleArray
		switch {
		case !isArray && t != AnyElement && t != AnyCompatible && t != anyNonArray && t != anyEnum:
			return t
		case c.element == 0:
			panic(pgparse.Errorf(pgparse.CodeTypeMismatch, "could not determine polymorphic type because input has type unknown"))
		case isArray:
			return c.element.MustArray()
		}
		return c.element
	}

	for i, t := range c.Args {
		c.Args[i] = concrete(t)
	}
	c.Result = concrete(c.Result)
	return c, nil
}

// FindWithArgNames returns the built-in function of a name that takes named arguments, or nil if there is
// none.
func FindWithArgNames(name string) *Function {
	return lists.First(builtins()[name], func(f *Function) bool { return f.ArgNames != nil })
}
