// Package resolver runs conflict resolvers: rules in SQL that decide the value of a cell that both sides of a
// merge have changed. RESOLVERS.md describes the language.
//
// A source is compiled once (Compile) and run in sessions, one per worker. Each session has its own
// in-process SQLite with an empty in-memory database. A rule becomes one prepared statement, and its inputs
// are bound as parameters, so text from a row is never parsed as SQL.
//
// The answer to a case, its error and its step count depend only on the resolver, the case and the version of
// SQLite, and not on the machine, the clock or the session's earlier runs. Every verifier therefore gets the
// same result. These limits ensure it:
//
//   - SQLite's authorizer checks each statement against a list of allowed pure functions (limits.go). A
//     statement can read only the case and the elements of JSON in it, and can write nothing.
//   - Steps (MaxSteps) are SQLite's own count of its instructions, plus a charge for functions whose work
//     that count misses. SQLite is interrupted within a thousand steps of the limit, and the count decides
//     the result, not the moment of the interruption.
//   - The size of a rule's inputs bounds the length of a value, and that length bounds the steps, so their
//     product bounds time and memory. The memory limit is a backstop: a session that reaches it is discarded
//     and restarted.
//   - A source is limited in its length, its numbers of rules, tokens and SELECTs, its depth, and the
//     expansion of its WITH names, which bounds the cost of compiling it.
//
// Values are converted as follows. Null and absent are NULL; bools are 0 and 1; 64-bit integers are INTEGER;
// decimals and larger integers are TEXT of their canonical digits; text is TEXT; bytes are BLOB; lists are
// TEXT of their JSON. An answer that equals the converted value of ours, theirs or base stands for that
// value. Any other answer is converted to the kind of ours, else of theirs, else of base. NULL is a valid
// answer only if ours or theirs is NULL. Floating point, including the result of an integer overflow, is
// rejected in a source, as an argument of this package's functions and as an answer. A decimal that is the
// operand of an integer operator is rejected when it is bound.
//
// The package does not run merges or store resolvers. It opens no file, and does no work before the first
// Compile or Resolve.
package resolver
