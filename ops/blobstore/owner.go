package blobstore

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// A copy of a repository has the same settings as the original, and so names the same volumes. Each volume
// outside the repository's folder therefore has an owner. The owner is the repository that has a particular
// claim file below plumbing.VolumesFolder: the volume records that file's fileIdentity, which a copy of the
// file does not have. Only the owner writes to the volume and removes garbage from it. Other copies of the
// repository only read the volume, until Repair gives them their own folder at that location.
//
// Volumes created by earlier versions have no owner. All copies write to them, and none removes anything.

// volumeAccess is a repository's level of access to a volume.
type volumeAccess int

const (
	mayRead volumeAccess = iota
	mayWrite
	mayFree // may remove garbage as well as write
)

// claimFile returns the path of the local file that makes this repository the owner of its volume at
// location. The name of the volume's folder ends in a suffix, which this file holds. Backups omit this file.
func claimFile(location string) string {
	return path.Join(plumbing.VolumesFolder, object.Sum([]byte(location)).String()[:16])
}

// claimedSuffix returns the suffix in the name of the folder that holds the repository's volume at location.
// The suffix is usually empty.
func claimedSuffix(r *plumbing.Repository, location string) (suffix string, err error) {
	text, err := durable.ReadFile(crypt.Stored(r.FS), claimFile(location), 64)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	suffix = strings.TrimSpace(string(text))
	if err == nil && strings.ContainsAny(suffix, `/\.`) {
		err = fmt.Errorf("%s: %w: %q is not a name", claimFile(location), object.ErrMalformed, suffix)
	}
	return suffix, err
}

// fileIdentity distinguishes a file from its copies. At least two of the three fields differ in a copy,
// whereas at most one changes when a repository is moved or gets another owner. A file in an object store is
// identified by its path alone.
type fileIdentity struct {
	Path    string `json:"path"`
	Inode   string `json:"inode"`
	Changed string `json:"changed"` // inode change time, or creation time
}

func identityOf(r *plumbing.Repository, file string) (fileIdentity, error) {
	info, err := crypt.Stored(r.FS).Stat(file)
	if err != nil {
		return fileIdentity{}, err
	}
	id := fileIdentity{Path: path.Join(r.FS.Root(), file)}
	if stat := reflect.Indirect(reflect.ValueOf(info.Sys())); stat.Kind() == reflect.Struct { // the type depends on the OS
		for _, name := range [...]string{"Ctim", "Ctimespec", "CreationTime"} {
			if f := stat.FieldByName(name); f.IsValid() {
				id.Changed = fmt.Sprint(f)
			}
		}
		if f := stat.FieldByName("Ino"); f.IsValid() {
			id.Inode = fmt.Sprint(f)
		}
	}
	id.Changed = cmp.Or(id.Changed, id.Path)
	id.Inode = cmp.Or(id.Inode, id.Changed)
	return id, nil
}

func (i fileIdentity) matches(b fileIdentity) bool {
	same := 0
	for _, equal := range [...]bool{i.Path == b.Path, i.Inode == b.Inode, i.Changed == b.Changed} {
		if equal {
			same++
		}
	}
	return same >= 2
}

// accessTo returns the level of access ([volumeAccess]) that the repository r has to the volume v, which
// depends on who owns the volume. The volume must be present.
func accessTo(r *plumbing.Repository, v *volume) (volumeAccess, error) {
	if v.location == OwnLocation {
		return mayFree, nil
	}
	text, err := durable.ReadFile(crypt.Stored(v.fs), volumeFile, 1<<16)
	if err != nil {
		v.recordResponse(err)
		return mayRead, err
	}
	_, line, owned := strings.Cut(strings.TrimSpace(string(text)), "\n")
	if !owned {
		return mayWrite, nil
	}
	var owner fileIdentity
	if err := json.Unmarshal([]byte(line), &owner); err != nil {
		return mayRead, fmt.Errorf("%s: %w: %w", volumeFile, object.ErrMalformed, err)
	}
	own, err := identityOf(r, claimFile(v.location))
	if err != nil || !own.matches(owner) {
		return mayRead, plumbing.Ignore(err, os.ErrNotExist)
	}
	return mayFree, nil
}

