package filetable

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// ErrPathConflict says that a path would name both a file and a folder, which no disk can hold.
var ErrPathConflict = problem.New("filetable.clash", "a file and a folder cannot have the same path")

// PathConflictDetector finds paths that would name both a file and a folder. A merge can produce them if one
// side has created the file and the other the folder.
type PathConflictDetector struct {
	folders map[string]bool
	files   []string
}

// Add records the path of a file.
func (c *PathConflictDetector) Add(path string) {
	if c.folders == nil {
		c.folders = map[string]bool{}
	}
	c.files = append(c.files, path)
	for folder := range parentFolders(path) {
		if c.folders[folder] {
			return
		}
		c.folders[folder] = true
	}
}

// Err returns an error that wraps ErrPathConflict if an added file has the path of another file's folder.
func (c *PathConflictDetector) Err() error {
	for _, f := range c.files {
		if c.folders[f] {
			return fmt.Errorf("%s: %w", f, ErrPathConflict)
		}
	}
	return nil
}

// parentFolders returns the folders that a path is in, the innermost first.
func parentFolders(path string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for i := strings.LastIndexByte(path, '/'); i > 0; i = strings.LastIndexByte(path[:i], '/') {
			if !yield(path[:i]) {
				return
			}
		}
	}
}

// checkPathConflicts fails with ErrPathConflict if a new file would have the path of a folder, or one of its
// folders is a file. Conflicts that already exist in the table are tolerated.
func (req *rowEdits) checkPathConflicts(cursor *state.Cursor) error {
	removed := map[string]bool{}
	for _, row := range req.rows {
		if row.data == nil {
			removed[string(row.tuple)] = true
		}
	}
	head := rowkey.TablePrefix(req.table)
	isFile := func(tuple []byte) bool {
		key := rowkey.RowFromEncoded(req.table, tuple)
		return !removed[string(tuple)] && cursor.Seek(key) && bytes.Equal(cursor.Key(), key)
	}
	isFolder := func(path string) bool {
		inside := rowkey.RowFromEncoded(req.table, tupleOf(path+"/"))
		inside = inside[:len(inside)-1] // drop the text's terminator to get a prefix
		for ok := cursor.Seek(inside); ok && bytes.HasPrefix(cursor.Key(), inside); ok = cursor.Next() {
			if !removed[string(cursor.Key()[len(head):])] {
				return true
			}
		}
		return false
	}
	var added PathConflictDetector
	looked := map[string]bool{}
	for _, row := range req.rows {
		if row.data == nil || isFile(row.tuple) {
			continue
		}
		comps, err := rowkey.Decode(row.tuple)
		if err != nil {
			return err
		}
		path := comps[0].String()
		if isFolder(path) {
			return fmt.Errorf("%s is a folder: %w", path, ErrPathConflict)
		}
		for folder := range parentFolders(path) {
			if looked[folder] {
				break
			}
			looked[folder] = true
			if isFile(tupleOf(folder)) {
				return fmt.Errorf("%s is a file: %w", folder, ErrPathConflict)
			}
		}
		added.Add(path)
	}
	return errors.Join(added.Err(), cursor.Err())
}
