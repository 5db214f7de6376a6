package syntax

import "strings"

// Advice for those who write another dialect at first: what to write here instead.

// statements of other dialects, by their first word.
var otherStatements = map[string]string{
	"declare":  "write LET NAME = ...; the value says of which type it is",
	"set":      "write LET NAME = ...;",
	"while":    "a function goes over rows: FOR row IN (SELECT ...) LOOP ... END LOOP;",
	"loop":     "a function goes over rows: FOR row IN (SELECT ...) LOOP ... END LOOP;",
	"raise":    "REQUIRE condition ELSE 'words'; refuses the call unless the condition holds",
	"throw":    "REQUIRE condition ELSE 'words'; refuses the call unless the condition holds",
	"assert":   "REQUIRE condition ELSE 'words'; refuses the call unless the condition holds",
	"begin":    "leave it out: statements stand between AS and END, and all of them happen or none",
	"commit":   "leave it out: all of a call happens, or nothing",
	"rollback": "REQUIRE condition ELSE 'words'; takes back all of the call unless the condition holds",
	"select":   "LET NAME = (SELECT ...); keeps an answer, and RETURN (SELECT ...); gives it",
	"delete":   "write DELETE FROM table WHERE ...;",
	"truncate": "write DELETE FROM table;",
	"insert":   "write INSERT INTO table (column, ...) VALUES (...);",
	"replace":  "write IF EXISTS (SELECT ...) THEN UPDATE ...; ELSE INSERT ...; END IF;",
	"create":   "tables are made beside functions, and not in them",
}

// newerStatements replace that advice from the second edition on.
var newerStatements = map[string]string{
	"while":     "a loop knows its end: FOR i IN 1..n, FOR x IN list or FOR row IN (SELECT ...), then LOOP ... END LOOP;",
	"loop":      "a loop knows its end: FOR i IN 1..n, FOR x IN list or FOR row IN (SELECT ...), then LOOP ... END LOOP;",
	"foreach":   "write FOR x IN list LOOP ... END LOOP;",
	"break":     "RETURN leaves a loop with its function: give the loop a PRIVATE function of its own",
	"exit":      "RETURN leaves a loop with its function: give the loop a PRIVATE function of its own",
	"continue":  "write IF ... THEN ... END IF; around the rest of the loop",
	"exception": "write TRY ... CATCH (words) ... END TRY;",
	"savepoint": "TRY ... CATCH (words) ... END TRY; undoes what is refused, and goes on",
	"include":   "INCLUDE stands beside functions, and not in them",
}

// needsSecond is the advice on what the first edition lacks.
const needsSecond = "the second edition of the language has it: aergo upgrade brings that to a repository"

// signs of other dialects.
var otherSigns = map[string]string{
	":": "a value gets a name by LET NAME = ..., and another type by CAST(x AS TEXT)",
	"&": "write AND", "|": "write OR, or || between texts", "!": "write NOT",
	"@": "names have no sign before them", "$": "names have no sign before them", "?": "a parameter stands by its name",
	"[": "lists are written in functions alone, from the second edition of the language on",
}

// functions of other dialects.
var otherFunctions = map[string]string{
	"now": "signed_at() is when the call was made, in milliseconds", "date": "signed_at() is when the call was made, in milliseconds",
	"current_timestamp": "signed_at() is when the call was made, in milliseconds",
	"random":            "everybody has to get the same: give a random value as an argument",
	"rand":              "everybody has to get the same: give a random value as an argument",
	"concat":            "write a || b", "len": "write length(x)", "substring": "write substr(x, from, count)", "ceiling": "write ceil(x)",
	"power": "write x * x", "pow": "write x * x", "user": "write caller()", "current_user": "write caller()", "session_user": "write caller()",
	"to_char": "write CAST(x AS TEXT)", "to_number": "write CAST(x AS DECIMAL)", "mod": "write a % b", "trunc": "write floor(x)",
}

// newerFunctions replace that advice from the second edition on.
var newerFunctions = map[string]string{
	"now": blockTime, "date": blockTime, "current_timestamp": blockTime,
	"array": "write [a, b], or [SELECT ...]", "list": "write [a, b], or [SELECT ...]", "array_agg": "write [SELECT ...]",
	"array_length": "write length(list)", "array_append": "write list || [x]", "append": "write list || [x]",
	"md5": "write sha256(x)", "sha1": "write sha256(x)", "sha3": "write keccak256(x)", "hash": "write sha256(x)",
	"ecrecover": "write recover_secp256k1(hash, signature)", "verify": "write verify_ed25519(key, message, signature)",
	"encode": "write hex(x)", "decode": "write unhex(x)",
}

const blockTime = "block_time() is the time of the block, in milliseconds"

// AdviceForFunction returns what to write in place of a function, in small letters, that an edition lacks; it
// may be empty.
func AdviceForFunction(function string, edition Edition) string {
	switch {
	case signatures[function].Since > edition:
		return needsSecond
	case edition >= Second && newerFunctions[function] != "":
		return newerFunctions[function]
	}
	return otherFunctions[function]
}

// adviceOn returns what to write in place of the present token, where something else is wanted.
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
		return "aergo contract set and aergo contract test read what INCLUDE 'file.sql'; names, on a line of its own"
	case word == "to" && wanted == "LOOP":
		return "write FOR i IN 1..n LOOP"
	case word == "if" && wanted == ";":
		return "ELSE IF is ELSEIF, and needs no END IF of its own"
	case word == "end" && wanted == "CATCH":
		return "write TRY ... CATCH (words) ... END TRY;"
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
		return "a contract has CREATE TABLE and CREATE [PRIVATE | REENTRANT | UPGRADE] FUNCTION alone; contract set replaces what was there"
	case strings.HasPrefix(wanted, "CREATE TABLE"):
		return "a contract has CREATE TABLE and CREATE [PRIVATE] FUNCTION alone; contract set replaces what was there"
	case word == "values" && wanted == "(":
		return "name the columns: INSERT INTO table (column, ...) VALUES (...)"
	case word == "select" && wanted == "(":
		return "put the query in brackets: (SELECT ...)"
	case word == "auto_increment" || word == "serial" || word == "autoincrement":
		return "no number is given by itself: a function states a key, as (SELECT coalesce(max(id), 0) + 1 FROM table)"
	}
	return ""
}
