package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/plumbing"
)

// FromArchive returns a backup as a Source. It needs no key.
func FromArchive(a *ArchiveFolder) Source { return archiveSource{a} }

type archiveSource struct{ archive *ArchiveFolder }

func (s archiveSource) describe() description {
	d := description{Manifest: s.archive.Manifest, note: func(string) {}}
	c, err := plumbing.ReadConfig(s.archive) // earlier releases wrote less into the manifest
	d.Files, d.isEncrypted = nil, errors.Is(err, plumbing.ErrEncrypted)
	d.IsNode, d.IsShared = d.IsNode || c.Network, d.IsShared || c.Shared
	return d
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
	f, err := s.archive.Open(e.Name)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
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

// IsOfNode reports whether a backup holds a node of a network.
func IsOfNode(from *ArchiveFolder) bool { return FromArchive(from).describe().IsNode }
