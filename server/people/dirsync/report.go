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

	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/server/people"
)

// Files in the folder of the book.
const (
	reportFile  = "ledgers.json"
	runningFile = "following" // locked while a daemon follows the registry
)

// Report says how far the repositories have followed the book.
type Report struct {
	Followed uint64    `json:"followed"` // the last change that all have taken, but for the troubles
	Troubles []Trouble `json:"troubles"`
}

// Trouble is something that a repository does not follow.
type Trouble struct {
	Repository string `json:"repository"`
	What       string `json:"what"`
}

func runningLock(registry *people.Registry) *lock.File {
	return lock.NewFile(filepath.Join(registry.Folder(), runningFile), "aergo daemon")
}

// announce tells other processes that the registry is followed.
func (s *sweeper) announce(ctx context.Context) (err error) {
	if s.release == nil {
		s.release, err = runningLock(s.registry).Acquire(ctx, nil)
	}
	return err
}

func (s *sweeper) resign() {
	if s.release != nil {
		s.release()
	}
}

// publish writes the report, if it has changed.
func (s *sweeper) publish() error {
	report := Report{Followed: s.roll.Last, Troubles: []Trouble{}}
	s.mu.Lock()
	for name, known := range s.known {
		for _, what := range known.troubles {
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

	text, err := json.Marshal(report)
	if err != nil {
		return err
	}
	if err := durable.Replace(durable.Disk(s.registry.Folder()), reportFile, text, 0o600); err != nil {
		return err
	}
	s.report = report
	return nil
}

// ReadReport returns what the daemon of a registry has reported last, and an empty report if none has.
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

// Await returns the report as soon as it includes a change, or an earlier one as soon as no daemon follows
// the book, or the disk is too full for a report.
func Await(ctx context.Context, registry *people.Registry, entry uint64) (Report, error) {
	tick := time.NewTicker(lookEvery / 10)
	defer tick.Stop()

	// A daemon takes the lock when it finds the registry's first entry, which may be this very moment.
	for absent, began := 0, time.Now(); ; {
		report, err := ReadReport(registry)
		if err != nil || report.Followed >= entry || absent > 20 || time.Since(began) > lookEvery && isDiskFull(registry) {
			return report, err
		}
		if release, _, err := runningLock(registry).Try(); err == nil {
			release()
			absent++
		} else if !errors.Is(err, lock.ErrBusy) {
			return report, err
		}

		select {
		case <-ctx.Done():
			return report, ctx.Err()
		case <-tick.C:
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
