package cli

import (
	"regexp"

	"aergo/internal/hint"
)

// ShellWord quotes an argument for this system's shell, if it needs that.
func ShellWord(word string) string { return hint.Quote(word) }

// Requote adapts the examples of a help text, which are written for a Unix shell, to the given system.
func Requote(system, text string) string {
	if system != "windows" {
		return text
	}
	quoted := regexp.MustCompile(`"[^"]*"|'[^']*'`)
	return regexp.MustCompile(`(?m)^ +aergo .*`).ReplaceAllStringFunc(text, func(example string) string {
		return quoted.ReplaceAllStringFunc(example, func(word string) string {
			if word[0] == '"' {
				return word
			}
			return hint.QuoteFor(system, word[1:len(word)-1])
		})
	})
}
