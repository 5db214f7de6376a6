// Package zipedit edits individual files of a ZIP archive, such as a workbook, and copies the other files
// byte for byte.
package zipedit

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

	"github.com/klauspost/compress/flate"

	"aergo/format"
	"aergo/format/xmledit"
)

// MaxBytes limits the uncompressed size of a file of a workbook that is loaded into memory.
const MaxBytes = 1 << 30

// Archive holds the files of a workbook and the pending changes to them. It remembers the first read error,
// which Write returns.
type Archive struct {
	files   map[string]*zip.File
	order   []*zip.File       // the files in archive order
	changed map[string][]byte // changed and new files; nil for a deleted file
	trees   map[string]tree
	err     error
	damaged func(error) error

	parsed format.Expansion // the memory of the trees
}

// tree is a file that has been parsed, and may be changed.
type tree struct {
	root   *xmledit.Node
	before []byte // root as first serialized, to detect changes
}

// New returns an Archive of the given files. damaged wraps read errors in a message that suits the file
// format.
func New(files []*zip.File, damaged func(error) error) *Archive {
	a := &Archive{files: map[string]*zip.File{}, order: files, changed: map[string][]byte{}, trees: map[string]tree{}, damaged: damaged}
	for _, f := range files {
		a.files[nameOf(f)] = f
	}
	return a
}

// Open is like New for an archive in a file. It refuses one that unpacks to too much; see format.Expansion.
// Package zip reads no more of a file than its stated size.
func Open(in io.ReaderAt, size int64, damaged func(error) error) (*Archive, error) {
	z, err := zip.NewReader(in, size)
	if err != nil {
		return nil, damaged(err)
	}
	z.RegisterDecompressor(zip.Deflate, flate.NewReader) // faster than the standard library's
	unpacked := format.Expansion{FileBytes: size}
	for _, f := range z.File {
		if err := unpacked.Add(0, int64(f.UncompressedSize64)); err != nil {
			return nil, err
		}
	}

	a := New(z.File, damaged)
	a.parsed.FileBytes = size
	return a, nil
}

// OpenBytes is like Open for an archive in memory, and leaves read errors as they are.
func OpenBytes(file []byte) (*Archive, error) {
	return Open(bytes.NewReader(file), int64(len(file)), func(err error) error { return err })
}

// mayParse reports whether a tree of the XML fits beside the trees that have been counted, and records the
// error if not. A tag of four bytes becomes a whole node.
func (a *Archive) mayParse(text []byte, counted *format.Expansion) bool {
	const nodeBytes = 64
	err := counted.Add(0, nodeBytes*int64(bytes.Count(text, []byte("<"))-bytes.Count(text, []byte("</"))))
	if err != nil { // only then, since sheets may be read at once
		a.Fail(err)
	}
	return err == nil
}

