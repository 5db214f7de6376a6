package importer

import (
	"context"
	"io"
	"strconv"
	"strings"

	"aergo/ops/importer/change"
)

// readChecked is like read, but takes no totals for a row, and no date whose century is in doubt.
func (im *importer) readChecked(ctx context.Context, in io.Reader) error {
	read := im.read
	if im.req.Lenient && im.req.LastRow == 0 {
		read = im.readAboveTotals
	}
	if err := read(ctx, in); err != nil {
		return err
	}

	rows, isAsIs := im.file.Rows, im.req.Lenient && im.req.DeleteMissing
	if err := rows.CheckNoTotals(); err != nil && im.req.LastRow == 0 && !im.req.Lenient {
		return err
	}
	if doubts := rows.CenturyDoubts(); len(doubts) > 0 && !isAsIs {
		return doubts[0].Check(doubts[0].Latest)
	}
	return nil
}

// checkCenturies refuses edits that write a date whose century is in doubt.
func (e *Edits) checkCenturies() error {
	for _, doubt := range e.File.Rows.CenturyDoubts() {
		for _, c := range e.Changes {
			for _, f := range c.Fields {
				digits, _, _ := strings.Cut(change.PlainText(f.After), "-")
				year, _ := strconv.Atoi(digits) // 0 for an exception
				if err := doubt.Check(year); f.Name == doubt.Column && err != nil {
					return err
				}
			}
		}
	}
	return nil
}
