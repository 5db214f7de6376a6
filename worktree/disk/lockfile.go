package disk

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"aergo/repo/durable"
)

// Spreadsheets create a lock file beside an open file: ~$NAME for Excel, and .~lock.NAME# for LibreOffice and
// OnlyOffice. aergo only reads these. It cannot check whether their program still runs, since that may be on
// another machine.

// Holder identifies the user who has a file open.
type Holder struct {
	Lock string // name of the lock file, without its folder
	Who  string // printable; empty if the lock file names nobody
}

// maxLockFileBytes is the number of bytes of a lock file that are read.
const maxLockFileBytes = 1024

// findLockHolder returns the user who has the named file open, and false if it has no lock file.
func findLockHolder(in fs.FS, name string) (Holder, bool) {
	folder, base := path.Split(name)
	for _, kind := range []struct {
		lock string
		who  func([]byte) string
	}{{".~lock." + base + "#", parseLibreOfficeLock}, {"~$" + base, parseExcelLock}} {
		info, err := fs.Stat(in, folder+kind.lock)
		if err != nil || !durable.IsFile(info) {
			continue
		}
		var data []byte
		if f, err := in.Open(folder + kind.lock); err == nil { // Excel may deny all access to it
			data, _ = io.ReadAll(io.LimitReader(f, maxLockFileBytes))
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

// parseLibreOfficeLock returns the user from NAME,LOGIN,HOST,TIME,PROFILE; in which a backslash escapes
// commas.
func parseLibreOfficeLock(data []byte) string {
	parts := strings.Split(strings.NewReplacer(`\\`, `\`, `\,`, ",", `\;`, ";", ",", "\x00").Replace(string(data)), "\x00")
	if len(parts) < 3 {
		return ""
	}
	who := cmp.Or(strings.TrimSpace(parts[0]), parts[1])
	if who == "" || parts[2] == "" {
		return who
	}
	return who + " on " + parts[2]
}

// parseExcelLock returns the user's name, which is stored twice with a length prefix: in the Windows code
// page, and in UTF-16 from byte 55.
func parseExcelLock(data []byte) string {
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