// checkWritable fails if a volume belongs to another copy of the repository.
func (s *Volumes) checkWritable(v *volume) error {
	may, err := accessTo(s.repo, v)
	if err == nil && may == mayRead {
		err = hint.With(fmt.Errorf("%w: it belongs to another copy of this repository", ErrVolume),
			"a volume is a place that stores file contents; find this one with aergo store volumes, then run aergo store repair "+
				"PLACE to give this copy its own folder there")
	}
	return err
}

// claimFolder makes a repository the owner of its folder at a location, and recreates the folder if it is
// lost. If copies of the repository may also be using that folder, claimFolder creates a new folder and fills
// it from the volumes.
func claimFolder(ctx context.Context, r *plumbing.Repository, location string) error {
	if location == OwnLocation {
		return nil
	}
	v, err := openVolume(r, location)
	if err != nil {
		return err
	}
	suffix, err := claimedSuffix(r, location)
	if err != nil {
		return err
	}
	isPresent := v.isPresent()
	if isPresent {
		if may, err := accessTo(r, v); err != nil || may == mayFree {
			return err
		}
		n, err := r.Nonce()
		if err != nil {
			return err
		}
		suffix = object.Sum(n[:]).String()[:16]
	}
	next, err := reopenVolume(r, location, suffix)
	if err != nil {
		return err
	}
	if err := next.create(ctx, nil, !r.Capabilities().ManyUsers); err != nil {
		return err
	}
	unlocked := func(context.Context) (func(), error) { return func() {}, nil }
	used := isPresent && slices.Contains(volumeLocations(r), location)
	if used {
		if err := fillOne(ctx, r, next, r.Acquire); err != nil {
			return err
		}
	}
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if used { // copy the objects that were added meanwhile
		if err := fillOne(ctx, r, next, unlocked); err != nil {
			return err
		}
	}
	err = r.Atomically(ctx, func() error {
		return durable.Replace(crypt.Stored(r.FS), claimFile(location), []byte(suffix+"\n"), 0o644)
	})
	if err != nil {
		return err
	}
	id, err := identityOf(r, claimFile(location))
	if err != nil {
		return err
	}
	return next.create(ctx, &id, false)
}

func fillOne(ctx context.Context, r *plumbing.Repository, v *volume, lock func(context.Context) (func(), error)) error {
	s, err := Open(r)
	if err == nil {
		_, err = s.fill(ctx, v, lock)
	}
	return err
}

// IsStored reports whether name, a path within a repository's folder, is one of the files that store the
// objects of the repository's own volume.
func IsStored(name string) bool {
	return path.Dir(name) == plumbing.ContentsFolder && (path.Ext(name) != "" || path.Base(name) == lastFile)
}

// TruncateTornTails removes incomplete writes that an interrupted command left at the end of the volumes. It
// fails if a volume is damaged.
func (s *Volumes) TruncateTornTails(ctx context.Context) error {
	return s.eachWritable(func(v *volume) error { return truncateTornTail(ctx, v.disk) })
}

func truncateTornTail(ctx context.Context, disk plumbing.Store) error {
	w, err := disk.Begin(ctx)
	if err != nil {
		return err
	}
	return w.Rollback()
}

// eachWritable calls fn for each volume, except those whose owner is another copy of the repository.
func (s *Volumes) eachWritable(fn func(*volume) error) error {
	for _, v := range s.all {
		if s.checkWritable(v) != nil {
			continue
		}
		if err := fn(v); err != nil {
			return fmt.Errorf("volume %s: %w", v.location, err)
		}
	}
	return nil
}

// MostComplete returns the location and the folder of the most complete volume, and how many objects it
// lacks.
func (s *Volumes) MostComplete(ctx context.Context) (location string, at billy.Filesystem, lacking uint64, err error) {
	best := s.all[0]
	if len(s.all) == 1 {
		return best.location, best.fs, 0, nil
	}
	all, err := List(ctx, s.repo)
	if err != nil {
		return "", nil, 0, err
	}
	lacks := map[string]uint64{}
	for _, d := range all {
		lacks[d.Place] = d.Lacking
	}
	for _, v := range s.all {
		if lacks[v.location] < lacks[best.location] {
			best = v
		}
	}
	return best.location, best.fs, lacks[best.location], nil
}
