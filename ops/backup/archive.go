package backup

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// An archive stores a repository's folder as a single tar file, or as a file plus packs that several archives
// share. It can be read as a file system without unpacking it, so it can serve as the source of a clone, a
// fetch or a repair.
//
// Its last entry, manifest.json, lists every file of the repository with its size and SHA-256, and gives the
// path of each pack that is stored outside the archive. An archive without a manifest is incomplete, and a
// complete one is immutable.

var (
	// ErrIncomplete is returned for a file that is not an archive, or is a truncated archive.
	ErrIncomplete = problem.New("archive.incomplete", "not a complete backup or bundle")
	// ErrNoManifest is the ErrIncomplete of a valid tar file, which another program may have written.
	ErrNoManifest = fmt.Errorf("%w: it has no manifest", ErrIncomplete)
	// ErrDamaged is returned if a file in an archive does not match the manifest.
	ErrDamaged = problem.New("archive.damaged", "damaged archive")
	// ErrTaken is returned if writing an archive would overwrite a file that is not an archive.
	ErrTaken = problem.New("archive.taken", "a different file already exists there")
)

const (
	manifestFile = "manifest.json"
	version      = 1
	entryMode    = 0o600
	// maxManifestBytes limits the size of an archive's manifest. It is enough for a million files.
	maxManifestBytes = 256 << 20
)

// Kind is the kind of an archive that holds all files of a repository.
const Kind = "backup"

// Manifest lists the contents of an archive.
type Manifest struct {
	Version int       `json:"version"`
	Kind    string    `json:"kind"` // backup or bundle
	Made    time.Time `json:"made"`
	Files   []Entry   `json:"files"`
	IsNode  bool      `json:"node,omitempty"`  // the archive is of a network node; unset by earlier releases
	Origin  Origin    `json:"origin,omitzero"` // unset before version 0.5

	// These fields are unset before version 0.6.
	IsShared  bool `json:"shared,omitempty"`   // the repository is a shared folder
	IsInStore bool `json:"in_store,omitempty"` // the repository is in an object store or a git remote
}

// Origin identifies the repository or host of which an archive is a backup.
type Origin struct {
	ID   string `json:"id"`             // survives moving, copying and restoring
	Path string `json:"path,omitempty"` // tells copies apart
}

// Continues reports whether o is a later state of earlier, so that its backups may replace those of earlier.
// A folder that has moved continues its old self, but a copy does not while the original exists.
func (o Origin) Continues(earlier Origin) bool {
	if o.ID != earlier.ID {
		return false
	}
	original, err := os.Stat(earlier.Path)
	if o.Path == earlier.Path || errors.Is(err, os.ErrNotExist) {
		return true
	}
	own, err := os.Stat(o.Path)
	return err == nil && os.SameFile(own, original)
}