// nameOf returns the name of a file, normalized to forward slashes and no leading slash. Not all programs
// write names in that form.
func nameOf(f *zip.File) string { return strings.TrimPrefix(strings.ReplaceAll(f.Name, `\`, "/"), "/") }

// Fail records err, unless an error has already been recorded.
func (a *Archive) Fail(err error) {
	if a.err == nil {
		a.err = err
	}
}

// Err returns the first error that occurred while reading a file or was passed to Fail.
func (a *Archive) Err() error { return a.err }

// Size returns the size of the archive as it was opened.
func (a *Archive) Size() int64 { return a.parsed.FileBytes }

// File returns the named file of the original archive, or nil if there was none.
func (a *Archive) File(name string) *zip.File { return a.files[name] }

// Put replaces or creates a file. A nil text deletes it.
func (a *Archive) Put(name string, text []byte) {
	a.changed[name] = text
	delete(a.trees, name)
}

// PutFile replaces the existing file name with f, a file of another archive, and discards pending changes to
// it.
func (a *Archive) PutFile(name string, f *zip.File) {
	if at := slices.Index(a.order, a.files[name]); at >= 0 {
		a.order = slices.Clone(a.order)
		a.order[at], a.files[name] = f, f
		delete(a.changed, name)
		delete(a.trees, name)
	}
}

// AllNames returns the sorted names of all files in the original archive.
func (a *Archive) AllNames() []string { return slices.Sorted(maps.Keys(a.files)) }

// Has reports whether the named file was in the original archive, or has been added.
func (a *Archive) Has(name string) bool { return a.files[name] != nil || a.changed[name] != nil }

// Names returns the sorted names of the original files that begin with prefix, omitting directories and
// relationship files.
func (a *Archive) Names(prefix string) []string {
	return slices.DeleteFunc(a.AllNames(), func(name string) bool {
		return !strings.HasPrefix(name, prefix) || strings.HasSuffix(name, ".rels") || strings.HasSuffix(name, "/")
	})
}

// Part returns the contents of the named file, or nil if there is none.
func (a *Archive) Part(name string) []byte {
	f := a.files[name]
	if text, ok := a.changed[name]; ok || f == nil {
		return text
	}
	if f.UncompressedSize64 > MaxBytes {
		a.Fail(format.NewError(format.ErrLimit, "%s in the workbook exceeds the limit of %d bytes", name, MaxBytes))
		return nil
	}
	r, err := f.Open()
	if err != nil {
		a.Fail(a.damaged(err))
		return nil
	}
	var text bytes.Buffer
	text.Grow(int(f.UncompressedSize64) + bytes.MinRead)
	_, err = text.ReadFrom(r)
	if err = errors.Join(err, r.Close()); err != nil {
		a.Fail(a.damaged(err))
		return nil
	}
	return text.Bytes()
}

// Tree returns the parsed XML of the named file, or nil if there is none. Changes to the tree are included
// when the archive is written.
func (a *Archive) Tree(name string) *xmledit.Node {
	if t, ok := a.trees[name]; ok {
		return t.root
	}
	text := a.Part(name)
	if text == nil || a.changed[name] == nil && !a.mayParse(text, &a.parsed) { // a changed file has been counted
		return nil
	}
	root, err := xmledit.Parse(text)
	// The VML drawings that Excel writes for notes are not always valid XML. They are left unchanged.
	if err != nil && !strings.HasSuffix(name, ".vml") {
		a.Fail(a.damaged(fmt.Errorf("%s: %w", name, err)))
	}
	a.trees[name] = tree{root, root.Append(nil)}
	return root
}

// Peek is like Tree for a file that need not be XML, and is only read. It returns nil if the file is no XML.
func (a *Archive) Peek(name string) *xmledit.Node {
	if t, ok := a.trees[name]; ok {
		return t.root
	}
	if ext := path.Ext(name); ext != ".xml" && ext != ".vml" {
		return nil
	}
	text := a.Part(name)
	if !a.mayParse(text, &format.Expansion{FileBytes: a.Size()}) {
		return nil
	}
	root, _ := xmledit.Parse(text) // nil on an error
	return root
}

// Write writes the workbook.
func (a *Archive) Write(out io.Writer) error {
	w := zip.NewWriter(out)
	if err := a.WriteParts(w); err != nil {
		return err
	}
	return w.Close()
}

// Bytes returns the workbook as Write writes it.
func (a *Archive) Bytes() ([]byte, error) {
	var out bytes.Buffer
	err := a.Write(&out)
	return out.Bytes(), err
}

// WriteParts writes the files of the workbook to w. Unchanged files are copied without recompression.
func (a *Archive) WriteParts(w *zip.Writer) error {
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
		if text, isChanged := a.changed[nameOf(f)]; !isChanged {
			err = copyRaw(w, f)
		} else if text != nil {
			err = add(w, &zip.FileHeader{Name: f.Name, Method: zip.Deflate, Modified: f.Modified}, text)
		}
		if err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(a.changed)) {
		if a.files[name] == nil && a.changed[name] != nil {
			if err := add(w, &zip.FileHeader{Name: name, Method: zip.Deflate}, a.changed[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

// copyRaw copies a file or a folder without recompression.
func copyRaw(w *zip.Writer, f *zip.File) error {
	if !strings.HasSuffix(f.Name, "/") {
		return w.Copy(f)
	}
	_, err := w.Create(f.Name) // Copy refuses the two bytes of a compressed folder
	return err
}

// largeBytes is the size from which a file is compressed at a faster level, at the cost of a few percent of
// its size.
const largeBytes = 1 << 20

func add(w *zip.Writer, header *zip.FileHeader, text []byte) error {
	if len(text) >= largeBytes {
		const level = 3
		w.RegisterCompressor(zip.Deflate, func(out io.Writer) (io.WriteCloser, error) { return flate.NewWriter(out, level) })
		defer w.RegisterCompressor(zip.Deflate, nil)
	}
	f, err := w.CreateHeader(header)
	if err == nil {
		_, err = f.Write(text)
	}
	return err
}

// readBytes is the number of bytes that Elements reads at a time.
const readBytes = 256 << 10

// Elements streams a possibly large file, and calls fn for each element with the given name until fn returns
// false. open is the element's start tag and inner its content. Both are valid only during the call.
func (a *Archive) Elements(file, name string, fn func(open, inner []byte) (more bool, err error)) error {
	return a.Tags(file, name, func(t xmledit.Tag, open, inner []byte) (bool, error) {
		if !t.Is(name) {
			return true, nil
		}
		return fn(open, inner)
	})
}

// Tags is like Elements, but also calls fn for the start tags outside the named elements, without a content.
func (a *Archive) Tags(file, name string, fn func(t xmledit.Tag, open, inner []byte) (more bool, err error)) error {
	if a.files[file] == nil {
		return a.damaged(errors.New(file + " is missing"))
	}
	r, err := a.files[file].Open()
	if err != nil {
		return a.damaged(err)
	}
	defer r.Close()

	text, depth := make([]byte, 0, min(readBytes, a.files[file].UncompressedSize64+1)), 0
	for seen, ended := false, false; !ended; {
		if len(text) > MaxBytes {
			return format.NewError(format.ErrLimit, "%s in the workbook exceeds the limit of %d bytes", file, MaxBytes)
		}
		text = slices.Grow(text, len(text)+1)
		n, err := io.ReadFull(r, text[len(text):cap(text)])
		ended = errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !ended {
			return a.damaged(err)
		}
		text = text[:len(text)+n]
		if len(text) > largeBytes && !a.mayParse(text, &format.Expansion{FileBytes: a.Size()}) { // fn may parse it
			return a.err
		}

		at := 0
		for t, ok := xmledit.Next(text, 0); ok; t, ok = xmledit.Next(text, at) {
			seen = true
			if t.Ends {
				depth, at = depth-1, t.To
				continue
			}

			end, whole := t, true
			if t.Is(name) {
				end, whole = xmledit.End(text, t)
			} else {
				depth += t.Depth()
			}
			if !whole && end.To == 0 && !ended {
				break
			}
			if !whole {
				return a.damaged(fmt.Errorf("%s: %w", file, xmledit.ErrSyntax))
			}
			if more, err := fn(t, text[t.From:t.To], text[t.To:max(t.To, end.From)]); err != nil || !more {
				return err
			}
			at = end.To
		}
		text = text[:copy(text, text[at:])]
		if ended && (depth != 0 || !seen) {
			return a.damaged(fmt.Errorf("%s: %w", file, xmledit.ErrSyntax))
		}
	}
	return nil
}
