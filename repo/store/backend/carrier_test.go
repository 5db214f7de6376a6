package backend

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/gitserver"
	"aergo/internal/test/must"
	"aergo/repo/durable"
	"aergo/repo/store/bucket"
)

func TestCarrierAddressesAreParsedAndUnsafeOnesRefused(t *testing.T) {
	for typed, want := range map[string]string{
		"git+https://host/a/b.git/": "b", "git+git@host:b.git": "b", "git+host:/a/b": "b", "git+ssh://git@[::1]:22/b": "b",
		"git+../a b#c": "c", "git+--upload-pack=x": "--upload-pack=x", "git+git://host/b#refs/heads/gh-pages": "b", "site://a/b": "b",
	} {
		if at, err := ParseStored(Expand(typed, t.TempDir())); err != nil || NameOf(at) != want {
			t.Errorf("%s: %q, %v", typed, NameOf(at), err)
		}
	}
	for _, typed := range []string{
		"git+", "site://", "git+ext::sh -c x", "git+ext://host/a", "git+https::ext://a/b", "git+--upload-pack=x://a", "git+-oProxyCommand=x:a",
		"git+ssh://-oProxyCommand=x/a", "git+ssh://-o@host/a", "git+ssh://%2Do@host/a", "git+host:-a", "git+host:22/a", "git+ssh://host/a%0Ab",
		"git+https://host", "git+https:///a", "git+https://ghp_secret@host/a", "git+ssh://a:secret@host/a", "git+https://host/a?secret",
		"git+https://host/a#x:refs/heads/main", "git+https://host/a#*", "git+https://host/a#../heads/main",
	} {
		if _, err := ParseStored(Expand(typed, "/")); !errors.Is(err, bucket.ErrAddress) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", typed, err)
		}
	}
}

// eachCarrier runs a test with a function that opens one place anew, and one that returns all its objects.
func eachCarrier(t *testing.T, test func(open func() *bucket.FS, dump func() string)) {
	for _, prefix := range gitserver.Carriers() {
		folder := t.TempDir()
		dump := func() (all string) {
			names, _ := filepath.Glob(filepath.Join(folder, "parts", "*"))
			for _, name := range append(names, filepath.Join(folder, "root")) {
				data, _ := os.ReadFile(name)
				all += string(data)
			}
			return all
		}
		if prefix == "git+" {
			gitserver.Git(t, folder, "init", "--bare")
			dump = func() string {
				gitserver.Git(t, folder, "gc", "--prune=now")
				return gitserver.Git(t, folder, "cat-file", "--batch", "--batch-all-objects")
			}
		}
		test(func() *bucket.FS {
			return OpenBucket(bucket.Address{Carrier: Expand(prefix+folder, "")}, t.TempDir(), nil)
		}, dump)
	}
}

func TestPurgeDropsBytesThatShareAPart(t *testing.T) {
	eachCarrier(t, func(open func() *bucket.FS, dump func() string) {
		files := open()
		must.Do(t, files.Whole(t.Context(), "", func() error {
			for i := range 300 { // so many files are bundled, and listed in a table
				must.Do(t, util.WriteFile(files, strconv.Itoa(i), fmt.Appendf(nil, "<value %d>", i), 0o666))
			}
			return nil
		}))
		if !strings.Contains(dump(), "<value 7>") {
			t.Fatal("the test cannot see values")
		}

		must.Do(t, files.Remove("7"))
		must.Do(t, files.Purge(t.Context()))
		if strings.Contains(dump(), "<value 7>") {
			t.Error("the removed file is still there")
		}
		if data, err := util.ReadFile(open(), "8"); string(data) != "<value 8>" {
			t.Errorf("its neighbour is %q, %v", data, err)
		}
	})
}

func TestCarrierKeepsNothingOfALostRace(t *testing.T) {
	eachCarrier(t, func(open func() *bucket.FS, dump func() string) {
		slow := open()
		err := slow.Whole(t.Context(), "", func() error {
			must.Do(t, durable.Replace(open(), "file", []byte("winner"), 0o666))
			return util.WriteFile(slow, "file", bytes.Repeat([]byte("<loser>"), 10_000), 0o666)
		})
		must.Do(t, slow.Close())
		if !errors.Is(err, bucket.ErrConflict) || strings.Contains(dump(), "<loser>") {
			t.Errorf("the loser's write is there, or its error is %v", err)
		}
	})
}
