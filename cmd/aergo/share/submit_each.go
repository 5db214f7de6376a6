package share

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// LineJSON is the outcome of one line of submit --each. Only the first line of each batch has the batch's
// summary.
type LineJSON struct {
	shape.Line
	shape.BatchSummary
}

// The limits on input that has been read but not yet answered. They allow the next batch to fill while one is
// in flight.
const (
	aheadLines   = 16 << 10
	aheadBytes   = 16 << 20
	bytesPerSlot = aheadBytes / aheadLines // a line takes one slot, and one more for each this many bytes
)

// queuedLine is a submitted input line that waits for its outcome. The last queuedLine marks the end of the
// input: its ticket is nil, and it holds the error that ended the reading, if any.
type queuedLine struct {
	number int
	slots  int
	ticket *gather.Ticket
	err    error
}

// submitEach submits lines as they are read, and prints their outcomes in input order.
func (a Commands) submitEach(ctx context.Context, r repo.API, in io.Reader, f submitFlags) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	client := gather.NewClient(r, f.SubmitRequest)
	client.StopAtFailure()
	queued, slots := make(chan queuedLine, aheadLines+1), make(chan struct{}, aheadLines)
	go queueLines(ctx, in, client, queued, slots)

	var answer error
	var shown object.Hash // the last batch whose common details were printed
	for {
		var line queuedLine
		select {
		case line = <-queued:
		case <-ctx.Done():
			return ctx.Err()
		}
		if line.ticket == nil {
			return errors.Join(line.err, answer)
		}

		all, err := line.ticket.Wait(ctx, f.Wait)
		if err != nil && len(all) > 0 {
			return cli.WithHint("its batch was accepted, and later ones may have been too; to see its outcome, run "+f.followCommand(all[0].Batch.Batch),
				atLine(line.number, err))
		}
		if err != nil {
			return withFetchHint(f, atLine(line.number, err))
		}

		out := all[0]
		isFirst := out.Batch != nil && out.Batch.Batch != shown
		if isFirst {
			shown = out.Batch.Batch
		}
		if err := a.printLine(line.number, out, isFirst); err != nil {
			return err
		}
		if isFirst || len(queued) == 0 { // the sender may wait for this answer before it writes more
			if err := a.UI.Flush(); err != nil {
				return err
			}
		}
		if out.State == repo.SubmissionRefused || out.Changed || f.strict && len(out.Excluded) > 0 {
			answer = cli.ErrNo
		}

		for range line.slots {
			<-slots
		}
	}
}

func atLine(number int, err error) error { return fmt.Errorf("from line %d on: %w", number, err) }

// queueLines submits each non-blank input line to client, and sends the line to the channel queued. It blocks
// while the channel slots, which limits the unanswered input, is full. At the end it sends a queuedLine whose
// ticket is nil.
func queueLines(ctx context.Context, in io.Reader, client *gather.Client, queued chan<- queuedLine, slots chan<- struct{}) {
	lines := bufio.NewScanner(in)
	lines.Buffer(make([]byte, 64<<10), repo.MaxSubmissionBytes)

	number := 1
	for ; lines.Scan(); number++ {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}

		line := queuedLine{number: number, slots: 1 + len(lines.Bytes())/bytesPerSlot}
		for range line.slots {
			select {
			case slots <- struct{}{}:
			case <-ctx.Done():
				return
			}
		}
		line.ticket = client.Add(ctx, lines.Bytes())
		queued <- line
	}

	err := lines.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		err = atLine(number, hint.With(fmt.Errorf("%w: a line has at most %d bytes", repo.ErrTooLarge, repo.MaxSubmissionBytes),
			"split that line's transactions over several lines, and submit the lines from there on again"))
	}
	queued <- queuedLine{err: err}
}

func (a Commands) printLine(number int, out gather.Outcome, isFirst bool) error {
	if a.UI.JSON {
		line := LineJSON{Line: shape.OfLine(number, out)}
		if isFirst {
			line.BatchSummary = shape.OfBatchSummary(out.Batch)
		}
		return a.UI.PrintJSON(line)
	}

	if isFirst {
		cli.NoteWidened(a.UI, out.Batch.Grown)
		cli.NoteExceptions(a.UI, out.Batch.Exceptions)
	}
	a.UI.Printf("Line %d %s\n", number, describeLine(out))
	return a.UI.Failed()
}

// describeLine describes the outcome of a submitted line.
func describeLine(out gather.Outcome) string {
	switch out.State {
	case gather.Unchanged:
		return "would change nothing"
	case repo.SubmissionRefused:
		return "is refused: " + ui.Clean(out.Refusal)
	case repo.SubmissionTakenBack:
		return "was in a block that was undone"
	}

	words := "is accepted"
	if out.Batch.Held() {
		words = "is in block " + out.Batch.Block.Short()
	}
	if out.State == repo.SubmissionFinal {
		words += ", which is final,"
	}
	words += fmt.Sprintf(" as %s", shape.TxID(repo.TxID{Batch: out.Batch.Batch, Index: out.First}))

	if len(out.Excluded) > 0 {
		words += ", and excluded: " + out.Excluded[0].Reason.String()
	}
	if out.Changed {
		words += "; its receipt promised a different outcome"
	}
	return words
}
