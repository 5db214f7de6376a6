package syntax

import "strings"

// This file holds advice for authors who use another SQL dialect by mistake.

// otherStatements holds the advice for statements of other dialects, by their first word.
var otherStatements = map[string]string{
	"declare":  "write LET NAME = ...; the type comes from the value",
	"set":      "write LET NAME = ...;",
	"while":    "to loop over rows, write FOR row IN (SELECT ...) LOOP ... END LOOP;",
	"loop":     "to loop over rows, write FOR row IN (SELECT ...) LOOP ... END LOOP;",
	"raise":    "to refuse a call, write REQUIRE condition ELSE 'message';",
	"throw":    "to refuse a call, write REQUIRE condition ELSE 'message';",
	"assert":   "to refuse a call, write REQUIRE condition ELSE 'message';",
	"begin":    "remove it: statements go between AS and END, and always run atomically",
	"commit":   "remove it: every call is atomic",
	"rollback": "to roll back the whole call, write REQUIRE condition ELSE 'message';",
	"select":   "write LET NAME = (SELECT ...); to store the result, or RETURN (SELECT ...); to return it",
	"delete":   "write DELETE FROM table WHERE ...;",
	"truncate": "write DELETE FROM table;",
	"insert":   "write INSERT INTO table (column, ...) VALUES (...);",
	"replace":  "write IF EXISTS (SELECT ...) THEN UPDATE ...; ELSE INSERT ...; END IF;",
	"create":   "create tables outside of functions",
}

// newerStatements holds advice for statements of other dialects, by their first word. From the second edition
// on, it overrides the advice in otherStatements.
var newerStatements = map[string]string{
	"while":     "loops must be bounded: write FOR i IN 1..n, FOR x IN list or FOR row IN (SELECT ...), then LOOP ... END LOOP;",
	"loop":      "loops must be bounded: write FOR i IN 1..n, FOR x IN list or FOR row IN (SELECT ...), then LOOP ... END LOOP;",
	"foreach":   "write FOR x IN list LOOP ... END LOOP;",
	"break":     "to leave a loop early, move it into its own PRIVATE function and use RETURN",
	"exit":      "to leave a loop early, move it into its own PRIVATE function and use RETURN",
	"continue":  "write IF ... THEN ... END IF; around the rest of the loop",
	"exception": "write TRY ... CATCH (message) ... END TRY;",
	"savepoint": "to undo a refused step and continue, write TRY ... CATCH (message) ... END TRY;",
	"include":   "put INCLUDE outside of functions",
}

// needsSecond is the advice for a feature that the first edition lacks.
const needsSecond = "this needs the second edition of the language; run aergo upgrade in the repository"

// otherSigns holds the advice for symbols of other dialects.
var otherSigns = map[string]string{
	":": "to name a value, write LET NAME = ...; to convert it, write CAST(x AS TEXT)",
	"&": "write AND", "|": "write OR, or || between texts", "!": "write NOT",
	"@": "write the name without a prefix", "$": "write the name without a prefix", "?": "refer to a parameter by its name",
	"[": "lists are allowed only in functions, and need the second edition of the language",
}

// otherFunctions holds the advice for functions of other dialects.
var otherFunctions = map[string]string{
	"now": "use signed_at(), the time of the call in milliseconds", "date": "use signed_at(), the time of the call in milliseconds",
	"current_timestamp": "use signed_at(), the time of the call in milliseconds",
	"random":            "calls must be deterministic; pass a random value as an argument",
	"rand":              "calls must be deterministic; pass a random value as an argument",
	"concat":            "write a || b", "len": "write length(x)", "substring": "write substr(x, from, count)", "ceiling": "write ceil(x)",
	"power": "write x * x", "pow": "write x * x", "user": "write caller()", "current_user": "write caller()", "session_user": "write caller()",
	"to_char": "write CAST(x AS TEXT)", "to_number": "write CAST(x AS DECIMAL)", "mod": "write a % b", "trunc": "write floor(x)",
}

// newerFunctions maps the names of functions that AERGOSQL lacks to advice on replacing them. From the
// language's second edition on, it overrides the advice in otherFunctions.
var newerFunctions = map[string]string{
	"now": blockTime, "date": blockTime, "current_timestamp": blockTime,
	"array": "write [a, b], or [SELECT ...]", "list": "write [a, b], or [SELECT ...]", "array_agg": "write [SELECT ...]",
	"array_length": "write length(list)", "array_append": "write list || [x]", "append": "write list || [x]",
	"md5": "write sha256(x)", "sha1": "write sha256(x)", "sha3": "write keccak256(x)", "hash": "write sha256(x)",
	"ecrecover": "write recover_secp256k1(hash, signature)", "verify": "write verify_ed25519(key, message, signature)",
	"encode": "write hex(x)", "decode": "write unhex(x)",
}

const blockTime = "use block_time(), the time of the block in milliseconds"

// AdviceForFunction suggests a replacement for a function that the edition lacks, or returns "". The name
// must be in lower case.
func AdviceForFunction(function string, edition Edition) string {
	switch {
	case signatures[function].Since > edition:
		return needsSecond
	case edition >= Second && newerFunctions[function] != "":
		return newerFunctions[function]
	}
	return otherFunctions[function]
}

// adviceOn suggests a correction when the current token is not the wanted one, or returns "".
func (p *parser) adviceOn(wanted string) string {
	t, next := p.current(), p.peek(1)
	word := strings.ToLower(t.text)
	if t.kind != tokenWord {
		return ""
	}
	isNew := word == "try" || word == "file" || word == "include" || next.is("REENTRANT") || next.is("UPGRADE")
	switch {
	case p.edition == First && (isNew && !next.is("=") || word == "returns" && wanted == "AS"):
		return needsSecond
	case word == "include" && strings.HasPrefix(wanted, "CREATE TABLE"):
		return "put INCLUDE 'file.sql'; on its own line; only aergo contract set and aergo contract test resolve it"
	case word == "to" && wanted == "LOOP":
		return "write FOR i IN 1..n LOOP"
	case word == "if" && wanted == ";":
		return "write ELSEIF instead of ELSE IF; it needs no END IF of its own"
	case word == "end" && wanted == "CATCH":
		return "write TRY ... CATCH (message) ... END TRY;"
	case strings.HasPrefix(wanted, "a statement"):
		if said := newerStatements[word]; said != "" && p.edition >= Second {
			return said
		}
		if said := otherStatements[word]; said != "" {
			return said
		}
		if next.is("=") {
			return "write LET " + t.text + " = ...;"
		}
		if next.is("(") {
			return "write CALL " + t.text + "(...);"
		}
	case strings.HasPrefix(wanted, "CREATE TABLE") && p.edition >= Second:
		return "a contract contains only CREATE TABLE and CREATE [PRIVATE | REENTRANT | UPGRADE] FUNCTION; aergo contract set replaces it whole"
	case strings.HasPrefix(wanted, "CREATE TABLE"):
		return "a contract contains only CREATE TABLE and CREATE [PRIVATE] FUNCTION; aergo contract set replaces it whole"
	case word == "values" && wanted == "(":
		return "name the columns: INSERT INTO table (column, ...) VALUES (...)"
	case word == "select" && wanted == "(":
		return "put the query in parentheses: (SELECT ...)"
	case word == "auto_increment" || word == "serial" || word == "autoincrement":
		return "keys are not generated automatically; let the caller choose one, since two branches would compute the same number"
	}
	return ""
}
