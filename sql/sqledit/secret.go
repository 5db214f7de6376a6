package sqledit

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
	"aergo/table/migration"
)

// hidingFunctions are the hashes and ciphers, also those of pgcrypto.
var hidingFunctions = []string{
	"md5", "sha1", "sha224", "sha256", "sha384", "sha512", "keccak256", "hashtext", "hashtextextended",
	"digest", "hmac", "crypt", "encrypt", "decrypt", "pgp_sym_encrypt", "pgp_sym_decrypt",
}

// HashesLiteral reports whether some SQL may pass a literal or a parameter to a hash or a cipher. Its author
// then expects that only the result is stored, so it must not be recorded.
//
// A text may reach the function from anywhere, as in md5(p) FROM unnest(ARRAY['secret']) p. Numbers are in
// most statements, so they count only among the arguments, or beside a subquery or a list of values.
func HashesLiteral(sql string) bool {
	tokens := slices.Collect(lexer.Postgres.Tokens(sql))
	var hashes, hasText, hasNumber, hasOwnRows bool
	depth := 0 // of the brackets since the outermost call began
	for i, token := range tokens {
		switch {
		case token.Kind == lexer.String, token.Kind == lexer.Bytes, token.Kind == lexer.Parameter:
			hasText = true
		case token.Kind == lexer.Number && depth > 0:
			return true
		case token.Kind == lexer.Number:
			hasNumber = true
		case token.Word == "values", token.Word == "array", token.Word == "select" && i > 0 && tokens[i-1].Word == "(":
			hasOwnRows = true
		case token.Word == "(" && (depth > 0 || i > 0 && slices.Contains(hidingFunctions, strings.ToLower(tokens[i-1].Unquoted()))):
			hashes = true
			depth++
		case token.Word == ")" && depth > 0:
			depth--
		}
	}
	return hashes && (hasText || hasNumber && hasOwnRows)
}

// withoutSecrets returns the statements of a migration, or nil if one must not be recorded. The others alone
// would give a merge wrong rows.
func withoutSecrets(all []migration.Statement) []migration.Statement {
	if slices.ContainsFunc(all, func(s migration.Statement) bool { return HashesLiteral(s.SQL) }) {
		return nil
	}
	return all
}
