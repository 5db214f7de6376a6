package blobstore

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"time"

	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/object"
)

// A content is stored before a row names it, and looks like garbage until then. So a local folder has a
// locked file for each running Writer, and an empty file for each finished upload.
//
// These marks only spare the user a retry, and failures to write them are ignored: a row is refused in any
// case if its content is gone.

const (
	uploadsFolder = "uploads" // in Options.DerivedPath
	runningSuffix = ".running"
	holdTime      = 24 * time.Hour
)

func uploadPath(r *plumbing.Repository, name string) string {
	return filepath.Join(r.Opts.DerivedPath, uploadsFolder, name)
}

func holdPath(r *plumbing.Repository, ref object.FileRef) string {
	return uploadPath(r, hex.EncodeToString([]byte(ref.Name())))
}

func makeUploadsFolder(r *plumbing.Repository) bool {
	return r.Opts.DerivedPath != "" && durable.Disk(r.Opts.DerivedPath).MkdirAll(uploadsFolder, 0o777) == nil
}

// beginUpload marks an upload as running, until end is called or the process dies.
func beginUpload(r *plumbing.Repository) (end func()) {
	if makeUploadsFolder(r) {
		at := uploadPath(r, rand.Text()+runningSuffix)
		if release, _, err := lock.NewFile(at, "an upload").Try(); err == nil {
			return func() { release(); os.Remove(at) }
		}
	}
	return func() {}
}

// Hold protects a content that no row names yet from garbage collection, for a day or until Release.
func Hold(r *plumbing.Repository, ref object.FileRef) {
	if at := holdPath(r, ref); makeUploadsFolder(r) && os.WriteFile(at, nil, 0o666) == nil {
		_ = os.Chtimes(at, time.Time{}, r.Opts.Clock())
	}
}

// Release ends a Hold.
func Release(r *plumbing.Repository, ref object.FileRef) {
	if r.Opts.DerivedPath != "" {
		os.Remove(holdPath(r, ref))
	}
}

// AddUploads adds the held contents to files, and reports whether an upload is running. It removes the marks
// that have expired.
func AddUploads(r *plumbing.Repository, files Set) (isRunning bool) {
	if r.Opts.DerivedPath == "" {
		return false
	}
	// An upload is held before it ends, so the holds are listed last.
	folder := durable.Disk(r.Opts.DerivedPath)
	names, _ := durable.Names(folder, uploadsFolder)
	for _, name := range names {
		if filepath.Ext(name) != runningSuffix {
			continue
		}
		release, _, err := lock.NewFile(uploadPath(r, name), "aergo gc").Try()
		isRunning = isRunning || errors.Is(err, lock.ErrBusy)
		if err == nil {
			release()
			os.Remove(uploadPath(r, name))
		}
	}

	infos, _ := durable.List(folder, uploadsFolder)
	for _, info := range infos {
		name, _ := hex.DecodeString(info.Name())
		ref, isHold := object.ParseFileName(string(name))
		if isHold && r.Opts.Clock().Sub(info.ModTime()) < holdTime {
			files[ref] = struct{}{}
		} else if isHold {
			Release(r, ref)
		}
	}
	return isRunning
}
