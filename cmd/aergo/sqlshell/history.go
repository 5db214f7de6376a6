package sqlshell

import (
	"os"
	"path/filepath"
	"strings"
)

// maxHistory bounds the statements that are kept.
const maxHistory = 1000

// history is a term.History of whole statements, stored in a file with one statement per line. Failures to
// write the file are ignored.
type history struct {
	file    string
	entries []string // oldest first
}

func readHistory(file string) *history {
	h := &history{file: file}
	if file == "" {
		return h
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return h
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSuffix(line, "\n")
		if line != "" {
			h.entries = append(h.entries, line)
		}
	}
	if len(h.entries) > maxHistory {
		h.entries = h.entries[len(h.entries)-maxHistory:]
		_ = os.WriteFile(file, []byte(strings.Join(h.entries, "\n")+"\n"), 0o600)
	}
	return h
}

// remember adds a statement. It skips a statement with a newline in a string literal, since the file has one
// statement per line.
func (h *history) remember(statement string) {
	if statement == "" || strings.Contains(statement, "\n") || len(h.entries) > 0 && h.entries[len(h.entries)-1] == statement {
		return
	}
	h.entries = append(h.entries, statement)
	if h.file == "" || os.MkdirAll(filepath.Dir(h.file), 0o700) != nil {
		return
	}
	f, err := os.OpenFile(h.file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return
	}
	_, _ = f.WriteString(statement + "\n")
	_ = f.Close()
}

// Add implements term.History. It ignores lines, since remember adds whole statements.
func (h *history) Add(string) {}

// Len implements term.History.
func (h *history) Len() int { return len(h.entries) }

// At implements term.History.
func (h *history) At(i int) string { return h.entries[len(h.entries)-1-i] }
