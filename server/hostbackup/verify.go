package hostbackup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"aergo/ops/backup"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
)

// Verify checks the backups at path, which is one backup or a folder of backups, of a host or of a single
// repository. It returns a verdict for each, oldest first. Every backup is compared with its checksums. The
// newest, which a restore would use, is also searched for missing objects, unless it is encrypted and keys
// cannot decrypt it.
func Verify(ctx context.Context, path string, keys *key.Keyring) ([]backup.Verdict, error) {
	folder, names, err := backup.List(path)
	if err != nil {
		return nil, err
	}

	var verdicts []backup.Verdict
	v := verification{folder: folder, keys: keys}
	for i, name := range names {
		v.isNewest, v.problems = i == len(names)-1, []string{}
		if err := v.check(ctx, name); err != nil {
			return nil, err
		}
		verdicts = append(verdicts, backup.Verdict{Path: filepath.Join(folder, name), Problems: v.problems, Locked: v.isLocked})
	}
	return verdicts, nil
}

// verification holds the state of a call to Verify.
type verification struct {
	folder   string
	keys     *key.Keyring
	verifier backup.Verifier

	// State of the backup that is being checked.
	isNewest bool
	isLocked bool
	problems []string
}

func (v *verification) check(ctx context.Context, name string) error {
	opened, err := backup.OpenArchive(durable.Disk(v.folder), name)
	if err != nil || opened.Manifest.Kind != Kind {
		return v.checkRepository(ctx, "", v.folder, name)
	}

	_, all, err := openArchive(v.folder, name)
	if err == nil {
		err = v.verifier.Verify(opened)
	}
	if ignoreBroken(err) != nil {
		return err
	}
	if err != nil {
		v.problems = append(v.problems, err.Error())
	}
	if all.Incomplete {
		v.problems = append(v.problems, "a repository could not be copied when the backup was made")
	}

	for _, r := range all.Repositories {
		if r.Store != nil {
			continue
		}
		if err := v.checkRepository(ctx, r.Name+": ", seriesDir(v.folder, r.Name), r.Archive); err != nil {
			return fmt.Errorf("%s: %w", r.Name, err)
		}
	}
	return nil
}

func (v *verification) checkRepository(ctx context.Context, prefix, folder, name string) error {
	damage, err := backup.Verify(ctx, folder, name, &v.verifier, v.isNewest, v.keys)
	if errors.Is(err, crypt.ErrNoKey) {
		v.isLocked, err = true, nil
	}
	if damage != nil {
		v.problems = append(v.problems, prefix+damage.Error())
	}
	return err
}
