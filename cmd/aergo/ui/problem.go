package ui

import "strings"

// Problem describes why a command failed, for users and for scripts.
type Problem struct {
	Code    string `json:"code"`            // a word that scripts branch on
	Fault   string `json:"fault,omitempty"` // the rule that a block breaks; empty for most problems
	Message string `json:"message"`         // reason, lower case, without a full stop
	Hint    string `json:"hint"`            // the suggested next step; may be empty

	// Done lists the changes that the command made before it failed. They stay in effect.
	Done []string `json:"done,omitempty"`

	RetryAfterMillis int64 `json:"retry_after_millis,omitempty"` // the wait that a busy network requests
}

// Error writes a problem to Err, even if Quiet is set: "error: ..." and "hint: ...", or with JSON the single
// line {"error":{"code","fault","message","hint"}}. Both forms go to Err, so that redirected results never
// contain an error message.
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
