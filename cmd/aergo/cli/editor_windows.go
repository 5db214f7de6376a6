package cli

import (
	"context"
	"os/exec"
	"syscall"
)

const defaultEditor = "notepad"

// editorCommand uses the shell, since an editor may come with options. It writes the command line itself,
// because cmd.exe does not understand the quoting of package exec.
func editorCommand(ctx context.Context, editor, file string) *exec.Cmd {
	if program, err := exec.LookPath(editor); err == nil { // its path may have spaces
		editor = `"` + program + `"`
	}
	cmd := exec.CommandContext(ctx, "cmd")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd /d /s /c "` + editor + ` "` + file + `""`}
	return cmd
}
