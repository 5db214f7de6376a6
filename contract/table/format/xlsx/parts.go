package xlsx

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"aergo/contract/table/format"
	"aergo/contract/table/format/markup"
)

const (
	bookPart   = "xl/workbook.xml"
	stylesPart = "xl/styles.xml"
	textsPart  = "xl/sharedStrings.xml"
	linksPart  = "xl/_rels/workbook.xml.rels"
	typesPart  = "[Content_Types].xml"
)

// maxPartBytes bounds what a file of a workbook may unpack to where it is held as a whole.
const maxPartBytes = 1 << 30

// archive is the files of a workbook, as they are and as they will be. It keeps the first error in reading
// them, which write returns.
type archive struct {
	files   map[string]*zip.File
	order   []*zip.File       // as they stand in the archive
	changed map[string][]byte // and new ones; nil for one that is left out
	trees   map[string]tree
	err     error
}

// tree is a file that has been parsed, and may be changed.
type tree struct {
	root   *markup.Node
	before []byte // what root came to at first
}

func newArchive(files []*zip.File) *archive {
	a := &archive{files: map[string]*zip.File{}, order: files, changed: map[string][]byte{}, trees: map[string]tree{}}
	for _, f := range files {
		a.files[strings.TrimPrefix(f.Name, "/")] = f
	}
	return a
}

// fail keeps an error, unless there is one already.
func (a *archive) fail(err error) {
	if a.err == nil {
		a.err = err
	}
}

// names returns those of the files whose names begin so, ascending.
func (a *archive) names(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.files)), func(name string) bool {
		return !strings.HasPrefix(name, prefix) || strings.HasSuffix(name, ".rels") || strings.HasSuffix(name, "/")
	})
}

// part returns a file of the workbook, nil if there is none.
func (a *archive) part(name string) []byte {
	f := a.files[name]
	if text, ok := a.changed[name]; ok || f == nil {
		return text
	}
	if f.UncompressedSize64 > maxPartBytes {
		a.fail(format.Because(format.ErrLimit, "%s of the workbook is above the limit of %d bytes", name, maxPartBytes))
		return nil
	}
	r, err := f.Open()
	if err != nil {
		a.fail(damaged(err))
		return nil
	}
	text, err := io.ReadAll(r)
	if err = errors.Join(err, r.Close()); err != nil {
		a.fail(damaged(err))
		return nil
	}
	return text
}

// tree returns a file of XML, nil if there is none. What is changed in it will be written.
func (a *archive) tree(name string) *markup.Node {
	if t, ok := a.trees[name]; ok {
		return t.root
	}
	text := a.part(name)
	if text == nil {
		return nil
	}
	root, err := markup.Parse(text)
	// Excel writes the drawings of notes in a way that is not always XML. They may stay as they are.
	if err != nil && !strings.HasSuffix(name, ".vml") {
		a.fail(damaged(fmt.Errorf("%s: %w", name, err)))
	}
	a.trees[name] = tree{root, root.Append(nil)}
	return root
}

// link leads from a file of the workbook to another.
type link struct {
	id, kind string // kind is the last word of its type
	file     string
}

func linksOf(name string) string { return path.Join(path.Dir(name), "_rels", path.Base(name)+".rels") }

// links returns the files that a file leads to.
func (a *archive) links(name string) (all []link) {
	for r := range a.tree(linksOf(name)).All("Relationship") {
		target, absolute := strings.CutPrefix(r.Get("Target"), "/")
		if !absolute {
			target = path.Join(path.Dir(name), target)
		}
		all = append(all, link{r.Get("Id"), path.Base(r.Get("Type")), target})
	}
	return all
}

// linked returns the files of a kind that a file leads to.
func (a *archive) linked(name, kind string) (trees []*markup.Node) {
	for _, l := range a.links(name) {
		if l.kind == kind && a.tree(l.file) != nil {
			trees = append(trees, a.tree(l.file))
		}
	}
	return trees
}

