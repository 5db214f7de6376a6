package cli

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
)

// IsAddress reports whether a text has the form of an address, and not of a path: SCHEME://..., git+... or
// USER@HOST:PATH. One slash is enough, since joining paths drops the second. C:/data is a path.
func IsAddress(typed string) bool {
	first, _, hasSlash := strings.Cut(filepath.ToSlash(typed), "/")
	before, after, hasColon := strings.Cut(first, ":")
	isScheme := hasColon && hasSlash && after == "" && len(before) > 1 && !strings.ContainsFunc(before, func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && c != '+'
	})
	return isScheme || hasColon && strings.Contains(before, "@") || strings.HasPrefix(typed, "git+")
}

// resolveTyped is resolvePath for a text that may be an address. A file such as git+notes.csv is a file if it
// exists.
func resolveTyped(base, typed string) (string, error) {
	path := resolvePath(base, typed)
	if !IsAddress(typed) {
		return path, nil
	}
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		return path, nil
	}
	return "", Usagef("to use an address, see aergo clone, aergo copy or aergo help object-stores; a local name can begin with ./",
		"%q is an address, but a file or folder on this machine is needed", typed)
}

// resolvePath returns the absolute form of a path that is not absolute. On Windows, \team and S:stock.csv are
// such paths, but do not lie below base.
func resolvePath(base, typed string) string {
	drive := filepath.VolumeName(typed)
	if drive != "" && !strings.EqualFold(drive, filepath.VolumeName(base)) {
		if absolute, err := filepath.Abs(typed); err == nil {
			return absolute
		}
		return typed
	}
	if typed != "" && os.IsPathSeparator(typed[0]) {
		return filepath.Clean(filepath.VolumeName(base) + typed)
	}
	return filepath.Join(base, typed[len(drive):])
}

// ExpandPatterns makes a command replace each argument such as *.csv by the files that it matches, which the
// shells of Windows leave to the program. An argument that names a file stays as it is.
func (a *App) ExpandPatterns(c *cobra.Command) {
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		var expanded []string
		for _, typed := range args {
			files := a.matchFiles(typed)
			if len(files) == 0 {
				if runtime.GOOS == "windows" && strings.Contains(typed, "*") {
					return fmt.Errorf("%s: %w", typed, fs.ErrNotExist)
				}
				files = []string{typed}
			}
			expanded = append(expanded, files...)
		}
		return run(c, expanded)
	}
}

// matchFiles returns the existing paths that match a pattern with * and ?.
func (a *App) matchFiles(pattern string) (paths []string) {
	if !strings.ContainsAny(pattern[len(filepath.VolumeName(pattern)):], "*?") {
		return nil
	}
	if _, err := a.Stat(pattern); err == nil {
		return []string{pattern}
	}

	pattern = filepath.Clean(pattern)
	folders := a.matchFiles(filepath.Dir(pattern))
	if len(folders) == 0 {
		folders = []string{filepath.Dir(pattern)}
	}
	for _, folder := range folders {
		at, _ := a.Path(folder)
		entries, _ := os.ReadDir(at) // nothing matches in a folder that cannot be read
		for _, e := range entries {
			if matchesName(filepath.Base(pattern), e.Name()) {
				paths = append(paths, filepath.Join(folder, e.Name()))
			}
		}
	}
	return paths
}

// matchesName matches no hidden file, and no lock file of Excel's, unless the pattern begins like it.
func matchesName(pattern, name string) bool {
	if (name[0] == '.' || strings.HasPrefix(name, "~$")) && pattern[0] != name[0] {
		return false
	}
	if runtime.GOOS == "windows" {
		pattern, name = strings.ToLower(pattern), strings.ToLower(name)
	}
	matches, _ := filepath.Match(strings.ReplaceAll(pattern, "[", "[[]"), name)
	return matches
}
