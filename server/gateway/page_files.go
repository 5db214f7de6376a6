package gateway

import (
	"cmp"
	"errors"
	"path"
	"strings"
	"unicode/utf8"

	"aergo/ops/filetable"
	"aergo/repo/object"
)

// filesView is the page of a folder or a stored file.
type filesView struct {
	Table   string // empty for the default table of files
	At      string // the revision, as requested
	Block   object.Hash
	Path    string
	Parents []folderItem // the ancestor folders, and this path
	Folders []folderItem
	Files   []fileItem
	File    *fileItem // set if the path is a file
	Text    string    // the file's text, or its beginning
	Cut     bool      // Text is truncated
	Next    string
}

type folderItem struct{ Name, Path string }

type fileItem struct {
	filetable.File
	Name  string
	Image bool // an image that a browser may display
}

func newFileItem(f filetable.File) fileItem {
	kind, inline := SafeType(f.Type)
	return fileItem{f, path.Base(f.Path), inline && strings.HasPrefix(kind, "image/")}
}

// previewBytes is how much of a text file a page shows.
const previewBytes = 32 << 10

func (v *Visit) filesPage() (Answer, error) {
	id, at, err := v.resolveAt("at")
	if err != nil {
		return Answer{}, err
	}
	m := filesView{Table: v.query["table"], At: v.query["at"], Block: id, Path: strings.Trim(v.query["path"], "/")}
	above := ""
	for part := range strings.SplitSeq(m.Path, "/") {
		if part != "" {
			above = path.Join(above, part)
			m.Parents = append(m.Parents, folderItem{part, above})
		}
	}
	if err := v.showPath(&m, at); err != nil {
		return Answer{}, err
	}
	return v.render(Answer{}, "files", pageFrame{Title: cmp.Or(m.Path, "Files"), At: m.At, Page: "files", Main: m})
}

// showPath fills in the view of a folder or a file. It includes the beginning of the content if the file has
// a text type, or looks like text.
func (v *Visit) showPath(m *filesView, at string) error {
	if m.Path == "" {
		return v.showFolder(m, at)
	}
	f, err := v.fileAt(m.Table, m.Path, at)
	if errors.Is(err, filetable.ErrNoFile) {
		return v.showFolder(m, at)
	}
	if err != nil {
		return err
	}
	m.File = new(newFileItem(f))
	if m.File.Image || !m.File.Here {
		return nil
	}
	text, cut, err := ReadTextPrefix(v.ctx, v.repo, f.Ref(), previewBytes)
	if kind, _ := SafeType(f.Type); kind == textType || !strings.ContainsAny(text, "\x00\uFFFD") {
		m.Text, m.Cut = text, cut
	}
	return err
}

// showFolder fills in the files and subfolders of a folder. It skips the contents of the subfolders.
func (v *Visit) showFolder(m *filesView, at string) error {
	prefix := ""
	if m.Path != "" {
		prefix = m.Path + "/"
	}
	req := filetable.ListRequest{Table: m.Table, Path: m.Path, At: at, After: v.query["after"]}
	for len(m.Folders)+len(m.Files) < v.g.opts.limits.rows {
		last := ""
		err := v.repo.ListFiles(v.ctx, req, func(f filetable.File) error {
			last = f.Path
			if name, _, below := strings.Cut(strings.TrimPrefix(f.Path, prefix), "/"); below {
				m.Folders = append(m.Folders, folderItem{name, prefix + name})
				last = prefix + name + "/" + string(utf8.MaxRune)
				return errFull
			}
			m.Files = append(m.Files, newFileItem(f))
			if len(m.Folders)+len(m.Files) == v.g.opts.limits.rows {
				return errFull
			}
			return nil
		})
		if errors.Is(err, filetable.ErrNoFile) && req.After != "" || err == nil {
			m.Next = ""
			return nil
		}
		if !errors.Is(err, errFull) {
			return err
		}
		req.After, m.Next = last, last
	}
	return nil
}
