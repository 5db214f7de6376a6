package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdUnpack unpacks the repositories and keys that an earlier release made into the story's folder: unpack
// RELEASE
func cmdUnpack(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: unpack RELEASE")
	}
	file, err := os.Open(filepath.Join("../../testdata/releases", args[0]+".tar.gz"))
	ts.Check(err)
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	ts.Check(err)
	for in := tar.NewReader(unzipped); ; {
		entry, err := in.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		ts.Check(err)
		path := ts.MkAbs(entry.Name)
		if entry.Typeflag == tar.TypeDir {
			ts.Check(os.MkdirAll(path, 0o755))
			continue
		}
		data, err := io.ReadAll(in)
		ts.Check(err)
		if name := filepath.Base(path); name == "config.json" || name == "files.json" { // paths of remotes and exports
			data = bytes.ReplaceAll(data, []byte(`"/srv/`), []byte(`"`+ts.MkAbs(".")+"/"))
		}
		ts.Check(os.MkdirAll(filepath.Dir(path), 0o755))
		ts.Check(os.WriteFile(path, data, entry.FileInfo().Mode().Perm()))
	}
}