// Entry is a file of the repository.
type Entry struct {
	Name   string `json:"name"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	Beside string `json:"beside,omitempty"` // path from the archive's folder; empty if inside the archive
}

// ArchiveWriter writes an archive.
type ArchiveWriter struct {
	fs       billy.Filesystem
	name     string
	file     billy.File
	tar      *tar.Writer
	manifest Manifest
}

// partSuffix is appended to the name of an archive while it is being written.
const partSuffix = ".part"

// CreateArchive starts writing an archive, which gets its final name once it is complete. It replaces an
// earlier archive of that name, but no other kind of file.
func CreateArchive(fs billy.Filesystem, name, kind string, made time.Time) (*ArchiveWriter, error) {
	if err := checkReplaceable(fs, name); err != nil {
		return nil, err
	}
	f, err := fs.OpenFile(name+partSuffix, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	return &ArchiveWriter{
		fs: fs, name: name, file: f, tar: tar.NewWriter(f),
		manifest: Manifest{Version: version, Kind: kind, Made: made.UTC().Truncate(time.Second)},
	}, nil
}

// checkReplaceable fails with ErrTaken if name exists and is neither an archive nor an empty file. A
// damaged archive is told from another program's tar file by its first entry, which has entryMode and no
// owner.
func checkReplaceable(fs billy.Filesystem, name string) error {
	info, err := fs.Stat(name)
	if err != nil {
		return plumbing.Ignore(err, os.ErrNotExist)
	}
	if !durable.IsFile(info) { // for example, a device
		return fmt.Errorf("%s: %w", name, ErrTaken)
	}
	if info.Size() == 0 {
		return nil
	}
	f, err := fs.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	first, err := tar.NewReader(f).Next()
	if err != nil || first.Mode != entryMode || first.Uname != "" {
		return fmt.Errorf("%s: %w", name, ErrTaken)
	}

	_, err = OpenArchive(fs, name)
	switch {
	case errors.Is(err, ErrNoManifest):
		return fmt.Errorf("%s: %w", name, ErrTaken)
	case IsBroken(err), errors.Is(err, object.ErrLater):
		return nil
	}
	return err
}

// Add copies a file of a known size into the archive.
func (w *ArchiveWriter) Add(name string, from io.Reader, sizeBytes int64) error {
	head := tar.Header{Typeflag: tar.TypeReg, Name: name, Size: sizeBytes, Mode: entryMode, ModTime: w.manifest.Made}
	if err := w.tar.WriteHeader(&head); err != nil {
		return err
	}
	sum := sha256.New()
	if _, err := io.CopyN(io.MultiWriter(w.tar, sum), from, sizeBytes); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	w.manifest.Files = append(w.manifest.Files, Entry{Name: name, Bytes: sizeBytes, SHA256: hexSum(sum)})
	return nil
}

// WriteSharedFile durably writes a file that is stored outside the archives that refer to it.
func WriteSharedFile(fs billy.Filesystem, name string, from io.Reader, sizeBytes int64) (Entry, error) {
	f, err := fs.OpenFile(name+partSuffix, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return Entry{}, err
	}
	sum := sha256.New()
	_, err = io.CopyN(io.MultiWriter(f, sum), from, sizeBytes)
	if err := durable.Install(fs, name+partSuffix, name, durable.Close(f, err)); err != nil {
		return Entry{}, err
	}
	return Entry{Beside: name, Bytes: sizeBytes, SHA256: hexSum(sum)}, nil
}

// SetOrigin sets Manifest.Origin.
func (w *ArchiveWriter) SetOrigin(o Origin) { w.manifest.Origin = o }

// AddReference adds to the manifest a file that is stored outside the archive.
func (w *ArchiveWriter) AddReference(e Entry) { w.manifest.Files = append(w.manifest.Files, e) }

// Close writes the manifest, syncs the archive and gives it its final name.
func (w *ArchiveWriter) Close() error { return w.CloseChecked(func(string) error { return nil }) }

// CloseChecked is like Close, but first calls check with the archive's temporary name. If check fails, the
// archive is discarded, and an earlier archive of the same name stays.
func (w *ArchiveWriter) CloseChecked(check func(name string) error) error {
	data, err := json.Marshal(w.manifest)
	if err != nil {
		return err
	}
	head := tar.Header{Typeflag: tar.TypeReg, Name: manifestFile, Size: int64(len(data)), Mode: entryMode, ModTime: w.manifest.Made}
	if err = w.tar.WriteHeader(&head); err == nil {
		_, err = w.tar.Write(data)
	}
	if err == nil {
		err = w.tar.Close()
	}
	if err = durable.Close(w.file, err); err == nil {
		err = check(w.name + partSuffix)
	}
	return durable.Install(w.fs, w.name+partSuffix, w.name, err)
}

// Abort removes an archive that is not complete.
func (w *ArchiveWriter) Abort() error {
	return errors.Join(w.file.Close(), w.fs.Remove(w.name+partSuffix))
}

func hexSum(sum hash.Hash) string { return hex.EncodeToString(sum.Sum(nil)) }

// OpenArchive opens an archive as a read-only Folder.
func OpenArchive(fs billy.Filesystem, name string) (*ArchiveFolder, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	out := &ArchiveFolder{fs: fs, archive: name, files: map[string]fileLocation{}}
	inside := map[string]fileLocation{}
	var manifest []byte
	for r := tar.NewReader(f); ; {
		head, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, tarError(name, err)
		}
		offset, err := f.Seek(0, io.SeekCurrent)
		if err != nil {
			return nil, err
		}
		inside[head.Name] = fileLocation{file: name, offset: offset, bytes: head.Size}
		if head.Name == manifestFile {
			if manifest, err = io.ReadAll(io.LimitReader(r, maxManifestBytes)); err != nil {
				return nil, tarError(name, err)
			}
		}
	}
	if manifest == nil {
		return nil, fmt.Errorf("%s: %w", name, ErrNoManifest)
	}
	if err := json.NewDecoder(bytes.NewReader(manifest)).Decode(&out.Manifest); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", name, ErrDamaged, err)
	}
	if out.Manifest.Version > version {
		return nil, fmt.Errorf("%s: %w: the archive has version %d, but this aergo reads version %d",
			name, object.ErrLater, out.Manifest.Version, version)
	}
	for _, e := range out.Manifest.Files {
		at, ok := inside[e.Name]
		if e.Beside != "" {
			at, ok = fileLocation{file: path.Join(path.Dir(name), e.Beside), bytes: e.Bytes}, true
		}
		if !ok || at.bytes != e.Bytes || path.Clean("/"+e.Name) != "/"+e.Name || strings.Contains(e.Beside, "..") {
			return nil, fmt.Errorf("%s: %w: %q does not match the manifest", name, ErrDamaged, e.Name)
		}
		out.files[e.Name] = at
	}
	return out, nil
}

// tarError returns the error for an archive whose entries cannot be read. It wraps ErrIncomplete only if the
// bytes are at fault: a broken backup loses its packs, so a failed read must not count as damage.
func tarError(name string, err error) error {
	if errors.Is(err, tar.ErrHeader) || errors.Is(err, tar.ErrFieldTooLong) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%s: %w: %w", name, ErrIncomplete, err)
	}
	return fmt.Errorf("%s: %w", name, err)
}

// openEntry opens a file that the manifest lists. It fails with ErrDamaged if the file is missing.
func (f *ArchiveFolder) openEntry(e Entry) (billy.File, error) {
	file, err := f.Open(e.Name)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return file, err
}

// Copy writes a file of the archive to a writer. It fails with ErrDamaged if the file does not match the
// manifest.
func (f *ArchiveFolder) Copy(to io.Writer, e Entry) error {
	from, err := f.openEntry(e)
	if err != nil {
		return err
	}
	defer from.Close()
	sum := sha256.New()
	n, err := io.Copy(io.MultiWriter(to, sum), from)
	if err != nil {
		return err
	}
	if n != e.Bytes || hexSum(sum) != e.SHA256 {
		return f.changedError(e)
	}
	return nil
}

func (f *ArchiveFolder) changedError(e Entry) error {
	return fmt.Errorf("%s: %w: %s has changed", f.archive, ErrDamaged, e.Name)
}

// IsBroken reports whether an error means that an archive is damaged or incomplete, as opposed to a failure
// to read it.
func IsBroken(err error) bool { return errors.Is(err, ErrDamaged) || errors.Is(err, ErrIncomplete) }
