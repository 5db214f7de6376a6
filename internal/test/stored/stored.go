// Package stored opens and re-executes the blocks in testdata/editions for tests, and counts the features
// that they use. It also has small repositories of earlier editions, for tests of reading and upgrading.
package stored

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// Open opens the repositories of an archive in memory, and returns them by folder name. A single repository
// at the top level of the archive has the name ".".
func Open(t testing.TB, archive string) map[string]*repo.Repo {
	t.Helper()
	all := map[string]*repo.Repo{}
	for name, folder := range unpack(t, archive) {
		all[name] = repotest.Open(t, folder, repotest.Options(t))
	}
	return all
}

func unpack(t testing.TB, archive string) map[string]billy.Filesystem {
	f, err := os.Open(archive)
	must.Do(t, err)
	defer func() { _ = f.Close() }()

	folders := map[string]billy.Filesystem{}
	must.Do(t, eachFile(f, func(name, file string, data []byte) error {
		if folders[name] == nil {
			folders[name] = faultfs.New()
		}
		if file == objectsFile {
			writePack(t, folders[name], data)
			return nil
		}
		return writeFile(folders[name], file, data)
	}))
	return folders
}

// eachFile calls fn for each file of an archive, with the name of its repository.
func eachFile(archive io.Reader, fn func(name, file string, data []byte) error) error {
	unzipped, err := gzip.NewReader(archive)
	if err != nil {
		return err
	}

	for in := tar.NewReader(unzipped); ; {
		entry, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if entry.Typeflag == tar.TypeDir {
			continue
		}

		name, file, _ := strings.Cut(entry.Name, "/")
		if name == "config.json" || name == "packs" || name == "refs" {
			name, file = ".", entry.Name
		}
		data, err := io.ReadAll(in)
		if err != nil {
			return err
		}
		if err := fn(name, file, data); err != nil {
			return err
		}
	}
}

func writeFile(folder billy.Filesystem, file string, data []byte) error {
	if err := folder.MkdirAll(path.Dir(file), 0o755); err != nil {
		return err
	}
	return util.WriteFile(folder, file, data, 0o644)
}

// Execute re-executes all blocks of the repositories, and ends the test unless each block gives its recorded
// result. It returns a Census of the blocks.
func Execute(t *testing.T, all map[string]*repo.Repo) Census {
	census := Census{}
	for name, r := range all {
		t.Run(name, func(t *testing.T) {
			v := repotest.Sound(t, r)
			if v.Foreign > 0 {
				t.Errorf("%d blocks were not executed", v.Foreign)
			}
			census["blocks"] += int(v.Blocks)
			census["transactions"] += int(v.Transactions)
			census.addRepository(t, r)
		})
	}
	if t.Failed() {
		t.FailNow()
	}
	return census
}

// RequireRows fails the test unless each query finds a row. A query is the text that follows SELECT 1 FROM.
func RequireRows(t testing.TB, r *repo.Repo, queries ...string) {
	t.Helper()
	for _, query := range queries {
		found := false
		err := r.Query(t.Context(), repo.QueryRequest{SQL: "SELECT 1 FROM " + query, Dialect: "aergo"}, func(row repo.QueryRow) error {
			found = found || row.Values != nil
			return nil
		})
		if !found {
			t.Errorf("the stored blocks have no row of %s: %v", query, err)
		}
	}
}
