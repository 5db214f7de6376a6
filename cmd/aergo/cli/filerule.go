package cli

import "github.com/spf13/cobra"

// A FileRule is a command's exception to the rule that working files follow its logged operations.
type FileRule string

const (
	// LeavesFiles updates them only if the head moves. It is for commands that scripts run many times.
	LeavesFiles FileRule = "leaves"
	// RefreshesFiles updates the files even if the command has changed nothing.
	RefreshesFiles FileRule = "refreshes"
	// RestoresFiles is like RefreshesFiles, for a command that discards edits, which no operation may show.
	RestoresFiles FileRule = "restores"
	// WritesFiles is for a command that updates the files itself.
	WritesFiles FileRule = "writes"
)

const fileRuleAnnotation = "files"

// Annotations returns the annotations of a command with this rule.
func (r FileRule) Annotations() map[string]string {
	return map[string]string{fileRuleAnnotation: string(r)}
}

// FileRuleOf returns the rule of a command, or "" if it has none.
func FileRuleOf(c *cobra.Command) FileRule { return FileRule(c.Annotations[fileRuleAnnotation]) }
