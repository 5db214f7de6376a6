// Package inventory lists every file that aergo keeps in a repository's folder. Backups, encryption and fsck
// all go by this list, so a new file needs one line here, and one in docs/spec/formats.md.
package inventory

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// Traits says how a file is treated. A file without traits is encrypted and backed up, and the package that
// owns it checks it.
type Traits uint8

const (
	// Plain marks a file that is not read through the repository's encryption. It holds no data of users, or
	// its owner encrypts it.
	Plain Traits = 1 << iota
	// Local marks a file that no backup has: it can be made again, belongs to a running process, or must not
	// be copied.
	Local
	// Whole marks a small file that is replaced as a whole, so that all of it must be readable.
	Whole
	// JSON marks a Whole file that holds JSON.
	JSON
	// Foreign marks a file that aergo has not made. It is encrypted and backed up all the same.
	Foreign
)

// Has reports whether t has any of the given traits.
func (t Traits) Has(traits Traits) bool { return t&traits != 0 }

// DamagedSuffix ends the name of an unreadable file that a repair has set aside.
const DamagedSuffix = ".damaged"

const (
	number = "[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]"
	pack   = "pack-" + number
)

// list has the patterns of path.Match. A final slash stands for a folder with all that is in it.
var list = [...]struct {
	pattern string
	traits  Traits
}{
	{plumbing.ConfigFile, Plain}, // the key file takes its name
	{crypt.KeyFileCopy, Plain},
	{crypt.SealedConfig, 0},
	{plumbing.OperationsFile, 0},
	{plumbing.OperationsNote, Local},
	{plumbing.IntentFile, Local},
	{plumbing.IncomingFile, Local},
	{plumbing.UnexecutedFile, Whole | JSON},
	{plumbing.GitIgnoreFile, Plain | Local},
	{"erasing", Local},
	{"erasing-forms.json", Whole | JSON},
	{"unsent-erasure", 0},
	{"unsent-files.json", Whole | JSON},
	{"remote-tags.json", Whole | JSON},
	{plumbing.SightingsFile, Whole | JSON},
	{plumbing.SkipsNumbersFile, Plain | Local},
	{"maker", Plain},
	{"store", Plain},
	{"token-signer", Plain},
	{"*.shared", Plain},
	{"lock", Plain | Local},
	{"intake", Plain | Local},
	{"daemon.sock", Plain | Local},

	{"packs/" + pack + ".aergo", 0},
	{"packs/" + pack + ".idx", Local},
	{"contents/" + pack + ".aergo", 0},
	{"contents/" + pack + ".idx", Local},
	{"contents/collected", 0},
	{"contents/incomplete", 0},
	{"contents/last", 0},
	{"volumes/", Plain | Local},

	{"refs/HEAD", 0},
	{"refs/branches/*", 0},
	{"refs/tags/*", 0},
	{"refs/remotes/*/*", 0},
	{"pools/*/" + number, 0},
	{"pools/*/durable", 0},
	{"inboxes/*/" + number, 0},
	{"inboxes/*/durable", 0},
	{"drafts/*.draft", 0},
	{"published/*", 0},
	{"finality/*", 0},
	{"evidence/*", Whole},
	{"requests/*", 0}, // anybody may leave one, so a bad one is no damage

	{"network/journal", Local}, // a restored copy would lack votes that other nodes have received
	{"network/snapshot", 0},
	{"network/finality", 0},
	{"network/blocks", 0},
	{"network/keys", Whole},
	{"network/met", Whole | JSON},
	{"network/evidence/*", Whole},
	{plumbing.RestoredFile, Plain | Local},

	{"files/lock", Plain | Local},
	{"files/", Local},
	{"derived/", Plain | Local},
	{"spool/", Plain | Local},
	{"cache/", Plain | Local},
}

// Of returns the traits of a file, given its path in the repository's folder, with slashes. Of a folder, it
// tells only whether everything in it is Plain or Local.
func Of(name string) Traits {
	isHidden := strings.HasPrefix(path.Base(name), ".") && name != "."
	isLeftover := slices.Contains([]string{".tmp", ".new", DamagedSuffix}, path.Ext(name)) && !plumbing.HasRefName(name)
	for _, e := range list {
		isMatch, _ := path.Match(e.pattern, name)
		isBelow := strings.HasSuffix(e.pattern, "/") && strings.HasPrefix(name+"/", e.pattern)
		if name == e.pattern || isBelow || isMatch && !isHidden && !isLeftover {
			return e.traits
		}
	}
	if isHidden || isLeftover { // left by an interrupted write, or by a repair
		return Local
	}
	return Foreign
}

// Walk calls fn for each regular file in a folder, except for the files with one of the traits in skip. It
// follows symbolic links.
func Walk(folder billy.Filesystem, skip Traits, fn func(name string, info fs.FileInfo) error) error {
	var walk func(at string) error
	walk = func(at string) error {
		infos, err := durable.List(folder, at)
		if err != nil {
			if at != "" && errors.Is(err, fs.ErrNotExist) { // another process has just removed it
				return nil
			}
			return err
		}
		for _, info := range infos {
			name := path.Join(at, info.Name())
			if Of(name).Has(skip &^ Foreign) {
				continue
			}
			if info.Mode()&fs.ModeSymlink != 0 {
				if info, err = folder.Stat(name); err != nil {
					return err
				}
			}

			if info.IsDir() {
				err = walk(name)
			} else if durable.IsFile(info) {
				err = fn(name, info)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	return walk("")
}