// enter names a new file of the folder xl in the workbook's lists, and returns the id of the link to it.
func (a *archive) enter(name, kind string) (id string) {
	types, links := a.tree(typesPart).Find("Types"), a.tree(linksPart).Find("Relationships")
	if types == nil || links == nil {
		a.fail(damaged(errors.New("a list of its files is missing")))
		return ""
	}
	id = "rId-" + strings.TrimSuffix(path.Base(name), ".xml")
	types.Add(types.New("Override", "PartName", "/"+name, "ContentType", partKind+kind+"+xml"))
	links.Add(links.New("Relationship", "Id", id, "Type", linkSpace+"/"+kind, "Target", strings.TrimPrefix(name, "xl/")))
	return id
}

// leaveOut takes a file out of the workbook, and out of its lists.
func (a *archive) leaveOut(name string) {
	if a.files[name] == nil {
		return
	}
	a.changed[name] = nil
	for _, list := range []string{typesPart, linksPart, "_rels/.rels"} {
		a.tree(list).Remove(func(e *markup.Node, _ bool) bool {
			return path.Base(e.Get("PartName")+e.Get("Target")) == path.Base(name)
		})
	}
}

// write writes the workbook.
func (a *archive) write(out io.Writer) error {
	w := zip.NewWriter(out)
	if err := a.writeParts(w); err != nil {
		return err
	}
	return w.Close()
}

// writeParts writes the files of a workbook. Those that are not changed are copied as they are.
func (a *archive) writeParts(w *zip.Writer) error {
	if a.err != nil {
		return a.err
	}
	for name, t := range a.trees {
		if now := t.root.Append(nil); !bytes.Equal(now, t.before) {
			a.changed[name] = now
		}
	}

	for _, f := range a.order {
		var err error
		if text, isChanged := a.changed[strings.TrimPrefix(f.Name, "/")]; !isChanged {
			err = w.Copy(f)
		} else if text != nil {
			err = add(w, &zip.FileHeader{Name: f.Name, Method: zip.Deflate, Modified: f.Modified}, text)
		}
		if err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(a.changed)) {
		if a.files[name] == nil {
			if err := add(w, &zip.FileHeader{Name: name, Method: zip.Deflate}, a.changed[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

func add(w *zip.Writer, header *zip.FileHeader, text []byte) error {
	f, err := w.CreateHeader(header)
	if err == nil {
		_, err = f.Write(text)
	}
	return err
}

// readBytes is how much of a long file is read at a time.
const readBytes = 256 << 10

// elements gives the elements with a name of a file that may be long, one after the other, until fn wants no more.
// inner is what stands between the element's tags. Both are valid until fn returns.
func (a *archive) elements(file, name string, fn func(open, inner []byte) (more bool, err error)) error {
	if a.files[file] == nil {
		return damaged(errors.New(file + " is missing"))
	}
	r, err := a.files[file].Open()
	if err != nil {
		return damaged(err)
	}
	defer r.Close()

	text, depth := make([]byte, 0, min(readBytes, a.files[file].UncompressedSize64+1)), 0
	for seen, ended := false, false; !ended; {
		if len(text) > maxPartBytes {
			return format.Because(format.ErrLimit, "%s of the workbook is above the limit of %d bytes", file, maxPartBytes)
		}
		text = slices.Grow(text, len(text)+1)
		n, err := io.ReadFull(r, text[len(text):cap(text)])
		if ended = errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF); err != nil && !ended {
			return damaged(err)
		}
		text = text[:len(text)+n]

		at := 0
		for t, ok := markup.Next(text, 0); ok; t, ok = markup.Next(text, at) {
			if seen = true; !t.Opens(name) {
				depth, at = depth+t.Depth(), t.To
				continue
			}
			end, whole := markup.End(text, t)
			if !whole && end.To == 0 && !ended {
				break
			}
			if !whole {
				return damaged(fmt.Errorf("%s: %w", file, markup.ErrSyntax))
			}
			if more, err := fn(text[t.From:t.To], text[t.To:max(t.To, end.From)]); err != nil || !more {
				return err
			}
			at = end.To
		}
		if text = text[:copy(text, text[at:])]; ended && (depth != 0 || !seen) {
			return damaged(fmt.Errorf("%s: %w", file, markup.ErrSyntax))
		}
	}
	return nil
}
