package s3

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"aergo/internal/hint"
)

// processKeys runs a profile's credential_process. The library cannot: it splits a quoted path at its spaces,
// and refuses a program without arguments.
func processKeys(ctx context.Context, line string) (accessKeys, error) {
	const advice = "run that command from your AWS configuration by hand to see why it fails"
	command := splitCommand(line)
	if len(command) == 1 {
		if _, err := exec.LookPath(command[0]); err != nil {
			command = strings.Fields(command[0]) // the quotes enclose the arguments too
		}
	}
	if len(command) == 0 {
		return accessKeys{}, hint.With(errors.New("the profile's credential_process is empty or has an unclosed quote"), advice)
	}

	printed, err := exec.CommandContext(ctx, command[0], command[1:]...).Output()
	if err != nil { // not wrapped: a missing program would pass for a missing repository
		return accessKeys{}, hint.With(fmt.Errorf("the profile's credential_process failed: %s", err.Error()), advice)
	}
	var keys accessKeys
	if json.Unmarshal(printed, &keys) != nil || keys.ID == "" { // the error might quote a secret
		return accessKeys{}, hint.With(errors.New("the profile's credential_process printed no credentials"), advice)
	}
	return keys, nil
}

// splitCommand splits a line into words, or returns nil if a quote is not closed. A quote opens at the start
// of a word or after "=". A backslash escapes only a space outside quotes, and a double quote inside double
// quotes, so that the paths of Windows stay as they are.
func splitCommand(line string) (words []string) {
	for line != "" {
		var word []byte
		var quote byte
		i := 0
		for ; i < len(line) && (quote != 0 || line[i] != ' ' && line[i] != '\t'); i++ {
			switch c := line[i]; {
			case quote == 0 && strings.HasPrefix(line[i:], `\ `), quote == '"' && strings.HasPrefix(line[i:], `\"`):
				i++
				word = append(word, line[i])
			case c == quote:
				quote = 0
			case quote == 0 && (c == '"' || c == '\'') && (i == 0 || line[i-1] == '='):
				quote = c
			default:
				word = append(word, c)
			}
		}
		if quote != 0 {
			return nil
		}
		words, line = append(words, string(word)), strings.TrimLeft(line[i:], " \t")
	}
	return words
}
