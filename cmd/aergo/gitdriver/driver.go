// Package gitdriver implements aergo git, by which git compares and merges data files by cell.
package gitdriver

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/format"
	"aergo/format/linemerge"
	"aergo/internal/gitcmd"
	"aergo/worktree/filemerge"
	"aergo/worktree/filename"
	"aergo/worktree/gitimport"
)

type driver struct {
	*cli.App
	variables []string // added to the environment of git
}

// Command returns the command aergo git.
func Command(a *cli.App) *cobra.Command {
	d := driver{App: a}
	return cli.NewGroup("git", "Make git compare and merge data files by cell",
		"Make git compare and merge data files by cell. This needs no aergo repository.",
		d.setupCommand(),
		&cobra.Command{
			Use: "diff PATH [OLD ID MODE NEW ID MODE [PATH HEADER]]", Short: "Compare two versions for git",
			Hidden: true, Args: cli.ExpectArgs(1, 9),
			RunE: func(c *cobra.Command, args []string) error { return d.diff(c.Context(), args) },
		},
		&cobra.Command{
			Use: "merge OURS BASE THEIRS PATH MARKER-SIZE", Short: "Merge three versions for git",
			Hidden: true, Args: cli.ExpectArgs(5, 5),
			RunE: func(c *cobra.Command, args []string) error { return d.merge(c.Context(), args[:3], args[3], args[4]) },
		})
}

// git runs git in the user's git repository. Names of files must follow "--".
func (d driver) git(ctx context.Context, args ...string) (out []byte, err error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Env = append(cmd.Environ(), d.variables...)
	if cmd.Dir, err = d.Path("."); err != nil {
		return nil, err
	}
	if out, err = gitcmd.Output(cmd); err != nil {
		err = cli.WithHint("check that git status works here", fmt.Errorf("%w: %w", gitimport.ErrGit, err))
	}
	return out, err
}

func (d driver) gitLine(ctx context.Context, args ...string) (string, error) {
	out, err := d.git(ctx, args...)
	return strings.TrimSuffix(string(out), "\n"), err
}

// isDifference reports whether git has failed only to say that files differ or conflict.
func isDifference(err error) bool {
	failure, ok := errors.AsType[*gitcmd.Error](err)
	return ok && failure.Exit > 0 && failure.Exit < 128
}

// readAll returns the contents of the files that git has named.
func (d driver) readAll(names ...string) (all [][]byte, _ error) {
	for _, name := range names {
		if name == "/dev/null" { // on every system
			all = append(all, nil)
			continue
		}
		path, err := d.Path(name)
		if err != nil {
			return nil, err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		all = append(all, data)
	}
	return all, nil
}

// explain returns the reason why a file cannot be read by cell, with the attribute that would help.
func explain(err error) string {
	if errors.Is(err, format.ErrEncoding) {
		return err.Error() + "; state the file's encoding in .gitattributes, as in aergo-encoding=windows-1252"
	}
	return err.Error()
}

// attributes are what .gitattributes says about a file.
type attributes struct {
	filemerge.File
	isTable, isList bool
	markerSize      int
}

func (d driver) attributesOf(ctx context.Context, path string) (attributes, error) {
	out, err := d.git(ctx, "check-attr", "-z", "--all", "--", path)
	a := attributes{File: filemerge.File{Name: path}, isTable: filename.IsData(path), markerSize: linemerge.MarkerSize}
	for fields := strings.Split(string(out), "\x00"); len(fields) > 3; fields = fields[3:] {
		if size, _ := strconv.Atoi(fields[2]); size > 0 && fields[1] == "conflict-marker-size" {
			a.markerSize = size
		}
		name, isOurs := strings.CutPrefix(fields[1], "aergo-")
		if !isOurs || fields[2] == "unset" {
			continue
		}
		value := fields[2]
		if text, err := url.PathUnescape(value); err == nil { // an attribute cannot have spaces
			value = text
		}

		texts := map[string]*string{
			"sheet": &a.Reading.Sheet, "encoding": &a.Reading.Encoding, "delimiter": &a.Reading.Delimiter, "decimal": &a.Reading.Decimal,
		}
		switch {
		case name == "key":
			a.Key = strings.Split(value, ",")
		case name == "counter":
			a.Counters = strings.Split(value, ",")
		case name == "format":
			a.Name, a.isList = strings.TrimSuffix(path, filepath.Ext(path))+"."+value, value == "lines"
		case texts[name] != nil:
			*texts[name] = value
		default:
			return a, cli.Usagef("aergo help git setup lists the attributes", "%s: unknown attribute aergo-%s", path, name)
		}
		a.isTable = !a.isList
	}
	return a, err
}
