package oplog

import (
	"context"
	"slices"

	"aergo/repo/durable"
)

// erasedArg is the text that replaces a logged command's argument if the argument held an erased value.
const erasedArg = "(erased)"

// Forget replaces every logged argument that holds an erased value, such as a typed password, with
// "(erased)". Nothing else changes. The caller holds the repository's lock.
func (l *Log) Forget(ctx context.Context, holdsValue func(arg string) bool) error {
	var entries []Entry
	changed := false
	for e, err := range l.List(ctx) {
		if err != nil {
			return err
		}
		for i, arg := range e.Args {
			if arg != erasedArg && holdsValue(arg) {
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
