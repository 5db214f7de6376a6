package resolver

import "slices"

// Limits of a resolver's source.
const (
	MaxSourceBytes = 64 << 10
	MaxRules       = 256
	MaxTokens      = 4096 // tokens per rule
	maxRefs        = 100
	maxSelects     = 32
	maxCopies      = 4096 // expansions of the names that WITH defines
	maxDepth       = 100  // nesting of an expression
	maxCompound    = 16   // SELECTs in one UNION
	maxColumns     = 100
	maxArguments   = 16
	// maxTextBytes is the maximum length of a string literal. It is no larger than the length limit of any
	// run of a rule, because SQLite checks a literal's length only on its first use.
	maxTextBytes = spareBytes
)

// Limits of a run. Steps are SQLite's instructions, plus one for each bytesPerStep bytes that a function of
// this package reads. The maximum length of a value is spareBytes plus twice the size of the rule's inputs.
// The step limit falls as that length grows, so that no case needs more than about workBytes of memory or of
// copying.
const (
	MaxSteps       = 50_000
	minSteps       = 1_000
	stepGrain      = 1_000 // steps between SQLite's checks for an interrupt
	spareBytes     = 4 << 10
	workBytes      = 256 << 20
	bytesPerStep   = 64
	maxReasonBytes = 1 << 10
	memoryBytes    = 128 << 20 // a backstop: the limits on steps and lengths apply first
	compileBytes   = 16 << 20  // for the statements of all rules
)

// limitsFor returns the maximum length of a value and the step limit for a case in which the rule's inputs
// total inputBytes.
func limitsFor(inputBytes int) (lengthBytes, steps int) {
	lengthBytes = spareBytes + 2*inputBytes
	steps = workBytes / lengthBytes / stepGrain * stepGrain
	return lengthBytes, min(max(steps, minSteps), MaxSteps)
}

// nativeFunctions are the functions of SQLite that a rule may call. They are pure and exact, and take time
// linear in the size of their arguments.
var nativeFunctions = [...]string{
	"abs", "char", "coalesce", "concat", "concat_ws", "count", "group_concat", "hex", "if", "ifnull", "iif", "json",
	"json_array", "json_array_length", "json_extract", "json_group_array", "json_group_object", "json_object",
	"json_quote", "json_type", "json_valid", "length", "lower", "max", "min", "nullif", "octet_length", "quote", "sign",
	"string_agg", "substr", "substring", "sum", "typeof", "unicode", "upper", "->", "->>",
}

// collations are the collations that a rule may name. SQLite's other collations parse numbers with unbounded
// exponents.
var collations = [...]string{"binary", "nocase", "rtrim"}

func allowedFunction(name string) bool {
	return slices.Contains(nativeFunctions[:], name) || slices.ContainsFunc(ownFunctions[:], func(f function) bool { return f.name == name })
}
