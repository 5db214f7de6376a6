package plumbing_test

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/branch/wal"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
)

func crc(s string) uint32 { return crc32.Checksum([]byte(s), crc32.MakeTable(crc32.Castagnoli)) }

// laterFrame returns a pool or inbox frame whose header claims a later format version.
func laterFrame() string {
	payload := string(object.AppendUint(object.AppendUint(object.AppendArray(object.AppendArray(nil, 1), 2), 23), 3))
	head := binary.BigEndian.AppendUint32(nil, uint32(len(payload)))
	return string(binary.BigEndian.AppendUint32(head, crc(payload))) + payload
}

// A file that a later version has written is reported as too new rather than as damaged, and is left
// untouched.
func TestLaterFormatsAreNoDamage(t *testing.T) {
	const entry = `{"version":2,"n":9,"refs":[{"name":"branches/master","mode":"new"}]}`
	const branchFile = "refs/branches/master"
	for _, test := range []struct {
		file  string
		later func(now string) string
	}{
		{"config.json", func(now string) string {
			return strings.Replace(now, `"version": 4`, `"version": 5`, 1)
		}},
		{"config.json", func(now string) string { return strings.Replace(now, `"edition": 4`, `"edition": 5`, 1) }},
		{"oplog", func(now string) string { return now + fmt.Sprintf("%08x %s\n", crc(entry), entry) }},
		{"intent", func(string) string { return fmt.Sprintf("%08x %s", crc(entry), entry) }},
		{branchFile, func(now string) string {
			now = strings.Replace(now[:strings.LastIndex(now, "crc ")], "aergo-ref 1", "aergo-ref 2", 1) + "more -\n"
			return now + fmt.Sprintf("crc %08x\n", crc(now))
		}},
		{"pools/master/00000009", func(string) string { return laterFrame() }},
		{"inboxes/master/00000001", func(string) string { return laterFrame() }},
		{"packs/pack-00000001.aergo", func(now string) string {
			head := now[:7] + "\x03" + now[8:20]
			return head + string(binary.BigEndian.AppendUint32(nil, crc(head))) + now[24:]
		}},
	} {
		t.Run(test.file, func(t *testing.T) {
			folder := faultfs.New()
			opts := repotest.Options(t)
			r, err := repo.Init(t.Context(), folder, opts)
			must.Do(t, err)
			repotest.Put(t, r, "a", "n", 1)
			must.Do(t, r.Close())
			now, _ := util.ReadFile(folder, test.file)
			written := test.later(string(now))
			must.Do(t, util.WriteFile(folder, test.file, []byte(written), 0o644))
			err = useAll(t, folder, opts)
			if !errors.Is(err, object.ErrLater) {
				t.Errorf("error is %v", err)
			}
			for _, damage := range []error{oplog.ErrDamaged, wal.ErrDamaged, ref.ErrDamaged, store.ErrCorrupt} {
				if errors.Is(err, damage) {
					t.Errorf("it is said to be damaged: %v", err)
				}
			}
			if after, err := util.ReadFile(folder, test.file); err != nil || string(after) != written {
				t.Errorf("it is changed, %v", err)
			}
		})
	}
}

// useAll opens a repository and runs operations that together use all its files. It returns the first error.
func useAll(t *testing.T, folder billy.Filesystem, opts repo.Options) error {
	t.Helper()
	r, err := repo.Open(folder, opts)
	if err != nil {
		return err
	}
	defer r.Close()
	if _, err := r.ApplyLines(t.Context(), repotest.Lines(`{"op":"put","table":"t","key":"b","fields":{"n":1}}`)); err != nil {
		return err
	}
	if _, err := r.Commit(t.Context(), repo.CommitRequest{Message: "work"}); err != nil {
		return err
	}
	_, err = r.SubmitLines(t.Context(), repotest.Lines(`{"op":"put","table":"t","key":"c","fields":{"n":1}}`), repo.SubmitRequest{})
	return err
}

// Unknown settings survive every rewrite of the configuration.
func TestUnknownSettingsStay(t *testing.T) {
	folder := faultfs.New()
	opts := repotest.Options(t)
	r, err := repo.Init(t.Context(), folder, opts)
	must.Do(t, err)
	must.Do(t, r.Close())
	now, err := util.ReadFile(folder, "config.json")
	must.Do(t, err)
	set := strings.Replace(string(now), "{", `{"colours": {"rows": [1, 2.50]}, "zeal": null,`, 1)
	must.Do(t, util.WriteFile(folder, "config.json", []byte(set), 0o644))
	r, err = repo.Open(folder, opts)
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })
	must.Do(t, r.AddRemote(t.Context(), "origin", "elsewhere"))
	_, err = r.Undo(t.Context())
	must.Do(t, err)
	must.Do(t, r.AddRemote(t.Context(), "other", "elsewhere"))
	after, err := util.ReadFile(folder, "config.json")
	must.Do(t, err)
	var all map[string]any
	must.Do(t, json.Unmarshal(after, &all))
	if got := fmt.Sprint(all["colours"], all["remotes"]); got != "map[rows:[1 2.5]] map[other:elsewhere]" ||
		!strings.Contains(string(after), "2.50") {
		t.Errorf("settings are %s", after)
	}
	if zeal, there := all["zeal"]; !there || zeal != nil {
		t.Errorf("settings are %s", after)
	}
}
