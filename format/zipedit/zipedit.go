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
	"slices"
	"strings"

	"github.com/klauspost/compress/flate"

	"aergo/format"
	"aergo/format/xmledit"
)

// MaxBytes bounds what a file of a workbook may unpack to where it is held as a whole.
const MaxBytes = 1 << 30

// Archive is the files of a workbook, as they are and as they will be. It keeps the first error in reading
// them, which Write returns.
type Archive struct {
	files   map[string]*zip.File
	order   []*zip.File       // as they stand in the archive
	changed map[string][]byte // and new ones; nil for one that is left out
	trees   map[string]tree
	err     error
	damaged func(error) error
}

// tree is a file that has been parsed, and may be changed.
type tree struct {
	root   *xmledit.Node
	before []byte // what root came to at first
}

// New returns the archive of some files. damaged says in the words of their format that one cannot be read.
func New(files []*zip.File, damaged func(error) error) *Archive {
	a := &Archive{files: map[string]*zip.File{}, order: files, changed: map[string][]byte{}, trees: map[string]tree{}, damaged: damaged}
	for _, f := range files {
		a.files[nameOf(f)] = f
	}
	return a
}

// nameOf returns the name of a file without what some programs make of it.
func nameOf(f *zip.File) string { return strings.TrimPrefix(strings.ReplaceAll(f.Name, `\`, "/"), "/") }

// Fail keeps an error, unless there is one already.
func (a *Archive) Fail(err error) {
	if a.err == nil {
		a.err = err
	}
}

// Err returns the first error in reading a file, or that was given to Fail.
func (a *Archive) Err() error { return a.err }

// File returns a file as it has been, nil if there was none.
func (a *Archive) File(name string) *zip.File { return a.files[name] }

// Put gives a file another content, or makes it. Nil leaves it out.
func (a *Archive) Put(name string, text []byte) {
	a.changed[name] = text
	delete(a.trees, name)
}

// PutFile gives a file that is there the content that a file of another archive has been read from.
func (a *Archive) PutFile(name string, f *zip.File) {
	if at := slices.Index(a.order, a.files[name]); at >= 0 {
		a.order = slices.Clone(a.order)
		a.order[at], a.files[name] = f, f
		delete(a.changed, name)
		delete(a.trees, name)
	}
}

// AllNames returns the names of all files, ascending.
func (a *Archive) AllNames() []string { return slices.Sorted(maps.Keys(a.files)) }

// Has reports whether a file is there, or has been.
func (a *Archive) Has(name string) bool { return a.files[name] != nil || a.changed[name] != nil }

// Names returns those of the files whose names begin so, ascending.
func (a *Archive) Names(prefix string) []string {
	return slices.DeleteFunc(a.AllNames(), func(name string) bool {
		return !strings.HasPrefix(name, prefix) || strings.HasSuffix(name, ".rels") || strings.HasSuffix(name, "/")
	})
}

// Part returns a file of the workbook, nil if there is none.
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
	const maxRatio = 100 // a damaged size reserves no more than that
	text.Grow(int(min(f.UncompressedSize64, min(f.CompressedSize64, largeBytes)*maxRatio)) + bytes.MinRead)
	_, err = text.ReadFrom(r)
	if err = errors.Join(err, r.Close()); err != nil {
		a.Fail(a.damaged(err))
		return nil
	}
	return text.Bytes()
}

// Tree returns a file of XML, nil if there is none. What is changed in it will be written.
func (a *Archive) Tree(name string) *xmledit.Node {
	if t, ok := a.trees[name]; ok {
		return t.root
	}
	text := a.Part(name)
	if text == nil {
		return nil
	}
	root, err := xmledit.Parse(text)
	// Excel writes the drawings of notes in a way that is not always XML. They may stay as they are.
	if err != nil && !strings.HasSuffix(name, ".vml") {
		a.Fail(a.damaged(fmt.Errorf("%s: %w", name, err)))
	}
	a.trees[name] = tree{root, root.Append(nil)}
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

// WriteParts writes the files of a workbook. Those that are not changed are copied as they are.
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
			err = w.Copy(f)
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

// largeBytes is from which length on a file is deflated quickly, at the cost of a few per cent of its size.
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

// readBytes is how much of a long file is read at a time.
const readBytes = 256 << 10

// Elements gives the elements with a name of a file that may be long, one after the other, until fn wants no
// more. inner is what stands between the element's tags. Both are valid until fn returns.
func (a *Archive) Elements(file, name string, fn func(open, inner []byte) (more bool, err error)) error {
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
		if ended = errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF); err != nil && !ended {
			return a.damaged(err)
		}
		text = text[:len(text)+n]

		at := 0
		for t, ok := xmledit.Next(text, 0); ok; t, ok = xmledit.Next(text, at) {
			if seen = true; !t.Opens(name) {
				depth, at = depth+t.Depth(), t.To
				continue
			}
			end, whole := xmledit.End(text, t)
			if !whole && end.To == 0 && !ended {
				break
			}
			if !whole {
				return a.damaged(fmt.Errorf("%s: %w", file, xmledit.ErrSyntax))
			}
			if more, err := fn(text[t.From:t.To], text[t.To:max(t.To, end.From)]); err != nil || !more {
				return err
			}
			at = end.To
		}
		if text = text[:copy(text, text[at:])]; ended && (depth != 0 || !seen) {
			return a.damaged(fmt.Errorf("%s: %w", file, xmledit.ErrSyntax))
		}
	}
	return nil
}
