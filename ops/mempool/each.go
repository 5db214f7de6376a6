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

// Line is the outcome of an independent line when its batch was signed.
type Line struct {
	// First and Count are its transactions in the batch. It has none if it is refused, or would change
	// nothing.
	First, Count uint64
	Refusal      string `json:",omitempty"` // why it cannot be applied
	IsLarge      bool   `json:",omitempty"` // it exceeds a threshold of SubmitRequest.FinalAbove
}

// ReadEach reads independent lines, and returns them without their ends. The error wraps ErrTooLarge if they
// are more than one submission takes.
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

// writeEach writes the lines that can be applied with a writer from begin, and says what has become of each.
//
// A writer cannot take anything back. So one pass finds the lines that are refused, and another one writes
// the rest: then nothing of a refused line is in the batch, not even a name or a column that has grown for
// it.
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

// writePass writes the lines that have no refusal yet, and reports whether none has got one.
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

		switch {
		case err == nil:
			lines[i] = Line{First: first, Count: w.pending.Count() - first, IsLarge: w.takeIsLarge()}
			continue
		case ctx.Err() != nil, w.sizeBytes > MaxSubmissionBytes, errors.Is(err, store.ErrCorrupt), errors.Is(err, store.ErrNotFound):
			return false, err // it is not this line's fault
		}

		clean, lines[i] = false, Line{Refusal: err.Error()}
		if w.pending.Count() > first {
			return false, nil // the next lines would see a part of it
		}
		w.dropCaches(ctx)
	}
	return clean, nil
}
