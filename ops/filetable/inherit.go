package filetable

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/blobstore"
	"aergo/ops/edit"
	"aergo/ops/governance"
	"aergo/ops/query"
	"aergo/repo/object"
)

const (
	// startBytes is how much of two files is compared. Files arrive as a stream, and their readers must be
	// chosen before any of their content is stored.
	startBytes = 1 << 20
	// indexedBytes is how much of a private file is read to find out whether it is worth comparing.
	indexedBytes = 16 << 10
)

// inheritance chooses the readers of files that are put without a list of readers, so that renaming, moving
// or copying a private file on disk does not publish it. The first rule that applies decides:
//
//  1. A file at a known path keeps that path's readers.
//  2. A file with the content of a private file gets that file's readers. Without a mirror, both must be
//     below the same top-level folder, so that a copy can still be published elsewhere.
//  3. A file in a folder that has only private files gets their readers. Only a mirror takes the whole table
//     for such a folder.
//  4. Any other file is public.
//
// The put is refused if a rule has several answers. A mirror is also refused if rules 1 and 2 disagree, or if
// it removes a private file and adds a file for other readers, which may be the same file after an edit.
type inheritance struct {
	writer *contentWriter
	table  string
	mirror *string  // see PutRequest
	seenAt []string // the revisions whose files count

	files     []File                  // the table's files, sorted by path; see load
	unindexed map[uint64][]File       // by size, up to startBytes; nil until files is loaded
	private   map[object.Hash][]File  // by the hash of their first indexedBytes
	folders   map[string][]string     // the results of readersOfFolder
	continued map[object.FileRef]bool // the private contents that rule 2 has recognized
	unknown   []*File                 // the files that rules 3 and 4 have decided
	start     bytes.Buffer            // the first startBytes of the file being stored
}

// chooseReaders returns the readers of f, and a reader that replaces from. oldRef and oldReaders describe the
// file that f replaces, and are zero at a new path.
func (h *inheritance) chooseReaders(
	ctx context.Context, f *File, from io.Reader, oldRef object.FileRef, oldReaders string,
) (string, io.Reader, error) {
	isNew := oldRef == object.FileRef{}
	within := ""
	if h.mirror == nil {
		top, _, isInFolder := strings.Cut(f.Path, "/")
		if !isNew || !isInFolder {
			return oldReaders, from, nil
		}
		within = top + "/"
	}
	if err := h.load(ctx); err != nil {
		return "", nil, err
	}

	h.start.Reset()
	if _, err := h.start.ReadFrom(io.LimitReader(from, startBytes)); err != nil {
		return "", nil, err
	}
	content := io.Reader(bytes.NewReader(h.start.Bytes()))
	if h.start.Len() == startBytes {
		content = io.MultiReader(content, from)
	}

	lists, err := h.readersOfContent(ctx, within, oldRef)
	if err != nil {
		return "", nil, err
	}
	if isNew && len(lists) == 0 {
		h.unknown = append(h.unknown, f)
		if lists, err = h.readersOfFolder(ctx, parentOf(f.Path)); err != nil {
			return "", nil, err
		}
	}

	switch {
	case len(lists) == 0, slices.Contains(lists, oldReaders):
		return oldReaders, content, nil
	case !isNew:
		return "", nil, h.unclearError(f.Path, "it has the content of a private file for "+lists[0])
	case len(lists) > 1:
		return "", nil, h.unclearError(f.Path, "it may come from a private file for "+lists[0]+", or for "+lists[1])
	}
	return lists[0], content, nil
}

