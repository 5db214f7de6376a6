package sqlquery

import (
	"fmt"

	"aergo/repo/words"
)

// NoteCut calls answer with a function that passes rows to fn. If answer fails after some rows, for a reason
// other than an error from fn, NoteCut wraps the error to say that the result is incomplete.
func NoteCut(fn func(Row) error, answer func(fn func(Row) error) error) error {
	var sent int64
	var fnErr error
	err := answer(func(row Row) error {
		if row.Values != nil {
			sent++
		}
		fnErr = fn(row)
		return fnErr
	})
	if err == nil || fnErr != nil || sent == 0 {
		return err
	}
	return fmt.Errorf("the result was truncated after %s: %w", words.Count(sent, "row", ""), err)
}
