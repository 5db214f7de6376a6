package partfolder

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"aergo/format/parquet"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

const (
	// guardName sorts before the parts, since some readers look only at the first file, and a long listing
	// comes in pages.
	guardName = "part-0-unfinished.parquet"
	// successName is the marker for which schedulers wait.
	successName = "_SUCCESS"
)

func partName(n, total int, commit string) string {
	return fmt.Sprintf("part-%05d-of-%05d-%.12s.parquet", n, total, commit)
}

// CheckEmpty fails with fs.ErrExist if the folder has any file, or an object has its name.
func (f *Folder) CheckEmpty(ctx context.Context) error {
	if s, ok := f.place.(store); ok { // unlike a disk, a store would let both exist
		exists, err := s.asObject(f.name).Exists(ctx)
		if err != nil {
			return err
		}
		if exists {
			return hint.With(notEmptyError(f.name+" is an object, not a folder"), "name a new folder: aergo export TABLE -o s3://BUCKET/FOLDER/")
		}
	}
	return f.checkHasOnly(ctx, "")
}

func (f *Folder) checkHasOnly(ctx context.Context, own string) error {
	err := f.place.list(ctx, func(name string, _ int64) error {
		if name == own || name == "" { // an object store's console marks a new folder with an object
			return nil
		}
		return occupiedError(name)
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", f.name, err)
	}
	return nil
}

// notEmptyError says what is in the way of an export. It matches fs.ErrExist.
func notEmptyError(what string) error { return problem.Mark(errors.New(what), fs.ErrExist) }

func occupiedError(name string) error {
	if name == guardName {
		return hint.With(notEmptyError("another export into this folder is not finished"),
			"if it has failed, remove the folder and run aergo export again")
	}
	return hint.With(notEmptyError("the folder is not empty: it has "+name), "remove the folder, or name a new one: aergo export TABLE -o FOLDER/")
}

// Write fills a folder that has passed CheckEmpty with the parts of a table at a commit, and returns notes
// for the user. If it fails, the folder is empty, unreadable or whole.
func (f *Folder) Write(ctx context.Context, plan *parquet.Plan, commit string) (notes []string, err error) {
	if err := f.claim(ctx); err != nil {
		return nil, err
	}

	names := make([]string, plan.Parts)
	for n := range names {
		names[n] = partName(n, plan.Parts, commit)
	}
	notes, err = plan.Write(ctx, commit, func(ctx context.Context, n int, data []byte) error { return f.place.create(ctx, names[n], data) })
	if err != nil {
		f.place.discard(slices.Concat(names, []string{guardName}))
		return nil, fmt.Errorf("%s: %w", f.name, err)
	}

	if err := f.place.remove(ctx, guardName); err != nil {
		return nil, fmt.Errorf("%s: removing %s: %w", f.name, guardName, err)
	}
	if err := f.place.create(ctx, successName, nil); err != nil {
		return nil, fmt.Errorf("%s: writing %s: %w", f.name, successName, err)
	}
	return notes, nil
}

// claim writes the guard. Of several exports into one folder, at most one succeeds.
func (f *Folder) claim(ctx context.Context) error {
	// The random text tells this guard from that of another export.
	text := "aergo export has not finished this folder, so some parts may be missing.\n" + rand.Text() + "\n"
	err := f.place.create(ctx, guardName, []byte(text))
	if errors.Is(err, fs.ErrExist) {
		err = occupiedError(guardName)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.name, err)
	}

	if err := f.checkHasOnly(ctx, guardName); err != nil { // another export may have ended since CheckEmpty
		return errors.Join(err, f.place.remove(context.WithoutCancel(ctx), guardName))
	}
	return nil
}
