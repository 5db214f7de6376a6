package partfolder

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/format/formats"
	"aergo/format/parquet"
	"aergo/internal/problem"
)

// Part is a file of a folder.
type Part struct {
	Name    string // below the folder, with slashes
	Bytes   int64
	Folders []parquet.FolderValue
}

// isHidden reports whether the name of a file or folder marks it as no part of the table. These are markers
// such as _SUCCESS, checksums, and the objects by which some tools imitate a folder.
func isHidden(name string) bool {
	return name == "" || name[0] == '.' || name[0] == '_' && !strings.Contains(name, "=") || strings.HasSuffix(name, "_$folder$")
}

// Parts lists the parts in the order of their names. It refuses a folder that is not finished, and one in
// which the visible files may be other than the table's.
func (f *Folder) Parts(ctx context.Context) ([]Part, error) {
	var parts []Part
	var stray error // reported last, since a marker may explain it
	err := f.place.list(ctx, func(name string, size int64) error {
		names := strings.Split(name, "/")
		for _, each := range names {
			if err := checkMarker(each); err != nil {
				return err
			}
			if isHidden(each) {
				return nil
			}
		}
		p, err := newPart(name, size)
		if stray == nil {
			stray = err
		}
		parts = append(parts, p)
		return nil
	})
	if err == nil {
		err = stray
	}
	if err == nil {
		slices.SortFunc(parts, func(a, b Part) int { return strings.Compare(a.Name, b.Name) })
		err = checkWhole(parts)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.name, err)
	}
	return parts, nil
}

// checkMarker fails if the name of a file or folder shows that the parts beside it are not the whole table,
// or are more than the table.
func checkMarker(name string) error {
	switch {
	case name == guardName:
		return problem.Usagef("wait until it has ended; if it has failed, remove the folder and run aergo export again",
			"the export into this folder is not finished")
	case name == "_temporary", name == "__magic", strings.HasPrefix(name, "__magic_job-"), strings.HasPrefix(name, ".spark-staging-"),
		strings.HasSuffix(name, "._COPYING_"):
		return problem.Usagef("wait until it has ended; if it has failed, run it again, and remove "+name+" before aergo import",
			"the job that writes this folder is not finished: it has left %s", name)
	case name == "_delta_log", name == ".hoodie", name == "_spark_metadata":
		return problem.Usagef("let Spark write the table to a new folder with write.parquet, and give that to aergo import",
			"only the log in %s says which of the files belong to the table", name)
	}
	return nil
}

func strayError(name, why string) error {
	return problem.Usagef("name a folder that has only the Parquet parts of one table, or name the files: aergo import FILE... --table TABLE",
		"%s %s", name, why)
}

func newPart(name string, size int64) (Part, error) {
	p := Part{Name: name, Bytes: size}
	if f := formats.ByFileName(name); f != nil && f.Name() != (parquet.Format{}).Name() { // Hive's parts have no suffix
		return p, strayError(name, "is not a Parquet file")
	}
	folders := strings.Split(name, "/")
	for _, folder := range folders[:len(folders)-1] {
		v, ok := parquet.ParseFolderName(folder)
		if !ok {
			return p, strayError(name, "is in a folder whose name is not of the form COLUMN=VALUE")
		}
		if !utf8.ValidString(v.Column) || !utf8.ValidString(v.Text) {
			return p, strayError(name, "is in a folder whose name is not in UTF-8")
		}
		p.Folders = append(p.Folders, v)
	}
	return p, nil
}

// checkWhole fails unless the parts are those of one table, as far as their names tell.
func checkWhole(parts []Part) error {
	if len(parts) == 0 {
		return problem.Usagef("name a folder of Parquet parts, or a file: aergo import FILE --table TABLE", "the folder has no parts")
	}

	var names []string
	isListed := map[string]bool{}
	for _, p := range parts {
		names, isListed[p.Name] = append(names, p.Name), true
		if !slices.EqualFunc(p.Folders, parts[0].Folders, func(a, b parquet.FolderValue) bool { return a.Column == b.Column }) {
			return strayError(p.Name, "has other columns in the names of its folders than "+parts[0].Name)
		}
	}

	if missing := findMissing(names, func(name string) bool { return isListed[name] }); missing != "" {
		return problem.Usagef("copy the whole folder, or run aergo export again", "the export is not whole: %s is missing", missing)
	}
	return nil
}

// findMissing returns an absent part of the exports to which some files belong, or "".
func findMissing(names []string, has func(name string) bool) string {
	exported := regexp.MustCompile(`^part-\d{5,9}-of-(\d{5,9})-([0-9a-f]{12})\.parquet$`)
	isWhole := map[string]bool{} // by the first part
	for _, name := range names {
		folder, file := path.Split(name)
		found := exported.FindStringSubmatch(file)
		if found == nil {
			continue
		}
		total, _ := strconv.Atoi(found[1]) // the pattern admits only small numbers
		first := folder + partName(0, total, found[2])
		for n := 0; n < total && !isWhole[first]; n++ {
			if part := folder + partName(n, total, found[2]); !has(part) {
				return part
			}
		}
		isWhole[first] = true
	}
	return ""
}

// CheckFiles refuses files that were named one by one, as by a shell's pattern, if they are from an export
// that is not whole. With isAll they stand for the whole table, and so must include all of its parts.
func CheckFiles(paths []string, isAll bool, exists func(path string) bool) error {
	var names []string
	isNamed := map[string]bool{}
	for _, p := range paths {
		name := filepath.ToSlash(filepath.Clean(p))
		if path.Base(name) == guardName {
			return fmt.Errorf("%s: %w", path.Dir(name), checkMarker(guardName))
		}
		names, isNamed[name] = append(names, name), true
	}

	if missing := findMissing(names, exists); missing != "" {
		return problem.Usagef("copy the whole folder, or run aergo export again; to import a part by itself, give it another name",
			"the export is not whole: %s is missing", missing)
	}
	if missing := findMissing(names, func(name string) bool { return isNamed[name] }); missing != "" && isAll {
		return problem.Usagef("name the whole folder: aergo import FOLDER --table TABLE --delete-missing",
			"%s is not among the files, so --delete-missing would delete its rows", missing)
	}
	return nil
}

// Open returns the contents of the parts, one after another. It opens one part at a time, and fails if that
// has another size than when it was listed.
func (f *Folder) Open(ctx context.Context, parts []Part) io.ReadCloser {
	return &partsReader{ctx: ctx, place: f.place, parts: parts}
}

type partsReader struct {
	ctx   context.Context
	place place
	parts []Part        // beginning with the current one
	file  io.ReadCloser // nil between two parts
	read  int64
}

func (r *partsReader) Read(p []byte) (n int, err error) {
	for n == 0 && len(p) > 0 {
		if err := r.ctx.Err(); err != nil {
			return 0, err
		}
		if len(r.parts) == 0 {
			return 0, io.EOF
		}
		part := r.parts[0]
		if r.file == nil {
			file, err := r.place.open(r.ctx, part.Name, part.Bytes)
			if err != nil {
				return 0, err
			}
			r.file, r.read = file, 0
		}

		n, err = r.file.Read(p)
		r.read += int64(n)
		if r.read > part.Bytes || errors.Is(err, io.EOF) && r.read < part.Bytes {
			return 0, problem.Usagef("run aergo import again when the folder is finished", "%s has changed during the import", part.Name)
		}
		if errors.Is(err, io.EOF) {
			r.parts, err = r.parts[1:], r.Close()
		}
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

func (r *partsReader) Close() error {
	file := r.file
	if file == nil {
		return nil
	}
	r.file = nil
	return file.Close()
}
