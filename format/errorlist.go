package format

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// MaxListedErrors is the number of bad rows after which validation stops.
const MaxListedErrors = 1000

// MoreErrorsText ends a list that has reached MaxListedErrors.
const MoreErrorsText = "the list ends here, and more rows may be bad"

// An errorList collects the errors of bad rows, so that a file can be corrected in one go.
type errorList []error

// add adds an error. It returns the whole list once that is full, and nil before.
func (l *errorList) add(err error) error {
	*l = append(*l, err)
	if len(*l) < MaxListedErrors {
		return nil
	}
	return fmt.Errorf("%w\n%s", l.join(), MoreErrorsText)
}

// join returns nil for an empty list. Otherwise it wraps the first error, and lists the others below it.
func (l errorList) join() error {
	switch len(l) {
	case 0:
		return nil
	case 1:
		return l[0]
	}
	var others strings.Builder
	for _, err := range l[1:] {
		fmt.Fprintf(&others, "\n%v", err)
	}
	return fmt.Errorf("%w%s", l[0], others.String())
}

// endWith returns the list by line, after a pass that has ended with err, which may be nil.
func (l errorList) endWith(err error) error {
	if len(l) >= MaxListedErrors {
		return err
	}
	lineOf := func(err error) int {
		at := new(Error)
		errors.As(err, &at)
		return at.Line
	}
	slices.SortStableFunc(l, func(a, b error) int { return cmp.Compare(lineOf(a), lineOf(b)) })
	if err != nil {
		l = append(l, err)
	}
	return l.join()
}
