package oplog

import (
	"context"
	"slices"
	"strings"

	"aergo/repo/durable"
)

// erasedArg is the text that replaces a logged command's argument if the argument held an erased value.
const erasedArg = "(erased)"

// minSubstring is the minimum length of a word that is searched for as a substring of arguments. Shorter
// words would match too many.
const minSubstring = 4

// Forget replaces every logged argument that contains any of words, such as a typed password, with
// "(erased)". Nothing else changes. The caller holds the repository's lock.
func (l *Log) Forget(ctx context.Context, words []string) error {
	var entries []Entry
	changed := false
	for e, err := range l.List(ctx) {
		if err != nil {
			return err
		}
		for i, arg := range e.Args {
			if slices.ContainsFunc(words, func(word string) bool { return holdsWord(arg, word) }) {
				e.Args[i], changed = erasedArg, true
			}
		}
		entries = append(entries, e)
	}
	if !changed {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var text []byte
	for _, e := range slices.Backward(entries) {
		line, err := encode(e)
		if err != nil {
			return err
		}
		text = append(text, line...)
	}
	return durable.Replace(l.fs, l.path, text, 0o666)
}

func holdsWord(arg, word string) bool {
	if word == "" {
		return false
	}
	return arg == word || strings.HasSuffix(arg, "="+word) || len(word) >= minSubstring && strings.Contains(arg, word)
}
