package pgtype

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/numeric"
	"aergo/sql/pgtype/pgjson"
)

// treeOf returns the parse tree of a value of the type json or jsonb.
func treeOf(v Value) *pgjson.Node {
	if text, ok := v.(string); ok {
		return pgjson.ParseVerbatim(text)
	}
	return v.(*pgjson.Node)
}

// fromTree converts a JSON node to type t, which is json, jsonb or text. As text, a string loses its quotes.
func (t Type) fromTree(n *pgjson.Node) Value {
	switch {
	case n == nil, t == Text && n.Kind == pgjson.Null:
		return nil
	case t == JSONB:
		return n
	case t == Text && n.Kind == pgjson.String:
		return n.Text
	}
	return n.String()
}

// fromJSONText returns a valid JSON text as json or as jsonb.
func (t Type) fromJSONText(text []byte) Value {
	if t == JSONB {
		return pgjson.Parse(string(text))
	}
	return string(text)
}

// textsOf returns the values that are not NULL, as strings, and reports whether there were no NULLs.
func textsOf(values []Value) (texts []string, noNulls bool) {
	for _, v := range values {
		if v != nil {
			texts = append(texts, v.(string))
		}
	}
	return texts, len(texts) == len(values)
}

// addJSON adds the functions and operators that json and jsonb have in common, for the type t.
func (l library) addJSON(t Type) {
	prefix := t.Info().Name + "_"
	for result, suffixes := range map[Type][2]string{t: {"", ""}, Text: {">", "_text"}} {
		follow := func(from Value, steps []Value) Value {
			path, ok := textsOf(steps)
			return orNull(result.fromTree(treeOf(from).Follow(path)), ok)
		}
		l.add("->"+suffixes[0], result, dyadic(func(v Value, key string) Value { return result.fromTree(treeOf(v).Field(key)) }), t, Text)
		l.add("->"+suffixes[0], result, dyadic(func(v Value, i int64) Value {
			n := treeOf(v)
			if t == JSONB && n.IsScalar() && (i == 0 || i == -1) { // Postgres stores a scalar as an array of one item
				return result.fromTree(n)
			}
			return result.fromTree(n.Index(int(i)))
		}), t, Int4)
		l.add("#>"+suffixes[0], result, dyadic(func(v Value, path Array) Value { return follow(v, path.Elements) }), t, TextArray)
		l.add(prefix+"extract_path"+suffixes[1], result, general(func(_ *Call, v []Value) Value { return follow(v[0], v[1:]) }), t, Text).
			IsVariadic = true

		l.addRows(prefix+"array_elements"+suffixes[1], result, itemRows(pgjson.Array, result), t).Columns = []Field{{"value", result}}
		l.addRows(prefix+"each"+suffixes[1], RecordType, itemRows(pgjson.Object, result), t).Columns = []Field{{"key", Text}, {"value", result}}
	}

	l.addElements(prefix+"object_keys", Text, func(_ *Call, v []Value) Array {
		return ArrayOf(treeOfKind(treeOf(v[0]), pgjson.Object).Keys...)
	}, t)
	l.add(prefix+"array_length", Int4, unary(func(v Value) int64 { return int64(len(treeOfKind(v, pgjson.Array).Items)) }), t)
	l.add(prefix+"typeof", Text, unary(func(v Value) string { return kindOf(v).String() }), t)
	l.add(prefix+"strip_nulls", t, unary(func(v Value) Value { return t.fromJSONText(treeOf(v).StripNulls().Append(nil, ",", ":")) }), t)

	toJSON := general(func(c *Call, v []Value) Value { return t.fromJSONText(appendJSON(nil, c.Env, c.Args[0], v[0])) })
	l.add("to_"+t.Info().Name, t, toJSON, AnyElement)
	if t == JSON {
		l.add("row_to_json", t, toJSON, RecordType)
		l.add("array_to_json", t, toJSON, AnyArray)
	}
	l.add(prefix+"build_array", t, general(buildJSONArray), Any).withOptional(1).withNulls().IsVariadic = true
	l.add(prefix+"build_object", t, general(buildJSONObject), Any).withOptional(1).withNulls().IsVariadic = true
}

func treeOfKind(v Value, kind pgjson.Kind) *pgjson.Node {
	if kindOf(v) != kind {
		panic(invalidArgument("the function needs a JSON %s, and got a JSON %s", kind, kindOf(v)))
	}
	return treeOf(v)
}

// kindOf returns the kind of a json or a jsonb. It does not decode a string, which could fail.
func kindOf(v Value) pgjson.Kind {
	if text, ok := v.(string); ok && strings.HasPrefix(strings.TrimLeft(text, spaces), `"`) {
		return pgjson.String
	}
	return treeOf(v).Kind
}

func itemRows(kind pgjson.Kind, result Type) rowSource {
	return func(_ *Call, v []Value, yield func([]Value) bool) error {
		document := v[0]
		if kind == pgjson.Object || result == Text { // these variants decode strings, so an invalid one fails first
			document = treeOf(document)
		}
		n := treeOfKind(document, kind)
		for i, item := range n.Items {
			row := []Value{result.fromTree(item)}
			if kind == pgjson.Object {
				row = []Value{n.Keys[i], row[0]}
			}
			if !yield(row) {
				break
			}
		}
		return nil
	}
}

