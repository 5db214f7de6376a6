package problem

import (
	"errors"
	"strings"
)

// Unexpected is the message for an error that matches no known kind of error and carries no hint.
const Unexpected = "aergo failed unexpectedly"

// Message returns the text of err, an error of kind k, for people: the kind's summary, and then the details.
//
//	the repository's data is damaged: packs/00000001.pack at byte 12: no frame begins here
//
// The summary is added only here, and not by the errors themselves, since their texts are also recorded in
// receipts and compared by peers.
func (k Kind) Message(err error) string {
	if k.Summary == "" {
		return err.Error()
	}
	const colon = ": "
	details := colon + err.Error() + colon
	if k.Sentinel != nil { // the sentinel's text repeats the summary
		details = strings.Replace(details, colon+k.Sentinel.Error()+colon, colon, 1)
	}
	return k.Summary + strings.TrimSuffix(details, colon)
}

// explainer is an error that can supply a more precise summary and hint than its kind. An empty summary means
// that it has none.
type explainer interface {
	error
	Explain() (summary, hint string)
}

// explain returns k, the kind of err, with the summary and hint of the outermost error in err's chain that
// has an Explain method. That error is ignored if k was determined by another error that wraps it, since an
// error knows nothing about the errors around it.
func explain(k Kind, err error) Kind {
	e, ok := errors.AsType[explainer](err)
	if !ok || k.Exit != ExitBug && !Is(e, k.Sentinel) {
		return k
	}
	summary, hint := e.Explain()
	if summary != "" {
		k.Summary, k.Hint = summary, hint
	}
	return k
}

// Explain returns err with a summary and a hint. Its text, its code and its exit code stay as they are.
func Explain(err error, summary, hint string) error { return &explainedError{err, summary, hint} }

type explainedError struct {
	error
	summary, hint string
}

func (e *explainedError) Unwrap() error                   { return e.error }
func (e *explainedError) Explain() (summary, hint string) { return e.summary, e.hint }
