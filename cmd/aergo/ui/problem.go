package ui

import "strings"

// Problem is why a command failed, for people and for scripts.
type Problem struct {
	Code    string `json:"code"`            // a word that scripts branch on
	Fault   string `json:"fault,omitempty"` // the rule that a block breaks; empty for most problems
	Message string `json:"message"`         // reason, lower case, without a full stop
	Hint    string `json:"hint"`            // what to do next; may be empty

	// Done lists the changes that the command made before it failed. They stay in effect.
	Done []string `json:"done,omitempty"`

	RetryAfterMillis int64 `json:"retry_after_millis,omitempty"` // that a busy network asks to wait
}

// Error writes a problem to Err, also if Quiet: "error: ..." and "hint: ...", or with
// JSON the one line {"error":{"code","fault","message","hint"}}. It goes to Err in both forms, so
// that a file that takes the results never ends in something else.
func (s *Streams) Error(p Problem) {
	if s.JSON {
		_ = s.Flush()
		_ = writeJSON(s.Err, struct {
			Error Problem `json:"error"`
		}{p})
		return
	}
	if len(p.Done) > 0 {
		p.Message = strings.TrimRight(p.Message, "\n") + "\nalready done: " + strings.Join(p.Done, "; ")
	}
	s.errLine(paint(s.ErrColor, Red, "error:") + " " + paragraph(p.Message))
	if p.Hint != "" {
		s.errLine(paint(s.ErrColor, Cyan, "hint:") + " " + paragraph(p.Hint))
	}
}

// paragraph cleans the lines of text, and indents all but the first so that none looks
// like a message of its own.
func paragraph(text string) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	for i := range lines {
		lines[i] = Clean(lines[i])
	}
	return strings.Join(lines, "\n  ")
}
