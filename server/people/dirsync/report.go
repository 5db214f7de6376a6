package dirsync

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"aergo/internal/backoff"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/server/people"
)

// Files in the registry's folder.
const (
	reportFile  = "ledgers.json"
	runningFile = "following" // locked while a daemon follows the registry
)

// Report says how far the repositories' Directories are up to date with the registry.
type Report struct {
	Followed uint64    `json:"followed"` // number of the last change applied everywhere, except for Troubles
	Troubles []Trouble `json:"troubles"`
}

// Trouble describes a change that could not be applied to a repository.
type Trouble struct {
	Repository string `json:"repository"`
	What       string `json:"what"`
}

func runningLock(registry *people.Registry) *lock.File {
	return lock.NewFile(filepath.Join(registry.Folder(), runningFile), "aergo daemon")
}

// announce takes a lock by which other processes can tell that a running daemon keeps the Directories in step
// with the registry of people.
func (s *sweeper) announce(ctx context.Context) (err error) {
	if s.release == nil {
		s.release, err = runningLock(s.registry).Acquire(ctx, nil)
	}
	return err
}

func (s *sweeper) releaseLock() {
	if s.release != nil {
		s.release()
	}
}

// publish writes the report, if it has changed.
func (s *sweeper) publish() error {
	report := Report{Followed: s.snapshot.Last, Troubles: []Trouble{}}
	s.mu.Lock()
	for name, known := range s.repos {
		for _, what := range known.problems {
			report.Troubles = append(report.Troubles, Trouble{name, what})
		}
	}
	s.mu.Unlock()

	slices.SortFunc(report.Troubles, func(a, b Trouble) int {
		return cmp.Or(cmp.Compare(a.Repository, b.Repository), cmp.Compare(a.What, b.What))
	})
	if report.Followed == s.report.Followed && slices.Equal(report.Troubles, s.report.Troubles) {
		return nil
	}

	if err := durable.ReplaceJSON(durable.Disk(s.registry.Folder()), reportFile, report, 0o600); err != nil {
		return err
	}
	s.report = report
	return nil
}

// ReadReport returns the last report that a daemon has written for the registry, or an empty report if there
// is none.
func ReadReport(registry *people.Registry) (Report, error) {
	report := Report{Troubles: []Trouble{}}
	text, err := os.ReadFile(filepath.Join(registry.Folder(), reportFile))
	if errors.Is(err, fs.ErrNotExist) {
		return report, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &report)
	}
	return report, err
}

// Await waits until the report covers the registry's change number entry, and returns the report. It returns
// an older report if no daemon is applying the registry's changes, or the disk is too full for a new report.
func Await(ctx context.Context, registry *people.Registry, entry uint64) (Report, error) {
	// A daemon takes the lock only when it sees the registry's first entry, which may have just been written.
	// So allow it some time.
	for absent, began := 0, time.Now(); ; {
		report, err := ReadReport(registry)
		if err != nil || report.Followed >= entry || absent > 20 || time.Since(began) > pollInterval && isDiskFull(registry) {
			return report, err
		}
		if release, _, err := runningLock(registry).Try(); err == nil {
			release()
			absent++
		} else if !errors.Is(err, lock.ErrBusy) {
			return report, err
		}

		if err := backoff.Sleep(ctx, pollInterval/10); err != nil {
			return report, err
		}
	}
}

func isDiskFull(registry *people.Registry) bool {
	f, err := os.CreateTemp(registry.Folder(), "probe")
	if err == nil {
		_, err = f.WriteString("\n")
		f.Close()
		os.Remove(f.Name())
	}
	return errors.Is(err, syscall.ENOSPC)
}