func (l library) addJSONB() {
	type node = *pgjson.Node
	keys := func(a Array) []string {
		texts, _ := textsOf(a.Elements)
		return texts
	}
	path := func(v Value) []string {
		steps, ok := textsOf(v.(Array).Elements)
		if !ok {
			panic(pgparse.Errorf(codeNullNotAllowed, "a path element is null"))
		}
		return steps
	}

	l.add("@>", Bool, dyadic(node.Contains), JSONB, JSONB)
	l.add("<@", Bool, swapped(dyadic(node.Contains)), JSONB, JSONB)
	l.add("? jsonb_exists", Bool, dyadic(node.Has), JSONB, Text)
	l.add("?| jsonb_exists_any", Bool, dyadic(func(n node, a Array) bool { return slices.ContainsFunc(keys(a), n.Has) }), JSONB, TextArray)
	l.add("?& jsonb_exists_all", Bool, dyadic(func(n node, a Array) bool {
		return len(slices.DeleteFunc(keys(a), n.Has)) == 0
	}), JSONB, TextArray)
	l.add("||", JSONB, dyadic(node.Concat), JSONB, JSONB)
	l.add("-", JSONB, dyadic(func(n node, key string) node { return n.Without([]string{key}) }), JSONB, Text)
	l.add("-", JSONB, dyadic(func(n node, a Array) node { return n.Without(keys(a)) }), JSONB, TextArray)
	l.add("-", JSONB, dyadic(func(n node, i int64) node { return n.WithoutIndex(int(i)) }), JSONB, Int4)
	l.add("#-", JSONB, dyadic(func(n node, steps Value) node { return n.Edit(path(steps), pgjson.Delete, nil) }), JSONB, TextArray)
	l.add("jsonb_set", JSONB, general(func(_ *Call, v []Value) node {
		return v[0].(node).Edit(path(v[1]), pgjson.Replace+pgjson.Action(boolToInt(optional(v, 3, true))), v[2].(node))
	}), JSONB, TextArray, JSONB, Bool).withOptional(1)
	l.add("jsonb_insert", JSONB, general(func(_ *Call, v []Value) node {
		return v[0].(node).Edit(path(v[1]), pgjson.InsertBefore+pgjson.Action(boolToInt(optional(v, 3, false))), v[2].(node))
	}), JSONB, TextArray, JSONB, Bool).withOptional(1)
	l.add("jsonb_pretty", Text, unary(func(n node) string {
		text := n.AppendIndented(nil, "", MaxTextBytes)
		checkTextBytes(len(text))
		return string(text)
	}), JSONB)
}

// appendJSON appends any value as JSON.
func appendJSON(dst []byte, env *Env, t Type, v Value) []byte {
	checkTextBytes(len(dst))
	isBare := t == JSON || t == JSONB || t.isInteger()
	switch v := v.(type) {
	case nil:
		return append(dst, "null"...)
	case bool:
		return strconv.AppendBool(dst, v)
	case float64:
		isBare = !math.IsNaN(v) && !isInf(v)
	case numeric.Number:
		isBare = v.IsFinite()
	case timestamp:
		return append(v.AppendISO(append(dst, '"'), env.zoneOf(t)), '"')
	case Array:
		dst = append(dst, '[')
		for i, element := range v.Elements {
			dst = appendJSON(appendSeparator(dst, i, ","), env, t.Element(), element)
		}
		return append(dst, ']')
	case Record:
		dst = append(dst, '{')
		for i, field := range v.Fields {
			dst = append(pgjson.AppendString(appendSeparator(dst, i, ","), field.Name), ':')
			dst = appendJSON(dst, env, field.Type, v.Values[i])
		}
		return append(dst, '}')
	}

	if isBare {
		return AppendText(dst, env, t, v)
	}
	return pgjson.AppendString(dst, Show(env, t, v))
}

// appendSeparator appends a separator before each item but the first.
func appendSeparator(dst []byte, item int, separator string) []byte {
	if item == 0 {
		return dst
	}
	return append(dst, separator...)
}

// appendJSONMember appends the arguments v[at] and v[at+1] as the key and value of an object member.
func (c *Call) appendJSONMember(dst []byte, v []Value, at int) []byte {
	t := c.Args[at]
	if v[at] == nil || t == JSON || t == JSONB || t == RecordType || t.Element() != 0 {
		panic(invalidArgument("the key of a JSON object must be a scalar, and not null"))
	}
	key := appendJSON(nil, c.Env, t, v[at])
	if key[0] != '"' {
		key = pgjson.AppendString(nil, string(key))
	}
	return appendJSON(append(append(dst, key...), " : "...), c.Env, c.Args[at+1], v[at+1])
}

func buildJSONArray(c *Call, v []Value) Value {
	text := []byte("[")
	for i := range v {
		text = appendJSON(appendSeparator(text, i, ", "), c.Env, c.Args[i], v[i])
	}
	return c.Result.fromJSONText(append(text, ']'))
}

func buildJSONObject(c *Call, v []Value) Value {
	if len(v)%2 != 0 {
		panic(invalidArgument("argument list must have even number of elements"))
	}
	text := []byte("{")
	for i := 0; i < len(v); i += 2 {
		text = c.appendJSONMember(appendSeparator(text, i, ", "), v, i)
	}
	return c.Result.fromJSONText(append(text, '}'))
}
