package worktree

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// The hard links of a file may be in different folders, so a marker beside one link is not found from
// another. If such a file shows a table in which edits accumulate, its owner tags it with an extended
// attribute that holds the inode number and the tracked path. The inode number distinguishes a link from a
// copy that has retained the attribute.

// linkTag is the name of the extended attribute.
const linkTag = "user.aergo.path"

// tagPrefix returns the start of a file's tag: its inode number and a space.
func tagPrefix(info fs.FileInfo) string {
	inode, _ := inodeOf(info)
	return strconv.FormatUint(inode, 10) + " "
}

// hasLinks reports whether a file has more than one name.
func hasLinks(info fs.FileInfo) bool {
	_, links := inodeOf(info)
	return links > 1
}

// checkLinkTag returns an OwnerError if a file is tracked through another hard link.
func (t *Tree) checkLinkTag(name string) error {
	info, err := t.stat(name)
	if err != nil {
		return err
	}
	tracked, ok := strings.CutPrefix(readAttribute(t.absolute(name), linkTag), tagPrefix(info))
	own := t.absolute(name)
	if !ok || filepath.Base(tracked) == filepath.Base(own) && isSameFile(filepath.Dir(tracked), filepath.Dir(own)) {
		return nil
	}
	if _, err := os.Stat(tracked); errors.Is(err, fs.ErrNotExist) && !hasLinks(info) { // the file was moved
		return nil
	}
	reason := fmt.Sprintf("it is a hard link to the working file %s, and its edits would count twice", tracked)
	return &OwnerError{Path: name, Reason: reason}
}

// tagLinked tags a working file that has hard links, where that is needed and possible.
func (t *Tree) tagLinked(ctx context.Context, name string) error {
	info, err := t.stat(name)
	if err != nil {
		return err
	}
	if w := t.record.Files[name]; w != nil && hasLinks(info) && t.accumulates(ctx, w.Table) {
		t.writeLinkTag(name, info)
	}
	return nil
}

func (t *Tree) writeLinkTag(name string, info fs.FileInfo) {
	tag := tagPrefix(info) + t.absolute(name)
	if readAttribute(t.absolute(name), linkTag) != tag {
		writeAttribute(t.absolute(name), linkTag, tag)
	}
}

// checkUnlinked refuses to add a file with hard links to a table in which edits accumulate. The link may be
// newer than the last command of a clone that tracks the file, so the lack of a tag proves nothing.
func (t *Tree) checkUnlinked(ctx context.Context, name, tableName string) error {
	if info, err := t.stat(name); err == nil && hasLinks(info) && t.accumulates(ctx, tableName) {
		return &OwnerError{Path: name, Reason: "it has hard links; if another clone uses one of them, its edits will count twice"}
	}
	return nil
}
