package gitimport

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/problem"
)

// ErrGit says that the program git has failed.
var ErrGit = problem.New("fromgit.failed", "git failed")

// source is a git repository that is read.
type source struct {
	ctx     context.Context
	env     []string // of git; nil for that of this process
	folder  string
	own     bool   // the folder is a copy that goes at the end
	prefix  string // of the paths below the folder, if that is not the top of its repository
	store   string // the folder with git's own files
	shallow bool

	objects  *exec.Cmd // prints the objects that it is asked for
	requests io.WriteCloser
	answers  *bufio.Reader
	fault    bytes.Buffer
}

// open returns the git repository in a folder, or a copy of one that is elsewhere or in a bundle.
func open(ctx context.Context, from string, env []string) (*source, error) {
	s := &source{ctx: ctx, folder: from}
	if env != nil {
		s.env = append(slices.DeleteFunc(slices.Clone(env), misleads), "LC_ALL=C")
	}
	if info, err := os.Stat(from); err != nil || !info.IsDir() {
		if err := s.clone(from); err != nil {
			return nil, err
		}
	}
	out, err := s.run(nil, "rev-parse", "--is-shallow-repository", "--git-common-dir", "--show-prefix")
	if err != nil {
		s.close()
		return nil, err
	}
	shallow, rest, _ := strings.Cut(string(out), "\n")
	s.store, rest, _ = strings.Cut(rest, "\n")
	s.shallow, s.prefix = shallow == "true", strings.TrimSuffix(rest, "\n")
	if !filepath.IsAbs(s.store) {
		s.store = filepath.Join(s.folder, s.store)
	}
	return s, nil
}

// clone makes the source a temporary copy of a repository.
func (s *source) clone(from string) error {
	folder, err := os.MkdirTemp("", "aergo-from-git-")
	if err != nil {
		return err
	}
	s.folder = "."
	_, err = s.run(nil, "clone", "--quiet", "--bare", "--template=", "--", from, folder)
	if s.folder, s.own = folder, true; err != nil {
		s.close()
	}
	return err
}

// command returns a command of git whose output does not depend on who runs it. Callers use plumbing, which
// ignores the settings for people. The others stay in force: they say whom the user trusts, and how a server
// is reached.
func (s *source) command(args ...string) *exec.Cmd {
	before := []string{
		"-C", s.folder, "-c", "core.useReplaceRefs=true", "-c", "core.warnAmbiguousRefs=false",
		"-c", "clone.rejectShallow=false", "-c", "init.defaultBranch=main",
	}
	if s.own {
		before = append(before, "--git-dir=.")
	}
	cmd := exec.CommandContext(s.ctx, "git", append(before, args...)...)
	cmd.Env = s.env
	return cmd
}

// misleads reports whether a variable, NAME=VALUE, may change which repository git reads or what it prints.
// Hooks and aliases of git run with several such.
func misleads(variable string) bool {
	name, isOfGit := strings.CutPrefix(strings.ToUpper(variable), "GIT_")
	kept := []string{
		"CONFIG_", "EXEC_PATH=", "SSH", "SSL_", "HTTP_", "PROXY_", "ASKPASS=",
		"TERMINAL_PROMPT=", "ALLOW_PROTOCOL=", "PROTOCOL_FROM_USER=", "NO_LAZY_FETCH=",
	}
	return isOfGit && !slices.ContainsFunc(kept, func(k string) bool { return strings.HasPrefix(name, k) })
}

// run returns what git prints. in may be nil.
func (s *source) run(in io.Reader, args ...string) ([]byte, error) {
	cmd := s.command(args...)
	var fault bytes.Buffer
	cmd.Stdin, cmd.Stderr = in, &fault
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w: git %s: %w: %s", ErrGit, args[0], err, causeIn(fault.String()))
	}
	return out, nil
}

// object returns the id and the content of what a name of git stands for; an empty id if there is none.
func (s *source) object(name string) (id string, data []byte, err error) {
	if s.objects == nil {
		if err := s.openObjects(); err != nil {
			return "", nil, err
		}
	}
	if _, err := fmt.Fprintln(s.requests, name); err != nil {
		return "", nil, s.exitError(err)
	}
	line, err := s.answers.ReadString('\n')
	if err != nil {
		return "", nil, s.exitError(err)
	}
	f := strings.Fields(line)
	if len(f) != 3 {
		return "", nil, nil
	}
	size, err := strconv.Atoi(f[2])
	if err != nil || size < 0 {
		return "", nil, hint.With(fmt.Errorf("%w: unexpected output from cat-file: %q", ErrGit, line), hintGitOutput)
	}
	data = make([]byte, size+1) // with the line's end
	if _, err := io.ReadFull(s.answers, data); err != nil {
		return "", nil, s.exitError(err)
	}
	return f[0], data[:size], nil
}

func (s *source) openObjects() error {
	cmd := s.command("cat-file", "--batch")
	cmd.Stderr = &s.fault
	ask, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	told, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%w: %w", ErrGit, err)
	}
	s.objects, s.requests, s.answers = cmd, ask, bufio.NewReaderSize(told, 1<<20)
	return nil
}

// exitError returns the error of a cat-file that has ended early, with its output.
func (s *source) exitError(err error) error {
	s.closeObjects()
	return fmt.Errorf("%w: git cat-file: %w: %s", ErrGit, err, causeIn(s.fault.String()))
}

func (s *source) closeObjects() {
	if s.objects != nil {
		_ = s.requests.Close()
		_ = s.objects.Wait() // whatever it says, all has been read that was to be
		s.objects = nil
	}
}

func (s *source) close() {
	s.closeObjects()
	if s.own {
		_ = os.RemoveAll(s.folder) // a temporary folder that stays is no harm
	}
}

// causeIn returns the line of git's complaints that says why it has stopped.
func causeIn(text string) string {
	if at := strings.Index(text, "fatal: "); at >= 0 {
		text = text[at:]
	}
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return line
}

// hintGitOutput is the advice when git runs, but prints something that does not add up.
const hintGitOutput = "run git fsck in the git repository; if it finds nothing, report this as a bug, with the output of git version"
