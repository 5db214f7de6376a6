package postgres

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"aergo/server/postgres/command"
	"aergo/sql/pgparse"
)

// startupSettings returns the settings of a startup message. Of two with one name, the later holds: as in
// Postgres, a parameter overrides what the parameter options says.
func startupSettings(given map[string]string) (all []command.Set, err error) {
	switch given["application_name"] {
	case "pg_dump": // it hides notices, and would silently lose values
		all = append(all, command.Set{Name: exceptionsSetting, Value: "error"})
	case "psql": // it prints texts as they come, whereas a driver would fail to convert them
		all = append(all, command.Set{Name: exceptionsSetting, Value: "show"})
	}

	words := splitOptions(given["options"])
	for i := 0; i < len(words); i++ {
		word := words[i]
		if word == "-c" && i+1 < len(words) {
			i++
			word += words[i]
		}
		name, value, ok := strings.Cut(word, "=")
		if !ok || !strings.HasPrefix(name, "-c") && !strings.HasPrefix(name, "--") {
			return nil, errorf(pgparse.CodeSyntax, `write each option as -c NAME=VALUE, with \ before a space in VALUE`,
				"%.40q is not a valid option", word)
		}
		all = append(all, command.Set{Name: strings.ToLower(strings.ReplaceAll(name[2:], "-", "_")), Value: value})
	}

	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch name {
		case "user", "database", "options": // these are no settings
		case "replication":
			return nil, errorf(codeUnsupported, "run aergo clone to make a copy, and aergo pull to update it",
				"aergo does not support replication")
		case "application_name": // some programs send it in the encoding of their system
			all = append(all, command.Set{Name: name, Value: strings.ToValidUTF8(given[name], "?")})
		default:
			all = append(all, command.Set{Name: strings.ToLower(name), Value: given[name]})
		}
	}
	return all, nil
}

// splitOptions cuts a text at white space. A backslash makes the next character part of the word.
func splitOptions(text string) (words []string) {
	var word []byte
	isEscaped := false
	for _, c := range []byte(text) {
		switch {
		case !isEscaped && c == '\\':
			isEscaped = true
		case isEscaped || c > unicode.MaxASCII || !unicode.IsSpace(rune(c)):
			word, isEscaped = append(word, c), false
		case word != nil:
			words, word = append(words, string(word)), nil
		}
	}
	if word != nil {
		words = append(words, string(word))
	}
	return words
}
