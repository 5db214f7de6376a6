package rpc

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// fakeLocks counts the requests that hold its locks.
type fakeLocks struct {
	isBusy   atomic.Bool
	held     atomic.Int32
	released chan bool
}

func serveFakeLocks(t *testing.T, repository string) (*fakeLocks, func()) {
	f := &fakeLocks{released: make(chan bool, 8)}
	stop, err := ServeRowLocks(t.Context(), repository, func(context.Context, ref.Name, [][]byte, time.Duration) (func(), error) {
		if f.isBusy.Load() {
			return nil, plumbing.ErrRowLocked
		}
		f.held.Add(1)
		return func() { f.held.Add(-1); f.released <- true }, nil
	})
	must.Do(t, err)
	t.Cleanup(stop)
	return f, stop
}

func TestACommandTakesTheRowLocksOfAllServers(t *testing.T) {
	repository := t.TempDir()
	derived := filepath.Join(repository, derivedFolder)
	first, stopFirst := serveFakeLocks(t, repository)
	second, stopSecond := serveFakeLocks(t, repository)
	wantHeld := func(a, b int32) {
		t.Helper()
		if first.held.Load() != a || second.held.Load() != b {
			t.Fatalf("held: %d and %d, want %d and %d", first.held.Load(), second.held.Load(), a, b)
		}
	}

	locks := findRowLocks(derived)
	release, err := locks(t.Context(), "master", nil, time.Minute)
	must.Do(t, err)
	wantHeld(1, 1)
	release()
	wantHeld(0, 0)

	second.isBusy.Store(true)
	if _, err := locks(t.Context(), "master", nil, time.Minute); !errors.Is(err, plumbing.ErrRowLocked) {
		t.Fatalf("a locked row: %v", err)
	}
	wantHeld(0, 0)

	stopSecond()
	release, err = locks(t.Context(), "master", nil, time.Minute)
	must.Do(t, err)
	wantHeld(1, 0)
	release()
	stopFirst()
	if _, err := os.Stat(filepath.Join(derived, rowLocksFolder)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the folder after the last server: %v", err)
	}
}

func TestAKilledCommandFreesItsRowLocks(t *testing.T) {
	repository := t.TempDir()
	server, _ := serveFakeLocks(t, repository)
	socket := filepath.Join(repository, derivedFolder, rowLocksFolder, "0", SocketFile)
	if info, err := os.Stat(socket); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Fatalf("the socket: %v, %v", info, err)
	}
	conn, err := requestLocks(t.Context(), socket, lockRequest{Patience: time.Minute})
	must.Do(t, err)
	must.Do(t, conn.Close())
	<-server.released
}

func TestTheRowLocksOfAKilledServerHoldUpNobody(t *testing.T) {
	repository := t.TempDir()
	derived := filepath.Join(repository, derivedFolder)
	folder := filepath.Join(derived, rowLocksFolder, "0")
	must.Do(t, os.MkdirAll(folder, 0o777))
	l, err := Listen(folder)
	must.Do(t, err)
	defer l.Close()
	socket := l.(*listener).Listener
	must.Do(t, socket.Close()) // its file stays
	if findRowLocks(derived) != nil {
		t.Fatal("a dead server has locks")
	}

	serveFakeLocks(t, repository)
	if !IsServed(folder) {
		t.Error("the next server has not replaced the socket")
	}
}
