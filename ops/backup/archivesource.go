package backup

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/plumbing"
)

// FromArchive returns a backup as a Source. It needs no key.
func FromArchive(a *ArchiveFolder) Source { return archiveSource{a} }

type archiveSource struct{ archive *ArchiveFolder }

func (s archiveSource) describe() (description, error) {
	d := description{Manifest: s.archive.Manifest, backedUp: s.archive.Manifest.Made, note: func(string) {}}
	d.Files = nil
	c, err := plumbing.ReadConfig(s.archive) // earlier releases wrote less into the manifest
	switch {
	case errors.Is(err, plumbing.ErrEncrypted):
		d.isEncrypted = true
	case errors.Is(err, plumbing.ErrFormat), errors.Is(err, plumbing.ErrNoRepository): // each reports any damage
	case err != nil:
		return d, err
	}
	d.IsNode, d.IsShared = d.IsNode || c.Network, d.IsShared || c.Shared
	return d, nil
}

func (s archiveSource) each(_ context.Context, put putFunc) error {
	files := s.archive.Manifest.Files
	if !slices.ContainsFunc(files, func(e Entry) bool { return e.Name == plumbing.ConfigFile }) {
		return ErrIncomplete
	}
	for _, e := range files {
		if err := s.copyFile(e, put); err != nil {
			return err
		}
	}
	return nil
}

func (s archiveSource) copyFile(e Entry, put putFunc) error {
	f, err := s.archive.openEntry(e)
	if err != nil {
		return err
	}
	defer f.Close()

	sum, err := put(storedFile{name: e.Name, content: f, bytes: e.Bytes, isPack: isPack(e.Name), sha256: e.SHA256})
	if errors.Is(err, io.EOF) || err == nil && sum != e.SHA256 {
		return s.archive.changedError(e)
	}
	return err
}

// check has nothing to do: the backup was checked when it was made, and each has compared its checksums.
func (archiveSource) check(context.Context, billy.Filesystem, []string) error { return nil }
