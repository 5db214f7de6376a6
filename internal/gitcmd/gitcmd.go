// Package gitcmd runs the user's git program.
package gitcmd

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// Command returns a git command that ignores the repository of a hook or an alias that has started this
// process. The user's credentials and settings stay in force.
func Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Env = Environment(cmd.Environ())
	return cmd
}

// Environment returns env without the variables that may change git's output or its choice of repository.
func Environment(env []string) []string {
	kept := []string{
		"CONFIG_", "EXEC_PATH=", "SSH", "SSL_", "HTTP_", "PROXY_", "ASKPASS=",
		"TERMINAL_PROMPT=", "ALLOW_PROTOCOL=", "PROTOCOL_FROM_USER=", "NO_LAZY_FETCH=",
	}
	return append(slices.DeleteFunc(slices.Clone(env), func(variable string) bool {
		name, isOfGit := strings.CutPrefix(strings.ToUpper(variable), "GIT_")
		return isOfGit && !slices.ContainsFunc(kept, func(k string) bool { return strings.HasPrefix(name, k) })
	}), "LC_ALL=C")
}

// IsObjectID reports whether text is the full ID of an object.
func IsObjectID(text string) bool {
	return (len(text) == 40 || len(text) == 64) && strings.Trim(text, "0123456789abcdef") == ""
}

// Error is the failure of a git command that has started.
type Error struct {
	Exit   int
	Stderr string
}

func (e *Error) Error() string { return strings.TrimPrefix(FailureLine(e.Stderr), "fatal: ") }

// Output runs cmd, and returns its standard output even if it fails.
func Output(cmd *exec.Cmd) ([]byte, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.WaitDelay = 5 * time.Second // ssh may outlive git, and keep its pipes open
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = &Error{exit.ExitCode(), stderr.String()}
	} else if errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}
	return stdout.Bytes(), err
}

// FailureLine returns the line of git's standard error that says why it failed.
func FailureLine(text string) string {
	// After a failure of ssh or of the server, git's own line gives no reason.
	before, _, isVague := strings.Cut(text, "fatal: Could not read from remote")
	if reason := strings.TrimSpace(before); isVague && reason != "" {
		return reason[strings.LastIndexByte(reason, '\n')+1:]
	}
	if at := strings.Index(text, "fatal: "); at >= 0 {
		text = text[at:]
	}
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return strings.TrimSpace(line)
}
