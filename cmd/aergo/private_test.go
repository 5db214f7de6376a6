package main

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdHasContent checks that each PATH has a file that contains a sample of FILE, a file of random bytes:
// has-content FILE PATH...
func cmdHasContent(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: [!] has-content FILE PATH...")
	}
	const sampleBytes = 32
	content := []byte(ts.ReadFile(args[0]))
	for _, root := range args[1:] {
		found := false
		ts.Check(filepath.WalkDir(ts.MkAbs(root), func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			data, _ := os.ReadFile(name) // a daemon may have replaced the file
			for at := 0; at+sampleBytes <= len(content); at += 100_000 {
				found = found || bytes.Contains(data, content[at:at+sampleBytes])
			}
			return nil
		}))
		if found == neg {
			ts.Fatalf("%s has the content of %s: %v", root, args[0], found)
		}
	}
}

// cmdSignText signs a text with a fixed Ed25519 key, and sets SIGNER and SIGNATURE: sign-text TEXT
func cmdSignText(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: sign-text TEXT")
	}
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	ts.Setenv("SIGNER", hex.EncodeToString(private.Public().(ed25519.PublicKey)))
	ts.Setenv("SIGNATURE", hex.EncodeToString(ed25519.Sign(private, []byte(args[0]))))
}
