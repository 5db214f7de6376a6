package audit

import (
	"bufio"
	"encoding/json"
	"io"
	"strings"
	"time"

	"aergo/repo/words"
)

// WriteLines writes each event as a line of JSON.
func WriteLines(to io.Writer, events []Event) error {
	enc := json.NewEncoder(to)
	for _, e := range events {
		if err := enc.Encode(e); err != nil {
			return err
		}
	}
	return nil
}

// WriteCSV writes events with a heading, escaped so that a spreadsheet takes no cell for a formula.
func WriteCSV(to io.Writer, events []Event) error {
	out := bufio.NewWriter(to) // which keeps the first error for Flush
	_, _ = out.WriteString("time,who,kind,verb,repository,subject,what,block\r\n")
	for _, e := range events {
		cells := []string{e.Time.Format(time.RFC3339Nano), e.Who, string(e.Kind), e.Verb, e.Repository, e.Subject, e.What, e.Block}
		for i, text := range cells {
			cells[i] = `"` + strings.ReplaceAll(escapeFormula(text), `"`, `""`) + `"`
		}
		_, _ = out.WriteString(strings.Join(cells, ",") + "\r\n")
	}
	return out.Flush()
}

// escapeFormula returns a text on one line, with an apostrophe wherever a formula could begin. That is behind
// a semicolon, too: a spreadsheet that is set to split there does not see the quotes of a cell in the middle
// of a line.
func escapeFormula(text string) string {
	parts := strings.Split(words.Clean(text), ";")
	for i, part := range parts {
		if strings.IndexAny(strings.TrimLeft(part, ` "`), "=+-@＝＋－＠") == 0 {
			parts[i] = "'" + part
		}
	}
	return strings.Join(parts, ";")
}
