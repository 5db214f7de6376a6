package main

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"io"

	"github.com/go-git/go-billy/v5/osfs"
	"github.com/rogpeppe/go-internal/testscript"

	"aergo/repo"
	"aergo/repo/store"
)

// cmdStores fails unless an object of a repository contains a text, compressed or not: stores FOLDER TEXT
func cmdStores(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: stores FOLDER TEXT")
	}
	ctx := storyOf(ts).ctx
	r, err := repo.Open(osfs.New(ts.MkAbs(args[0]+"/.aergo")), repo.Options{})
	ts.Check(err)
	defer r.Close()
	objects, err := r.Inside().OpenStore()
	ts.Check(err)

	var found []store.Info
	ts.Check(objects.Each(ctx, func(info store.Info) error {
		data, err := objects.Get(ctx, info.Hash)
		if bytes.Contains(data, []byte(args[1])) || bytes.Contains(zippedIn(data), []byte(args[1])) {
			found = append(found, info)
		}
		return err
	}))
	if neg != (len(found) == 0) {
		ts.Fatalf("it is in the objects %v", found)
	}
}

// zippedIn returns the contents of the ZIP entries that begin in data, such as those of a workbook's form.
func zippedIn(data []byte) (all []byte) {
	const restOfHeader = 26 // it ends with the lengths of two fields that follow it
	for _, entry := range bytes.Split(data, []byte("PK\x03\x04"))[1:] {
		if len(entry) < restOfHeader {
			continue
		}
		start := restOfHeader + int(binary.LittleEndian.Uint16(entry[22:])) + int(binary.LittleEndian.Uint16(entry[24:]))
		content, _ := io.ReadAll(flate.NewReader(bytes.NewReader(entry[min(start, len(entry)):]))) // it may be cut off
		all = append(all, content...)
	}
	return all
}
