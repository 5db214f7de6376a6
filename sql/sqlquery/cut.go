package sqlquery

import (
	"fmt"

	"aergo/repo/words"
)

// NoteCut calls answer with a function that passes rows to fn. If answer fails after some rows, and not
// because of fn, the error says that the answer is incomplete.
func NoteCut(fn func(Row) error, answer func(fn func(Row) error) error) error {
	var given int64
	var refused error
	err := answer(func(row Row) error {
		if row.Values != nil {
			given++
		}
		refused = fn(row)
		return refused
	})
	if err == nil || refused != nil || given == 0 {
		return err
	}
	return fmt.Errorf("the result was truncated after %s: %w", words.Count(given, "row", ""), err)
}
