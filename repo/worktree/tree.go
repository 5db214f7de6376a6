package worktree

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/formats"
	"aergo/contract/table/spelling"
	"aergo/contract/value"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/state/key"
)

var (
	// ErrPath says that a file cannot be tied to a table because of where it is.
	ErrPath = errors.New("file cannot be a working file")
	// ErrUntied says that no table is tied to a file.
	ErrUntied = errors.New("file is no working file")
	// ErrDisputed says that cells have changed in the file and in the table.
	ErrDisputed = errors.New("cells have changed in the file and in the table")
	// ErrMostRows says that a file has lost most of its rows.
	ErrMostRows = errors.New("file has lost most of its rows")
	// ErrZeros says that keys have lost zeros in front, as spreadsheets do with numbers.
	ErrZeros = spelling.ErrZeros
	// ErrKey says that no column is known to be a table's key.
	ErrKey = errors.New("no column is known to be the key")
)

const (
	ownFolder  = "files"      // in the repository's folder
	recordFile = "files.json" // in ownFolder
	lockFile   = "lock"       // likewise
	version    = 1            // of the record
	// keptPast is how many earlier states of a file are remembered, so that it comes back as it was.
	keptPast = 3
)

// Tree is the working files of one repository. It is not safe for concurrent use; several processes
// wait for each other.
type Tree struct {
	door   repo.Door
	root   *os.Root // the folder that holds the repository
	own    *os.Root // what is remembered of the files
	lock   lock.Lock
	record record
	text   []byte // of the record, as it was read or written last
	// Own says that the tables have changed by the user's dropping their own edits, which may be made again.
	Own   bool
	found map[string]*edits // what has been compared already, by path

	seen      map[string]Stamp    // what files were like when they were read, by path
	edition   *uint64             // of the repository; nil until it is asked for
	tieRows   map[string][]byte   // of the table of ties, by path, as they were read last
	elsewhere map[string]*os.Root // folders of files that do not lie below root
}

// record is what a clone remembers of its files. Others never see it.
type record struct {
	Version int                 `json:"version"`
	None    bool                `json:"none,omitempty"`    // this clone has no working files
	Files   map[string]*written `json:"files"`             // by path
	Exports map[string]export   `json:"exports,omitempty"` // files elsewhere that were written once, by absolute path
	Erased  []string            `json:"erased,omitempty"`  // tags of erasures that the lists of changes follow
}

// written is what is remembered of one file.
type written struct {
	Table string   `json:"table"`
	Copy  string   `json:"copy"`            // name of the content that was written or taken in last
	Since []string `json:"since,omitempty"` // names of lists of what aergo has changed in it, the newest first
	Bytes int64    `json:"bytes"`           // size and time of the file when it held that
	Time  int64    `json:"time"`            // in nanoseconds since 1970
	// Columns are those that the table had then: the name that the file has, by the name of the fields in rows.
	Columns  map[string]string `json:"columns"`
	Disputed []Cell            `json:"disputed,omitempty"`
	Shows    place             `json:"shows"` // when the table was as the copy
	Reading  Reading           `json:"reading"`
	// Past are copies of earlier blocks, the newest first.
	Past []past    `json:"past,omitempty"`
	Form formState `json:"form,omitzero"`
	// Rows names what is known of the copy's rows, if the file shows no key.
	Rows string `json:"rows,omitempty"`
	// Ahead names the list of edits that the file held besides the copy's rows when aergo wrote it last.
	Ahead string `json:"ahead,omitempty"`
	// Open says that the oldest step in Since went into a file that somebody had just saved.
	Open bool `json:"open,omitempty"`
	// Was has the names that columns had when somebody saved the file last, where aergo has written others since.
	Was map[string]string `json:"was,omitempty"`
	// Intent is nil unless a table or a file is being changed.
	Intent *intent `json:"intent,omitempty"`
}

// past is what a file held when its table was as in a block.
type past struct {
	Block   string  `json:"block"`
	Copy    string  `json:"copy"`
	Reading Reading `json:"reading"`
}

