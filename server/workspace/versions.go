package workspace

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/format/docversion"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/server/gateway"
	"aergo/worktree/upload"
)

// versionList is a file that lists the versions of a table that one person has as files, newest first: those
// that they downloaded or uploaded.
//
// An upload needs the version that its file started from. Say Ann downloads a price of 20, Ben changes it to
// 24, and Ann uploads her file with other edits. Compared with the table, her file would set the price back
// to 20; compared with her download, she has not touched it.
//
// The list only proposes that version, and the preview shows the choice. So it is derived data, and errors
// are ignored.
type versionList struct {
	path   string        // empty if no list can be stored
	owners string        // the file that names everybody's lists for the table
	owner  string        // the person's name
	copies string        // the folder of the uploaded files
	cipher *crypt.Cipher // nil unless the repository is encrypted
}

// A versionClass is a group of versions of which a versionList keeps the newest. So looking at many
// downloads does not push out the base of a file that somebody keeps.
type versionClass struct {
	name string
	room int
}

func (x version) class() versionClass {
	switch {
	case !x.ReplacedBy.IsZero():
		return versionClass{"replaced", 5} // for an undo, or an older copy
	case x.Upload != "":
		return versionClass{"uploads", 5}
	case !x.Copy.IsZero():
		return versionClass{"parts", 5}
	}
	return versionClass{"downloads", 100} // they take no space
}

func versionsOf(v *gateway.Visit, table string) versionList {
	r := v.Repository().Inside()
	if r.Opts.DerivedPath == "" || v.RequireSignIn() != nil {
		return versionList{}
	}
	key := v.Who().Key
	name := object.Sum(append(key[:], table...)).String()
	folder := filepath.Join(r.Opts.DerivedPath, "downloads")
	return versionList{
		path: filepath.Join(folder, name), owners: filepath.Join(folder, object.Sum([]byte(table)).String()+".owners"),
		owner: v.Who().Name, copies: r.UploadedFilesPath(), cipher: r.Cipher(),
	}
}

// readOwners returns the people who have versions of the table, by the names of their lists.
func (l versionList) readOwners() map[string]string {
	owners := map[string]string{}
	stored, _ := os.ReadFile(l.owners)
	if data, err := l.cipher.Decrypt(stored); err == nil {
		_ = json.Unmarshal(data, &owners) // the next version adds its owner again
	}
	return owners
}

// readOthers returns the versions of other people, who may have passed their files on.
func (l versionList) readOthers() (all []version) {
	owners := l.readOwners()
	delete(owners, filepath.Base(l.path))
	for _, name := range slices.Sorted(maps.Keys(owners)) {
		other := l
		other.path = filepath.Join(filepath.Dir(l.path), name)
		for _, x := range other.read() {
			x.isOthers, x.owner = true, owners[name]
			all = append(all, x)
		}
	}
	return all
}

// version is an entry of a versionList.
//
// An upload replaces the version that it started from: compared with that one again, the file's edits of
// counters would count twice. Both facts hold only on a branch that has the upload's commit, and so not after
// an undo.
type version struct {
	Commit  object.Hash `json:"commit"`
	IsPlain bool        `json:"plain,omitempty"`  // see worktree.File
	IsPart  bool        `json:"part,omitempty"`   // the file has only the rows of a filter
	Upload  string      `json:"upload,omitempty"` // the file's name; empty for a download
	// Copy names the stored upload.Copy of a file that lacks rows or changes of Commit.
	Copy       object.Hash       `json:"copy,omitzero"`
	ReplacedBy object.Hash       `json:"replaced_by,omitzero"` // the commit of the next upload
	Stamp      docversion.Origin `json:"stamp,omitzero"`       // of a workbook
	// Spare counts the further files of this version, if it was downloaded more than once.
	Spare int `json:"spare,omitempty"`

	isOthers bool // see readOthers
	owner    string
}

// base returns the value of the parameter "base" that selects the version.
func (x version) base() string {
	if x.Copy.IsZero() {
		return x.Commit.String()
	}
	return "upload-" + x.Copy.String()
}

func (l versionList) read() (all []version) {
	stored, _ := os.ReadFile(l.path)
	data, err := l.cipher.Decrypt(stored)
	if err != nil {
		return nil
	}
	if json.Unmarshal(data, &all) == nil {
		return all
	}
	for line := range strings.FieldsSeq(string(data)) { // as release 0.6 wrote it
		text, isPlain := strings.CutSuffix(line, "+plain")
		if commit, err := object.ParseHash(text); err == nil {
			all = append(all, version{Commit: commit, IsPlain: isPlain})
		}
	}
	return all
}

// add puts a version at the front of the list. It takes the place of replaced, which may be nil.
func (l versionList) add(newest version, replaced *version) {
	if l.path == "" {
		return
	}
	kept := []version{newest}
	used := map[versionClass]int{newest.class(): 1}
	for _, old := range l.read() {
		if old.base() == newest.base() && old.IsPlain == newest.IsPlain && old.Upload == newest.Upload {
			if old.Upload == "" && old.ReplacedBy.IsZero() {
				kept[0].Spare = old.Spare + 1
			}
			continue
		}
		if replaced != nil && old == *replaced {
			if !old.ReplacedBy.IsZero() {
				old.Spare = max(old.Spare-1, 0)
			}
			old.ReplacedBy = newest.Commit
		}
		if used[old.class()] < old.class().room {
			used[old.class()]++
			kept = append(kept, old)
		} else if !old.Copy.IsZero() {
			_ = os.Remove(l.copyPath(old.Copy))
		}
	}
	text, _ := json.Marshal(kept) // cannot fail for plain data
	l.write(l.path, text)

	owners := l.readOwners()
	if _, ok := owners[filepath.Base(l.path)]; !ok {
		owners[filepath.Base(l.path)] = l.owner
		text, _ := json.Marshal(owners)
		l.write(l.owners, text)
	}
}

func (l versionList) write(path string, data []byte) {
	_ = os.MkdirAll(filepath.Dir(path), 0o777)
	_ = os.WriteFile(path, l.cipher.Encrypt(data), 0o666)
}

func (l versionList) copyPath(id object.Hash) string { return filepath.Join(l.copies, id.String()) }

// storeCopy stores the file of an upload, and returns its name for version.Copy.
func (l versionList) storeCopy(c *upload.Copy, commit object.Hash) object.Hash {
	data, err := c.Encode()
	id := object.Sum(slices.Concat([]byte(l.path), commit[:], data))
	if err == nil && l.path != "" {
		l.write(l.copyPath(id), data)
	}
	return id
}

// hasCopy reports whether the file of a version is there, or not needed. An erasure removes all.
func (l versionList) hasCopy(x version) bool {
	if x.Copy.IsZero() {
		return true
	}
	_, err := os.Stat(l.copyPath(x.Copy))
	return err == nil
}

// loadCopy returns the file of a version, or nil if its commit stands for it.
func (l versionList) loadCopy(x version) (*upload.Copy, error) {
	if x.Copy.IsZero() {
		return nil, nil
	}
	data, err := os.ReadFile(l.copyPath(x.Copy))
	if err != nil {
		return nil, err
	}
	if data, err = l.cipher.Decrypt(data); err != nil {
		return nil, err
	}
	return upload.DecodeCopy(data)
}
