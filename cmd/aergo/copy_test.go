package main

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/gitserver"
	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
)

// emptyStores returns the addresses of an empty bucket and, if git is installed, an empty git remote.
func emptyStores(t *testing.T) []string {
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	places := []string{"s3://" + objectstore.Bucket + "/prices?endpoint=" + objectstore.New(t).URL}
	if gitserver.HasGit(t) {
		places = append(places, "git+"+gitserver.New(t).URL)
	}
	return places
}

func TestEncryptedOriginArrivesWholeAtEveryKindOfPlace(t *testing.T) {
	d := newRunnerWithNoise(t)
	d.mustAll("-C a encryption on; -C a tag v1; -C a share ../hub; -C a proposals rule master --approvals 1")
	d.mustAll("-C a put t y n=1; -C a commit -m Proposed; -C a propose")

	from := "hub"
	for _, to := range append(append([]string{"site://site"}, emptyStores(t)...), "hub.backup", "back") {
		d.must("copy", from, to)
		d.wantFailure(problem.ExitNo, "exists", "copy hub "+to)
		from = to
	}
	d.mustAll("clone back b; -C b verify --all; -C back fsck; -C b file get noise --to ../got; -C b get t x --at v1")
	for line, want := range map[string]string{"proposals": "Proposed", "proposals rule master": "1 approval"} {
		if got := d.must(strings.Fields("-C b " + line)...); !strings.Contains(got, want) {
			t.Errorf("aergo %s prints %s", line, got)
		}
	}
	if stranger := newRunner(t); stranger.run(t.Context(), "clone", filepath.Join(d.folder, "back")) == 0 {
		t.Error("the copy needs no key")
	}
}

func TestPeopleOfAServedRepositoryCanPushToItsCopyInAStore(t *testing.T) {
	for _, place := range emptyStores(t) {
		d, ben := newRunner(t), newRunner(t)
		d.mustAll("init a; -C a put t x n=0; -C a commit -m First")
		d.must("-C", "a", "directory", "add", "ben", "--grant", "write", "--key", strings.TrimSpace(ben.must("directory", "key")))
		d.mustAll("-C a backup ../a.backup; backup restore a.backup " + place)
		ben.mustAll("clone " + place + " .; incr t x n=1; commit -m More; push")
	}
}

// The damage is found only after all files are written, so the copy is as far along as a killed one can be.
func TestCopyThatFailsAtItsEndLeavesNoRepository(t *testing.T) {
	d := newRunnerWithNoise(t)
	d.must("copy", "a", "intact")
	pack := filepath.Join(d.folder, "a", ".aergo", "contents", "pack-00000001.aergo")
	data, err := os.ReadFile(pack)
	must.Do(t, err)
	data[len(data)/2] ^= 0xff
	must.Do(t, os.WriteFile(pack, data, 0o666))

	for _, place := range append(emptyStores(t), "folder", "a.backup") {
		d.wantFailure(problem.ExitIntegrity, "", "copy a "+place)
		if d.run(t.Context(), "clone", place, "b") == 0 {
			t.Errorf("%s has a repository", place)
		}
		d.must("copy", "intact", place)
	}
}

func TestOnlyOneOfSimultaneousCopiesArrives(t *testing.T) {
	for _, place := range append(emptyStores(t), filepath.Join(t.TempDir(), "hub")) {
		runners := []*runner{newRunnerWithNoise(t), newRunnerWithNoise(t), newRunnerWithNoise(t)}
		codes := make([]int, len(runners))
		var copying sync.WaitGroup
		for i, d := range runners {
			copying.Go(func() { codes[i] = d.run(t.Context(), "copy", "a", place) })
		}
		copying.Wait()

		winners := 0
		for i, d := range runners {
			if codes[i] == 0 {
				winners++
				d.mustAll("clone " + place + " b; -C b verify --all; -C a remote add copy " + place + "; -C a fetch copy")
			}
		}
		if winners != 1 {
			t.Errorf("the copies to %s end with %v", place, codes)
		}
	}
}
