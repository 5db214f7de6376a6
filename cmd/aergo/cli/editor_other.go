//go:build !windows

package cli

import (
	"context"
	"os/exec"
)

const defaultEditor = "vi"

// editorCommand uses the shell, since an editor may come with options.
func editorCommand(ctx context.Context, editor, file string) *exec.Cmd {
	return exec.CommandContext(ctx, "sh", "-c", editor+` "$1"`, "sh", file)
}
