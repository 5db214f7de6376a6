package worktree

import (
	"bytes"
	"encoding/binary"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
)

// This file reads the files that spreadsheets keep beside a file while they have it open: ~$NAME of
// Excel, and .~lock.NAME# of LibreOffice and OnlyOffice.
//
// It never writes or removes one, and does not judge whether the program that made it still runs: that may be
// on another machine.

// Holder is who has a file open.
type Holder struct {
	Lock string // name of the lock file, without its folder
	Who  string // printable; empty if the lock file does not tell
}

// mostBytes is how much of a lock file is read.
const mostBytes = 1024

// Of returns who has the file at a path open, and false if nobody has.
func Of(in fs.FS, name string) (Holder, bool) {
	folder, base := path.Split(name)
	for _, kind := range []struct {
		lock string
		who  func([]byte) string
	}{{".~lock." + base + "#", inLibreOffice}, {"~$" + base, inExcel}} {
		info, err := fs.Stat(in, folder+kind.lock)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		var data []byte
		if f, err := in.Open(folder + kind.lock); err == nil { // Excel may let nobody read it
			data, _ = io.ReadAll(io.LimitReader(f, mostBytes))
			_ = f.Close()
		}
		who := strings.Map(func(r rune) rune {
			if !unicode.IsPrint(r) {
				return -1
			}
			return r
		}, kind.who(data))
		return Holder{kind.lock, strings.TrimSpace(who)}, true
	}
	return Holder{}, false
}

// inLibreOffice reads NAME,LOGIN,HOST,TIME,PROFILE; in which a backslash stands before commas that belong to
// a part.
func inLibreOffice(data []byte) string {
	parts := strings.Split(strings.NewReplacer(`\\`, `\`, `\,`, ",", `\;`, ";", ",", "\x00").Replace(string(data)), "\x00")
	if len(parts) < 3 {
		return ""
	}
	who := strings.TrimSpace(parts[0])
	if who == "" {
		who = parts[1]
	}
	if who == "" || parts[2] == "" {
		return who
	}
	return who + " on " + parts[2]
}

// inExcel reads a name that stands twice, each time behind its length: in the code page of Windows, and from
// byte 55 on in UTF-16.
func inExcel(data []byte) string {
	const wide = 55
	if len(data) > wide+2 {
		if n := int(binary.LittleEndian.Uint16(data[wide:])); n > 0 && wide+2+2*n <= len(data) {
			var units []uint16
			for pair := range slices.Chunk(data[wide+2:wide+2+2*n], 2) {
				units = append(units, binary.LittleEndian.Uint16(pair))
			}
			return string(utf16.Decode(units))
		}
	}
	if len(data) == 0 || int(data[0]) >= len(data) {
		return ""
	}
	return string(bytes.ToValidUTF8(data[1:1+int(data[0])], []byte("?")))
}
