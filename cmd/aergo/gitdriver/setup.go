package gitdriver

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo/durable"
)

const aboutSetup = `Make git diff show cells, and git merge join edits of different cells, in CSV,
JSON and YAML files and in workbooks, or in the files that match a PATTERN.
Commit .gitattributes, and run this command in every clone.

Further attributes in .gitattributes say how to read a file:

  stock.csv aergo-key=shop,article aergo-counter=left

The others are aergo-sheet, aergo-encoding, aergo-delimiter and aergo-decimal,
as in aergo add, and aergo-format: a suffix such as csv, or lines for a plain
list. Write a space as %20.`

const driverAttributes = " diff=aergo merge=aergo"

// SetupJSON is the result of aergo git setup.
type SetupJSON struct {
	File  string   `json:"file"`
	Added []string `json:"added"` // the patterns that the file lacked
}

func (d driver) setUp(ctx context.Context, patterns []string) error {
	for _, p := range patterns {
		if p == "" || strings.ContainsAny(p[:1], `#!"`) || strings.ContainsFunc(p, unicode.IsSpace) {
			return cli.Usagef("write ? for a space or a leading sign: aergo git setup 'my?prices.csv'", "%q is not a pattern of .gitattributes", p)
		}
	}
	top, err := d.git(ctx, "rev-parse", "--show-toplevel")
	if err != nil {
		return err
	}
	done := SetupJSON{File: filepath.Join(strings.TrimSuffix(string(top), "\n"), ".gitattributes"), Added: []string{}}
	if info, err := os.Lstat(done.File); err == nil && !durable.IsFile(info) {
		return cli.Usagef("remove it, and run aergo git setup again", "%s is not a regular file", done.File)
	}
	old, err := os.ReadFile(done.File)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := d.configure(ctx); err != nil {
		return err
	}

	if len(patterns) == 0 && !bytes.Contains(old, []byte("merge=aergo")) {
		patterns = strings.Fields("*.csv *.tsv *.xlsx *.ods *.json *.jsonl *.yaml *.yml")
	}
	var lines []byte
	for _, p := range patterns {
		if !strings.Contains("\n"+string(old), "\n"+p+driverAttributes) {
			done.Added, lines = append(done.Added, p), append(lines, p+driverAttributes+"\n"...)
		}
	}
	if len(lines) == 0 {
		return d.UI.Result(done, "git now compares and merges by cell, as .gitattributes says\n")
	}

	// Later lines win, so the team's own choices, such as Git LFS, stay in force.
	if err := os.WriteFile(done.File, append(lines, bytes.TrimPrefix(old, []byte("\ufeff"))...), 0o666); err != nil {
		return err
	}
	for line := range strings.Lines(string(old)) {
		if words := strings.Fields(line); len(words) > 1 && slices.Contains(done.Added, words[0]) {
			d.UI.Note("this line of .gitattributes takes precedence: %s", ui.Clean(strings.Join(words, " ")))
		}
	}
	return d.UI.Result(done, "git now compares and merges %s by cell\nCommit .gitattributes, and run aergo git setup in every clone\n",
		ui.Clean(strings.Join(done.Added, " ")))
}

// configure defines the drivers. git runs them with sh on every system, and quotes the names that it passes.
func (d driver) configure(ctx context.Context) error {
	program := "aergo"
	if _, err := exec.LookPath(program); err != nil {
		if program, err = os.Executable(); err != nil {
			return err
		}
		program = "'" + strings.ReplaceAll(filepath.ToSlash(program), "'", `'\''`) + "'"
	}
	if _, err := d.git(ctx, "config", "--local", "diff.aergo.command", program+" git diff --"); err != nil {
		return err
	}
	_, err := d.git(ctx, "config", "--local", "merge.aergo.driver", strings.ReplaceAll(program, "%", "%%")+" git merge -- %A %O %B %P %L")
	return err
}
