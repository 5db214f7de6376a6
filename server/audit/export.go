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

// WriteCSV writes events as CSV with a header row, escaped so that a spreadsheet treats no cell as a formula.
func WriteCSV(to io.Writer, events []Event) error {
	out := bufio.NewWriter(to) // Flush returns the first write error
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

// escapeFormula returns text on one line, with an apostrophe wherever a formula could begin. That includes
// the position after a semicolon: a spreadsheet that splits at semicolons ignores the quotes of a cell in the
// middle of a line.
func escapeFormula(text string) string {
	parts := strings.Split(words.Clean(text), ";")
	for i, part := range parts {
		if strings.IndexAny(strings.TrimLeft(part, ` "`), "=+-@＝＋－＠") == 0 {
			parts[i] = "'" + part
		}
	}
	return strings.Join(parts, ";")
}
