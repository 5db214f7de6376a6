package main

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
	"aergo/internal/test/repotest"
	"aergo/repo/durable"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
)

// cmdSecret fails if a file below a folder contains a text, or is not encrypted: secret FOLDER TEXT
func cmdSecret(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: secret FOLDER TEXT")
	}
	leaks, err := repotest.Leaks(durable.Disk(ts.MkAbs(args[0])), args[1])
	ts.Check(err)
	if neg != (len(leaks) > 0) {
		ts.Fatalf("leaks: %q", leaks)
	}
}

// cmdHolds fails unless a file below a folder contains a text: holds FOLDER TEXT
func cmdHolds(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: holds FOLDER TEXT")
	}
	found, err := filesWith(ts.MkAbs(args[0]), args[1])
	ts.Check(err)
	if neg != (len(found) == 0) {
		ts.Fatalf("it is in %q", found)
	}
}

func filesWith(folder, text string) (found []string, err error) {
	err = filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		data, err := os.ReadFile(path)
		if strings.Contains(string(data), text) {
			found = append(found, path)
		}
		return err
	})
	return found, err
}

// TestEncryptedStoreStaysUsableAndLeaksNoPlaintext encrypts a repository in an object store while another
// machine is connected to it.
func TestEncryptedStoreStaysUsableAndLeaksNoPlaintext(t *testing.T) {
	const cell = "Qx7secretZk9"
	server, d := objectstore.New(t), newRunner(t)
	store := "s3://" + objectstore.Bucket + "/prices?endpoint=" + server.URL
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	holders := func() (names []string) {
		for _, name := range server.Names() {
			if bytes.Contains(server.Content(name), []byte(cell)) {
				names = append(names, name)
			}
		}
		return names
	}

	scan := make([]byte, 300_000) // incompressible, so the cell stays visible
	_, _ = rand.Read(scan)
	copy(scan[1000:], cell)
	must.Do(t, os.WriteFile(filepath.Join(d.folder, "scan.bin"), scan, 0o644))
	d.must("init", "--store", store, "one")
	d.must("init", "--store", store, "two")
	d.must("-C", "one", "sql", "CREATE TABLE t (id INT PRIMARY KEY, word TEXT); CREATE INDEX ON t (word); INSERT INTO t VALUES (1, '"+cell+"')")
	d.must("-C", "one", "file", "put", "../scan.bin", "--to", "scan.bin")
	d.must("-C", "one", "commit", "-m", "First")
	d.must("-C", "one", "sql", "SELECT id FROM t WHERE word > 'A'")
	if len(holders()) == 0 {
		t.Fatal("the search does not find the cell in a plain store")
	}

	for _, verb := range []string{"on", "rotate"} {
		d.must("-C", "one", "encryption", verb)
		d.must("-C", "two", "put", "t", "2", "word="+cell+verb)
		d.must("-C", "two", "commit", "-m", cell)
		if out := d.must("-C", "one", "sql", "SELECT count(*) AS n FROM t WHERE word > 'A'"); out != "n\n2\n" {
			t.Errorf("after %s: %q", verb, out)
		}
	}
	d.must("-C", "one", "gc")
	if out := d.must("-C", "one", "gc", "--keep", "1"); !strings.HasPrefix(out, "Pruned 3 commits") {
		t.Errorf("pruning: %q", out)
	}
	d.must("-C", "two", "put", "t", "3", "word="+cell)
	d.must("-C", "two", "commit", "-m", "After pruning")
	d.must("-C", "one", "fsck")
	d.must("clone", store, "three", "--no-files")

	at, err := bucket.ParseAddress(store)
	must.Do(t, err)
	files := backend.OpenBucket(at, "", nil)
	defer files.Close()
	inStore, err := repotest.Leaks(files, cell)
	inClone, cloneErr := repotest.Leaks(durable.Disk(filepath.Join(d.folder, "three", ".aergo")), cell)
	local, localErr := filesWith(filepath.Join(d.folder, "one", ".aergo"), cell)
	must.Do(t, errors.Join(err, cloneErr, localErr))
	if leaks := slices.Concat(holders(), inStore, inClone, local); len(leaks) > 0 {
		t.Errorf("the cell can be read: %q", leaks)
	}
}

func TestEncryptingFailsWhileThePlainObjectsRemain(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	server, d := objectstore.New(t), newRunner(t)
	isReadable := func() bool {
		return slices.ContainsFunc(server.Names(), func(name string) bool { return bytes.Contains(server.Content(name), []byte("Zq8Kw3Vj5")) })
	}
	d.must("init", "--store", "s3://"+objectstore.Bucket+"/p?endpoint="+server.URL, "one")
	scan := make([]byte, 300_000) // incompressible, so the text stays visible
	_, _ = rand.Read(scan)
	copy(scan[1000:], "Zq8Kw3Vj5")
	must.Do(t, os.WriteFile(filepath.Join(d.folder, "scan.bin"), scan, 0o644))
	d.mustAll("-C one file put ../scan.bin --to scan.bin; -C one commit -m scan")

	server.Strict = true
	d.wantFailure(problem.ExitNotPermitted, "old objects remain readable", "-C one encryption on")
	d.mustAll("-C one put t y n=1; -C one commit -m usable")
	if !isReadable() {
		t.Fatal("the search does not find the text in the old objects")
	}

	server.Strict = false
	d.mustAll("-C one encryption rotate")
	if isReadable() {
		t.Error("the hint has not removed the old objects")
	}
}