// Open returns the working files beside a repository, the folder at path, whose door is open.
// command is who others see holding the lock.
func Open(door repo.Door, repository, command string) (*Tree, error) {
	root, err := os.OpenRoot(filepath.Dir(repository))
	if err != nil {
		return nil, err
	}
	t := &Tree{door: door, root: root, record: record{Version: version, Files: map[string]*written{}}, found: map[string]*edits{}, elsewhere: map[string]*os.Root{}}
	t.seen = map[string]Stamp{}
	own := filepath.Join(repository, ownFolder)
	t.lock = lock.NewFile(filepath.Join(own, lockFile), command)
	if t.own, err = os.OpenRoot(own); err == nil {
		err = t.load()
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

// load reads the record as it is now.
func (t *Tree) load() error {
	data, err := t.own.ReadFile(recordFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	r := record{Files: map[string]*written{}}
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err == nil && r.Version > version {
		err = fmt.Errorf("record of working files: %w: version %d, this program reads version %d", object.ErrLater, r.Version, version)
	}
	if err == nil {
		t.record, t.text, t.found = r, data, map[string]*edits{}
		clear(t.seen)
		t.forgetGone()
	}
	return err
}

// acquire takes the lock, behind which nobody else changes the record, and reads that again.
func (t *Tree) acquire(ctx context.Context) (release func(), err error) {
	if err := t.begin(); err != nil {
		return nil, err
	}
	release, err = t.lock.Acquire(ctx, nil)
	if err != nil {
		return nil, err
	}
	if err = t.load(); err == nil {
		err = t.settle(ctx)
	}
	if err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// Close closes the folders, and leaves the door open.
func (t *Tree) Close() error {
	err := t.root.Close()
	for _, folder := range t.elsewhere {
		err = errors.Join(err, folder.Close())
	}
	if t.own != nil {
		err = errors.Join(err, t.own.Close())
	}
	return err
}

// Known says whether the clone remembers any files.
func (t *Tree) Known() bool { return len(t.record.Files) > 0 }

// Forget has this clone show no tables as files from now on. Those that are there stay.
func (t *Tree) Forget() error {
	release, err := t.acquire(context.Background())
	if err != nil {
		return err
	}
	defer release()
	t.record.None, t.record.Files = true, map[string]*written{}
	return t.save()
}

// Erased forgets what others have changed in the files, in which erased values could be, if there are tags of erasures
// that it does not know. The files have been written since.
func (t *Tree) Erased(tags []string) error {
	if !t.Known() || slices.Equal(t.record.Erased, tags) {
		return nil
	}
	release, err := t.acquire(context.Background())
	if err != nil {
		return err
	}
	defer release()
	for _, f := range t.record.Files {
		f.Since, f.Past, f.Ahead = nil, nil, ""
	}
	t.record.Erased = tags
	return t.save()
}

// begin makes the folder of what is remembered.
func (t *Tree) begin() error {
	if t.own != nil {
		return nil
	}
	repository, err := t.root.OpenRoot(".aergo")
	if err != nil {
		return err
	}
	err = repository.Mkdir(ownFolder, 0o755)
	if err == nil || errors.Is(err, fs.ErrExist) {
		t.own, err = repository.OpenRoot(ownFolder)
	}
	return errors.Join(err, repository.Close())
}

// save writes the record, and removes contents that no file has any more.
func (t *Tree) save() error {
	if err := t.begin(); err != nil {
		return err
	}
	data, err := json.MarshalIndent(t.record, "", "\t")
	if err != nil {
		return err
	}
	data = append(data, '\n')
	if err := replace(t.own, recordFile, data); err != nil {
		return err
	}
	t.text = data
	used := map[string]bool{recordFile: true, lockFile: true}
	for _, w := range t.record.Files {
		w.uses(used)
	}
	folder, err := t.own.Open(".")
	if err != nil {
		return err
	}
	names, err := folder.Readdirnames(-1)
	for _, name := range names {
		if !used[name] {
			err = errors.Join(err, t.own.Remove(name))
		}
	}
	return errors.Join(err, folder.Close())
}

// uses marks the names of the contents that are kept for a file.
func (w *written) uses(used map[string]bool) {
	for _, name := range append([]string{w.Copy, w.Ahead, w.Rows}, w.Since...) {
		used[name] = true
	}
	for _, p := range w.Past {
		used[p.Copy] = true
	}
	if w.Intent != nil && w.Intent.Then != nil {
		w.Intent.Then.uses(used)
	}
}

// replace writes a file that appears whole or not at all.
func replace(in *os.Root, name string, data []byte) error {
	temp := path.Join(path.Dir(name), "."+path.Base(name)+".new")
	f, err := in.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = in.Rename(temp, name)
	}
	if err != nil {
		return errors.Join(err, in.Remove(temp))
	}
	return nil
}

// ties returns the tables of the working files, by path.
func (t *Tree) ties(ctx context.Context) (map[string]string, error) {
	ties := map[string]string{}
	t.tieRows = map[string][]byte{}
	err := t.door.Rows(ctx, repo.TiesTable, "", func(row repo.Row) error {
		shows, _ := table.Lookup(row.Data, repo.TieField)
		path, err := key.Decode(row.Tuple)
		if name, ok := value.AsText(shows); ok && err == nil && len(path) == 1 {
			ties[path[0].String()], t.tieRows[path[0].String()] = string(name), slices.Clone(row.Data)
		}
		return err
	})
	if errors.Is(err, repo.ErrNoTable) || errors.Is(err, repo.ErrOtherTable) {
		err = nil
	}
	t.withElsewhere(ties)
	return ties, err
}

// paths returns the paths of ties in order.
func paths[T any](of map[string]T) []string { return slices.Sorted(maps.Keys(of)) }

// check says whether a path from a repository may be written to: below the folder, outside of the
// repository, through no link, and to a table's kind of file.
func (t *Tree) check(name string) error {
	refuse := func(why string) error { return fmt.Errorf("%s: %w: %s", name, ErrPath, why) }
	if formatOf(name) == "" {
		return refuse("only CSV, TSV, JSON, JSON lines, XLSX and ODS files are")
	}
	if isElsewhere(name) && t.record.Files[name] != nil {
		return checkElsewhere(name)
	}
	if !filepath.IsLocal(name) || path.Clean(name) != name || strings.ContainsAny(name, "\\:") {
		return refuse("it is not below the folder of the repository")
	}
	for part := name; part != "."; part = path.Dir(part) {
		if strings.HasPrefix(path.Base(part), ".") {
			return refuse(path.Base(part) + " begins with a dot")
		}
		info, err := t.root.Lstat(part)
		if err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return refuse(part + " is a link")
		}
		if err == nil && part == name && !info.Mode().IsRegular() {
			return refuse("it is no ordinary file")
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// formatOf returns the format of a working file, by its name; empty if it can be none.
func formatOf(name string) string {
	if strings.EqualFold(path.Ext(name), ".txt") {
		return csvName
	}
	if f := formats.OfFile(name); f != nil && formats.CanEdit(f.Name()) {
		return f.Name()
	}
	return ""
}

// Path returns the path by which a repository knows a file, given an absolute one. That of a file elsewhere stays as it is.
func (t *Tree) Path(absolute string) (string, error) {
	folder, err := filepath.EvalSymlinks(t.root.Name())
	if err != nil {
		return "", err
	}
	if at, linkErr := filepath.EvalSymlinks(filepath.Dir(absolute)); linkErr == nil {
		absolute = filepath.Join(at, filepath.Base(absolute))
	}
	name, err := filepath.Rel(folder, absolute)
	if err != nil {
		return "", fmt.Errorf("%s: %w: %w", absolute, ErrPath, err)
	}
	if !filepath.IsLocal(name) {
		return absolute, checkElsewhere(absolute)
	}
	name = filepath.ToSlash(name)
	return name, t.check(name)
}

// tableNameOf returns the name that a table gets from its file.
func tableNameOf(name string) string {
	base := strings.TrimSuffix(path.Base(name), path.Ext(name))
	return cmp.Or(strings.Trim(base, " ."), "table")
}
