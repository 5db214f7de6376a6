package cli

import (
	"regexp"
	"strings"
)

// ShellWord is an argument as it has to be typed.
func ShellWord(word string) string {
	if regexp.MustCompile(`^[\pL\pN_./:@%+,=-]+$`).MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
