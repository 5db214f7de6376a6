package worktree

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"aergo/format"
	"aergo/format/findkey"
	"aergo/format/formats"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/state/key"
)

// toolFiles are the names of well-known files that configure programs.
var toolFiles = patterns{
	"package.json", "composer.json", "bower.json", "deno.json", "renovate.json", "[jt]sconfig*.json", "*-lock.*", "*.lock",
	"cargo.toml", "pyproject.toml", "compose.y*ml", "docker-compose*.y*ml", "mkdocs.yml", "action.yml", "_config.yml",
	"config.*", "settings.*", "credentials.*", "secrets.*",
}

// IsDataFile reports whether a file counts without being named: aergo status lists it, and aergo add FOLDER
// and aergo import-git take it. name is its path below the top folder.
func IsDataFile(name string) bool {
	base := strings.ToLower(filepath.Base(name))
	return CanTrack(name) && path.Ext(base) != ".txt" && !(formats.MayBeDocument(formatOf(name)) && toolFiles.matches(base))
}

// CanTrack reports whether a path below the top folder is fit for a working file.
func CanTrack(name string) bool {
	return formatOf(name) != "" && !strings.ContainsAny(name, forbiddenInPaths) && !slices.ContainsFunc(strings.Split(name, "/"), isHiddenName)
}

// isHiddenName reports whether a file or folder belongs to a program, like a spreadsheet's lock file.
func isHiddenName(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$") || name == "node_modules"
}

// FilesIn returns the edited working files and the new data files below a folder, whose path is absolute. The
// error wraps repo.ErrNothing if there are none. A new JSON, YAML or TOML file that does not parse may be a
// template, so it is only listed in skipped.
func (t *Tree) FilesIn(ctx context.Context, folder string) (names []string, skipped []error, err error) {
	if !isWithin(folder, t.root.Name()) { // external files must be named individually
		name, err := t.Path(folder)
		return []string{name}, nil, err
	}
	edited, err := t.Status(ctx)
	if err != nil {
		return nil, nil, err
	}
	for i := range edited {
		if e := &edited[i]; e.IsUsable() && t.isBelow(e.Path, folder) {
			names = append(names, e.Path)
		}
	}

	untracked, err := t.findUntracked(ctx, math.MaxInt)
	if err != nil {
		return nil, nil, err
	}
	for _, f := range untracked {
		if f.CopyOf != "" || !t.isBelow(f.Path, folder) {
			continue
		}
		if err := t.checkDocument(f.Path); err != nil {
			skipped = append(skipped, fmt.Errorf("%s: %w", f.Path, err))
		} else {
			names = append(names, f.Path)
		}
	}
	switch {
	case len(names) > 0:
		return names, skipped, nil
	case len(skipped) > 0:
		return nil, nil, errors.Join(skipped...)
	}
	return nil, nil, hint.With(fmt.Errorf("%w: no data file in %s is new or edited", repo.ErrNothing, folder),
		"edit and save a file first, or name one: aergo add FILE")
}

func (t *Tree) checkDocument(name string) error {
	if !formats.MayBeDocument(formatOf(name)) {
		return nil
	}
	data, err := t.read(name)
	if err != nil {
		return err
	}
	if hasNoText(data) {
		return nil
	}
	_, err = findkey.Find(formatOf(name), data, format.Options{Lenient: true}, "")
	return err
}

// NameTables returns a distinct table name for each file, by path, and adds the names to taken. The name is
// the file's without its extension. If several files share that, one in the top folder gets it, or else the
// first. The others get their folders as a prefix and then, if necessary, the extension or a number as a
// suffix.
func NameTables(paths []string, taken map[string]bool) map[string]string {
	tables := map[string]string{}
	try := func(file, name string) {
		name = validTableName(name)
		if tables[file] == "" && !taken[name] && key.CheckTable(name) == nil {
			tables[file], taken[name] = name, true
		}
	}
	for _, atTop := range []bool{true, false} {
		for _, file := range paths {
			if atTop != strings.Contains(file, "/") {
				try(file, tableNameOf(file))
			}
		}
	}
	for _, file := range paths {
		long := strings.TrimSuffix(file, path.Ext(file))
		try(file, long)
		try(file, long+"-"+strings.TrimPrefix(path.Ext(file), "."))
		for n := 2; tables[file] == ""; n++ {
			try(file, fmt.Sprintf("%.20s-%d", tableNameOf(file), n))
			try(file, fmt.Sprint("table-", n))
		}
	}
	return tables
}

// validTableName replaces or trims the characters of name that a table name cannot contain.
func validTableName(name string) string {
	name = strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || key.CheckTable("a"+string(r)+"a") != nil {
			return '-'
		}
		return r
	}, name)
	return strings.TrimRight(strings.TrimLeft(name, " .-"), " ")
}

// nameNewTables returns the tables for those of the named files that are new. A file joins the table of
// another file only if the user names it alone, and both are in one folder, as people.xlsx beside people.csv.
func (t *Tree) nameNewTables(names []string, tracked map[string]string, req Request) map[string]string {
	taken := map[string]bool{}
	for other, tableName := range tracked {
		mayJoin := len(names) == 1 && !req.IsFolder && (isExternal(other) || path.Dir(other) == path.Dir(names[0]))
		taken[tableName] = taken[tableName] || !mayJoin && !t.isMissing(other)
	}
	isOld := func(name string) bool { return tracked[name] != "" || !hasTrackingRow(name) }
	return NameTables(slices.DeleteFunc(slices.Clone(names), isOld), taken)
}
