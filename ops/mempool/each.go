package mempool

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"aergo/format/oplines"
	"aergo/ops/plumbing"
	"aergo/repo/store"
)

// MaxEachLines bounds the lines of a submission whose lines are independent: see SubmitRequest.Each.
const MaxEachLines = 4096

// Line says whether one line of a request with SubmitRequest.Each went into the signed batch, and which
// transactions it became.
type Line struct {
	// First and Count locate the input line's transactions in the batch. Count is 0 if the line is refused,
	// or would change nothing.
	First, Count uint64
	Refusal      string `json:",omitempty"` // why the line cannot be applied
	IsLarge      bool   `json:",omitempty"` // it exceeds a threshold of SubmitRequest.FinalAbove
}

// ReadEach reads lines of operations that are to be applied independently of each other (see
// SubmitRequest.Each), and returns them without their newlines. The error wraps ErrTooLarge if they exceed
// the limits of one submission.
func ReadEach(in io.Reader) ([][]byte, error) {
	text, err := io.ReadAll(io.LimitReader(in, MaxSubmissionBytes+1))
	if err != nil {
		return nil, err
	}

	lines := bytes.SplitN(bytes.TrimSuffix(text, []byte("\n")), []byte("\n"), MaxEachLines+1)
	if len(text) > MaxSubmissionBytes || len(lines) > MaxEachLines {
		return nil, fmt.Errorf("%w: you can submit at most %d lines and %d bytes at once",
			plumbing.ErrTooLarge, MaxEachLines, MaxSubmissionBytes)
	}
	return lines, nil
}

// writeEach reads operations as JSON lines, and writes the lines that can be applied to a batch. It calls
// begin to get the writer of the batch, and returns the outcome of each line.
//
// A writer cannot roll back. So one pass finds the lines that are refused, and a further pass with a new
// writer writes the rest. A refused line then leaves no trace in the batch, not even a name or a widened
// column.
func writeEach(ctx context.Context, in io.Reader, begin func() (*lineWriter, error)) (*lineWriter, []Line, error) {
	texts, err := ReadEach(in)
	if err != nil {
		return nil, nil, err
	}

	lines := make([]Line, len(texts))
	for {
		w, err := begin()
		if err != nil {
			return nil, nil, err
		}
		if clean, err := w.writePass(ctx, texts, lines); clean || err != nil {
			return w, lines, err
		}
	}
}

// writePass adds to the batch the transactions of each input line in texts that has not been refused yet, and
// records each line's outcome in lines. It reports whether all of these lines succeeded.
func (w *lineWriter) writePass(ctx context.Context, texts [][]byte, lines []Line) (clean bool, err error) {
	clean = true
	for i, text := range texts {
		if lines[i].Refusal != "" {
			continue
		}

		first := w.pending.Count()
		specs, err := oplines.Line(text, w.schemas.KeyTypes)
		if err == nil && len(specs) > 0 {
			err = w.write(specs)
		}
		if err == nil {
			err = w.enforceConstraints(ctx)
		}

		switch {
		case err == nil:
			lines[i] = Line{First: first, Count: w.pending.Count() - first, IsLarge: w.takeIsLarge()}
			continue
		case ctx.Err() != nil, w.sizeBytes > MaxSubmissionBytes, errors.Is(err, store.ErrCorrupt), errors.Is(err, store.ErrNotFound):
			return false, err // the error is not caused by this line
		}

		clean, lines[i] = false, Line{Refusal: err.Error()}
		if w.pending.Count() > first {
			return false, nil // later lines would see this line's partial effects
		}
		w.dropCaches(ctx)
	}
	return clean, nil
}
