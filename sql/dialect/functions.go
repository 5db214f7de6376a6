package dialect

// resultKinds holds the result kinds of SQLite's functions, where these do not depend on the arguments.
var resultKinds = map[string]Kind{
	"count": Integer, "length": Integer, "octet_length": Integer, "instr": Integer, "unicode": Integer, "sign": Integer, "row_number": Integer,
	"rank": Integer, "dense_rank": Integer, "ntile": Integer, "json_array_length": Integer, "unixepoch": Integer,
	"json_valid": Bool, "like": Bool, "glob": Bool, "regexp_like": Bool, "like_as_glob": Text, "split_part": Text,
	"group_concat": Text, "string_agg": Text, "lower": Text, "upper": Text,
	"trim": Text, "ltrim": Text, "rtrim": Text, "replace": Text, "substr": Text,
	"substring": Text, "hex": Text, "char": Text, "concat": Text, "concat_ws": Text, "printf": Text, "format": Text, "quote": Text,
	"date": Text, "time": Text, "datetime": Text, "strftime": Text, "timediff": Text, "json_type": Text,
	"json": JSON, "json_array": JSON, "json_object": JSON, "json_group_array": JSON,
	"json_group_object": JSON, "json_quote": JSON, "json_patch": JSON,
	"json_set": JSON, "json_insert": JSON, "json_replace": JSON, "json_remove": JSON,
	"matches": Bool, "match_rank": Float, "julianday": Float, "percent_rank": Float,
	"cume_dist": Float, "sqrt": Float, "pow": Float, "power": Float, "exp": Float, "pi": Float,
	"ln": Float, "log": Float, "log10": Float, "log2": Float, "sin": Float, "cos": Float, "tan": Float, "atan2": Float,
}

// resolveCall resolves a call of a function.
func (r *resolver) resolveCall(e *expr, sc *scope) {
	if e.names != nil {
		r.resolveRoutine(e)
		return
	}
	r.resolveTerms(e.call.order, sc, nil)
	r.resolveConditions(sc, e.call.filter)
	if e.call.over != nil {
		r.resolveWindow(e.call.over, sc)
	}
	native := commonKind(Bool, kindOf(e.args...)).isNative() && !r.wide
	switch e.word {
	case "sum", "abs":
		e.kind = Integer
		if !native { // SQLite's versions are exact for integers, and fail on overflow
			e.useExactFunction(e.word)
		}
	case "avg", "total", "round", "floor", "trunc", "mod", "median", "stddev_pop", "stddev_samp", "var_pop", "var_samp":
		e.useExactFunction(e.word)
	case "stddev":
		e.useExactFunction("stddev_samp")
	case "variance":
		e.useExactFunction("var_samp")
	case "ceil", "ceiling":
		e.useExactFunction("ceil")
	case "min", "max":
		e.setResultKind(kindOf(e.args...))
		if len(e.args) > 1 && e.kind.isExact() {
			e.as = "num_" + e.word
		} else if len(e.args) > 1 {
			makeDatesComparable(e.args...)
		}
	case "coalesce", "ifnull":
		e.setKindOfChoice(e.args)
	case "nullif":
		makeComparable(e.args...)
		e.setResultKind(kindOf(e.args[:min(1, len(e.args))]...))
	case "iif", "if":
		_, values := splitBranches(e.args)
		e.setKindOfChoice(values)
	case "lag", "lead", "first_value", "last_value", "nth_value":
		values := e.args[:min(1, len(e.args))]
		if len(e.args) == 3 {
			values = append(values[:1:1], e.args[2])
		}
		e.setKindOfChoice(values)
	case "matches", "match_rank":
		e.as, e.kind = e.word, resultKinds[e.word]
	case "typeof":
		e.kind = Text
		if kindOf(e.args...).isExact() {
			e.as = "num_typeof"
		}
	case "as_date", "as_time", "as_timestamp", "as_timestamptz", "to_timestamp", "to_char", "date_part", "date_trunc", "date_add", "timezone":
		e.setResultKind(e.kindOfCalendar())
	default:
		e.kind = resultKinds[e.word]
		e.adaptForJSON()
	}
}

// adaptForJSON makes functions that build JSON treat exact numbers as numbers, and JSON as JSON, rather than
// as strings.
func (e *expr) adaptForJSON() {
	from, every := 0, 1 // the first value argument, and the step to the next
	switch e.word {
	case "json_array", "json_group_array", "json_quote":
	case "json_object", "json_group_object":
		from, every = 1, 2
	case "json_set", "json_insert", "json_replace":
		from, every = 2, 2
	default:
		return
	}
	for i := from; i < len(e.args); i += every {
		if a := e.args[i]; a.kind == Number || a.kind == JSON {
			a.wrap = &wrapJSON
		}
	}
}
