package cli

import (
	"regexp"
	"strings"
)

// ShellWord quotes an argument for a shell, if it needs that.
func ShellWord(word string) string {
	if regexp.MustCompile(`^[\pL\pN_./:@%+,=-]+$`).MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