// load lists the table's files once.
func (h *inheritance) load(ctx context.Context) error {
	if h.unindexed != nil {
		return nil
	}
	for _, at := range h.seenAt {
		err := eachFile(ctx, h.writer.repo, ListRequest{Table: h.table, At: at}, nil, func(f File) error {
			h.files = append(h.files, f)
			return nil
		})
		if err != nil && !errors.Is(err, query.ErrNoTable) && !errors.Is(err, edit.ErrColumns) { // the table may be new
			return err
		}
	}
	slices.SortStableFunc(h.files, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	h.files = slices.CompactFunc(h.files, func(a, b File) bool { return a.Path == b.Path })

	h.unindexed, h.private = map[uint64][]File{}, map[object.Hash][]File{}
	h.folders, h.continued = map[string][]string{}, map[object.FileRef]bool{}
	for _, f := range h.files {
		if size := min(f.SizeBytes, startBytes); size > 0 { // all empty files are equal, and reveal nothing
			h.unindexed[size] = append(h.unindexed[size], f)
		}
	}
	return nil
}

// indexPrivate adds the private files of one size to h.private. It leaves out the files that the caller may
// not read, since a match would confirm a guess of their content.
func (h *inheritance) indexPrivate(ctx context.Context, size uint64) error {
	for _, f := range h.unindexed[size] {
		privacy, err := h.writer.stored.Describe(ctx, f.Ref())
		if err != nil {
			return err
		}
		if !privacy.IsHere {
			continue
		}
		start, err := h.readStart(ctx, f.Ref(), indexedBytes)
		if err != nil {
			return err
		}
		f.Readers = privacy.Readers
		sum := object.Sum(start)
		h.private[sum] = append(h.private[sum], f)
	}
	delete(h.unindexed, size)
	return nil
}

// readersOfContent returns the distinct lists of readers of the private files below a folder that begin with
// h.start. It returns none if the replaced file oldRef begins in the same way.
func (h *inheritance) readersOfContent(ctx context.Context, folder string, oldRef object.FileRef) (lists []string, err error) {
	start := h.start.Bytes()
	if err := h.indexPrivate(ctx, uint64(len(start))); err != nil {
		return nil, err
	}
	similar := h.private[object.Sum(start[:min(len(start), indexedBytes)])]
	if len(similar) == 0 {
		return nil, nil
	}
	old, err := h.readStart(ctx, oldRef, startBytes)
	if err != nil {
		return nil, err
	}
	if bytes.Equal(old, start) {
		return nil, nil
	}

	for _, f := range similar {
		other, err := h.readStart(ctx, f.Ref(), startBytes)
		if err != nil {
			return nil, err
		}
		if bytes.Equal(other, start) && strings.HasPrefix(f.Path, folder) {
			h.continued[f.Ref()] = true
			lists = appendNew(lists, f.Readers)
		}
	}
	return lists, nil
}

// readStart returns up to count bytes of a stored file, or nil if the caller cannot read the file here.
func (h *inheritance) readStart(ctx context.Context, ref object.FileRef, count uint64) ([]byte, error) {
	if ref.SizeBytes == 0 {
		return nil, nil
	}
	var start bytes.Buffer
	err := h.writer.stored.Copy(ctx, &start, ref, 0, min(count, ref.SizeBytes))
	if errors.Is(err, blobstore.ErrNotHere) || errors.Is(err, blobstore.ErrPrivate) {
		return nil, nil
	}
	return start.Bytes(), err
}

// readersOfFolder returns the distinct lists of readers of the files below a folder, or none unless all of
// these files are private. A new folder inside the mirror, or below another, has the readers of its parent.
// folder ends with a slash, or is empty for the whole table.
func (h *inheritance) readersOfFolder(ctx context.Context, folder string) (lists []string, err error) {
	if known, ok := h.folders[folder]; ok {
		return known, nil
	}

	first, _ := slices.BinarySearchFunc(h.files, folder, func(f File, p string) int { return strings.Compare(f.Path, p) })
	for _, f := range h.files[first:] {
		if !strings.HasPrefix(f.Path, folder) {
			break
		}
		privacy, err := h.writer.findPrivacy(ctx, f.Ref())
		if errors.Is(err, errReadersUnknown) {
			return nil, h.unclearError("PATH", f.Path+" is not here, so the folder may be private")
		}
		if err != nil {
			return nil, err
		}
		if privacy.Readers == "" {
			h.folders[folder] = nil
			return nil, nil
		}
		lists = appendNew(lists, privacy.Readers)
	}

	isInside := parentOf(folder) != ""
	if h.mirror != nil {
		isInside = len(folder) > len(*h.mirror+"/")
	}
	if len(lists) == 0 && isInside {
		return h.readersOfFolder(ctx, parentOf(folder))
	}
	h.folders[folder] = lists
	return lists, nil
}

// checkRemoved fails if a new file may be an edited version of a private file that the mirror removes, and
// has other readers.
func (h *inheritance) checkRemoved(ctx context.Context, removed []File) error {
	wasPublic := lists.Set(h.files, func(f File) object.FileRef { return f.Ref() }) // a new private file never has a known hash
	added := slices.DeleteFunc(h.unknown, func(f *File) bool { return wasPublic[f.Ref()] })
	added = slices.CompactFunc(added, func(a, b *File) bool { return a.Readers == b.Readers })

	for _, gone := range removed {
		if len(added) == 0 || h.continued[gone.Ref()] {
			continue
		}
		privacy, err := h.writer.findPrivacy(ctx, gone.Ref())
		if err != nil {
			return fmt.Errorf("%s: %w", added[0].Path, err)
		}
		for _, f := range added {
			if privacy.Readers != "" && f.Readers != privacy.Readers {
				return fmt.Errorf("%s: %w", f.Path, h.unclearError(f.Path, "it may replace "+gone.Path+", a private file for "+privacy.Readers))
			}
		}
	}
	return nil
}

// unclearError returns the error for a file whose readers the user has to name.
func (h *inheritance) unclearError(filePath, why string) error {
	command := "aergo file put FILE --to " + hint.Quote(filePath)
	if h.table != DefaultTable {
		command += " --table " + hint.Quote(h.table)
	}
	return hint.With(fmt.Errorf("%w: %s", governance.ErrInvalidReaders, why),
		"store that file first, with its readers or anyone: "+command+" --readers NAMES")
}

// parentOf returns the folder that contains a file or folder, with a final slash, or "" at the top.
func parentOf(p string) string {
	folder, _ := path.Split(strings.TrimSuffix(p, "/"))
	return folder
}

func appendNew(lists []string, readers string) []string {
	if slices.Contains(lists, readers) {
		return lists
	}
	return append(lists, readers)
}
