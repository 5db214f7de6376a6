package fromgit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/formats"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/worktree"
)

var (
	// ErrNotEmpty says that a ledger has work of its own already.
	ErrNotEmpty = errors.New("the ledger is not empty")
	// ErrNoData says that a git repository has no file that can be a table.
	ErrNoData = errors.New("no data files were found")
)

// Request says what of a git repository becomes a ledger.
type Request struct {
	Folder string   // of the git repository; or a bundle, or what git clone takes else
	Files  []string // paths of the data files; none for all that the newest commit has
	Keys   map[string][]string
	// Progress is called after each commit, if it is not nil.
	Progress func(done, total int)
}

// Done counts what has become of a git repository.
type Done struct {
	Commits  int       `json:"commits"` // of git
	Blocks   uint64    `json:"blocks"`  // on the branch that is checked out
	Branches int       `json:"branches"`
	Tags     int       `json:"tags"`
	Tables   []string  `json:"tables"`
	Branch   string    `json:"branch"`
	Skipped  []Skip    `json:"skipped"`
	Keys     []Key     `json:"keys"` // in the order of the tables
	LeftOut  []LeftOut `json:"left_out"`
}

// Key says which columns name the rows of a table.
type Key struct {
	File    string   `json:"file"`
	Table   string   `json:"table"`
	Columns []string `json:"key"`
	Found   bool     `json:"key_found"` // nobody has stated it
}

// LeftOut is a file that nobody has asked for, and that has become no table since no key was found in it.
type LeftOut struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
}

// Skip says how many revisions of a file were no table, and why the first was none.
type Skip struct {
	File      string `json:"file"`
	Revisions int    `json:"revisions"`
	Commit    string `json:"commit"`
	Reason    string `json:"reason"`
}

// dataFile is a file whose revisions are those of a table.
type dataFile struct {
	path, table, format string
	key                 []string
	keyFound            bool
	last                map[string]string // id in git of what each block's table was read from, by the block
	skip                *Skip
}

// importer makes one ledger.
type importer struct {
	ctx    context.Context
	git    *source
	door   repo.Door
	files  []*dataFile
	left   []LeftOut
	lines  map[string]ref.Name    // branch that each commit becomes a part of
	blocks map[string]object.Hash // that each commit has become
	at     ref.Name               // branch that is checked out
	made   map[ref.Name]bool
	root   object.Hash
}

// Import turns a git repository into the history of an empty ledger.
func Import(ctx context.Context, door repo.Door, req Request) (*Done, error) {
	st, err := door.Status(ctx)
	if err != nil {
		return nil, err
	}
	if st.Height > 0 || st.Pending > 0 {
		return nil, ErrNotEmpty
	}
	git, err := open(ctx, req.Folder)
	if err != nil {
		return nil, err
	}
	defer git.close()
	im := &importer{
		ctx: ctx, door: door, git: git,
		blocks: map[string]object.Hash{}, at: st.Branch, made: map[ref.Name]bool{st.Branch: true}, root: st.Head,
	}
	commits, err := im.git.commits()
	if err != nil {
		return nil, err
	}
	pointers, err := im.git.pointers()
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(pointers, func(p pointer) bool { return !p.tag }) {
		if out, err := git.run("for-each-ref", "--count=1", "--format=%(refname:lstrip=3)", "refs/remotes"); err == nil && len(out) > 0 {
			return nil, fmt.Errorf("%s: %w: it has branches of a remote alone; git checkout %s makes one of its own", req.Folder, ErrNoData, strings.TrimSpace(string(out)))
		}
	}
	if len(commits) == 0 || len(pointers) == 0 {
		return nil, fmt.Errorf("%s: %w: it has no commits", req.Folder, ErrNoData)
	}
	if err := im.choose(req, pointers[0].commit); err != nil {
		return nil, err
	}
	im.lines = linesOf(commits, pointers)
	for i, c := range commits {
		if err := im.take(c); err != nil {
			return nil, fmt.Errorf("commit %.8s of git: %w", c.id, err)
		}
		if req.Progress != nil {
			req.Progress(i+1, len(commits))
		}
	}
	return im.finish(pointers, len(commits), st.Branch)
}

// choose finds out which files become which tables, as they are in the newest commit.
func (im *importer) choose(req Request, newest string) error {
	paths := req.Files
	if len(paths) == 0 {
		all, err := im.git.list(newest)
		if err != nil {
			return err
		}
		paths = slices.DeleteFunc(all, func(p string) bool { return formatOf(p) == "" })
	}
	taken := map[string]bool{}
	var fault error
	for _, p := range paths {
		_, data, err := im.git.file(newest, p)
		if err != nil {
			return err
		}
		if data == nil {
			return fmt.Errorf("%s: %w: the newest commit does not have it", p, ErrNoData)
		}
		f := &dataFile{path: p, table: strings.TrimSuffix(path.Base(p), path.Ext(p)), format: formatOf(p), last: map[string]string{}, key: req.Keys[p]}
		if taken[f.table] {
			f.table = strings.ReplaceAll(strings.TrimSuffix(p, path.Ext(p)), "/", "-")
		}
		taken[f.table] = true
		if f.key == nil {
			key, err := worktree.Reading{Format: f.format}.FindKey(data, f.table)
			if err != nil {
				if len(req.Files) > 0 {
					return fmt.Errorf("%s: %w", p, err)
				}
				fault = errors.Join(fault, fmt.Errorf("%s: %w", p, err))
				im.left = append(im.left, LeftOut{p, err.Error()})
				continue
			}
			f.key, f.keyFound = []string{key}, true
		}
		im.files = append(im.files, f)
	}
	if len(im.files) == 0 {
		return errors.Join(fmt.Errorf("%s: %w", req.Folder, ErrNoData), fault)
	}
	return nil
}

// formatOf returns the format of a file of text that may be a table, by its name; empty for all others.
func formatOf(name string) string {
	if f := formats.OfFile(name); f != nil && slices.Contains([]string{"csv", "tsv", "json", "jsonl"}, f.Name()) {
		return f.Name()
	}
	return ""
}

// merged begins the names of branches for commits that no branch of git leads to by first parents.
const merged = "merged-"

// linesOf gives each commit the branch whose first parents it is among; a commit is on one branch only.
func linesOf(commits []commit, pointers []pointer) map[string]ref.Name {
	parent := map[string]string{}
	for _, c := range commits {
		if len(c.parents) > 0 {
			parent[c.id] = c.parents[0]
		}
	}
	lines := map[string]ref.Name{}
	follow := func(id string, name ref.Name) {
		for ; id != "" && lines[id] == ""; id = parent[id] {
			lines[id] = name
		}
	}
	for _, p := range pointers {
		if !p.tag {
			follow(p.commit, nameOf(p.name))
		}
	}
	for i := len(commits) - 1; i >= 0; i-- {
		follow(commits[i].id, ref.Name(fmt.Sprint(merged, i+1)))
	}
	return lines
}

// nameOf returns the name that a branch or tag of git has here.
func nameOf(name string) ref.Name {
	clean := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || strings.ContainsRune(`\:~^?*[]{}@"'<>|`, r) {
			return '-'
		}
		return r
	}, name)
	return ref.Name(clean)
}

// take makes of a commit what it has changed in data files: a merge, a batch, both or nothing.
func (im *importer) take(c commit) error {
	from := im.root
	if len(c.parents) > 0 {
		from = im.blocks[c.parents[0]]
	}
	changed := false
	for _, f := range im.files {
		id, _, err := im.git.file(c.id, f.path)
		if err != nil {
			return err
		}
		changed = changed || id != f.last[from.String()]
	}
	var others []object.Hash
	for _, p := range c.parents[min(1, len(c.parents)):] {
		if b := im.blocks[p]; b != from && b != im.root {
			others = append(others, b)
		}
	}
	if !changed && len(others) == 0 {
		im.blocks[c.id] = from
		return nil
	}
	if err := im.checkout(im.lines[c.id], from); err != nil {
		return err
	}
	head := from
	for _, b := range others {
		done, err := im.door.Merge(im.ctx, repo.MergeRequest{Source: b.String(), Mode: object.ModeOurs, Message: limited(c.message)})
		if err != nil && !errors.Is(err, repo.ErrNothing) {
			return err
		}
		if err == nil {
			head = done.Block
		}
	}
	pending := false
	read := map[*dataFile]string{}
	for _, f := range im.files {
		id, some, err := im.update(f, c)
		if err != nil {
			return err
		}
		read[f], pending = id, pending || some
	}
	if pending {
		done, err := im.door.Commit(im.ctx, repo.CommitRequest{Message: limited(c.message), Author: authorOf(c.author), Date: c.date})
		if err != nil {
			return err
		}
		head = done.Block
	}
	im.blocks[c.id] = head
	for f, id := range read {
		f.last[head.String()] = id
	}
	return nil
}

// checkout continues a branch, or begins it at a block.
func (im *importer) checkout(name ref.Name, from object.Hash) error {
	if im.made[name] {
		if im.at == name {
			return nil
		}
		im.at = name
		_, err := im.door.Checkout(im.ctx, name)
		return err
	}
	im.made[name], im.at = true, name
	_, err := im.door.CheckoutNew(im.ctx, name, from.String())
	return err
}

// update makes a table what a file is in a commit. It returns the file's id in git, and whether anything is pending.
func (im *importer) update(f *dataFile, c commit) (id string, pending bool, err error) {
	id, data, err := im.git.file(c.id, f.path)
	if err != nil {
		return "", false, err
	}
	if data == nil {
		n, err := im.empty(f.table)
		return "", n > 0, err
	}
	done, err := im.door.Import(im.ctx, bytes.NewReader(data), repo.ImportRequest{
		Table: f.table, Format: f.format, Key: f.key, AddColumns: true, DeleteMissing: true,
	})
	if err != nil {
		if im.ctx.Err() != nil {
			return "", false, err
		}
		if f.skip == nil {
			f.skip = &Skip{File: f.path, Commit: c.id, Reason: err.Error()}
		}
		f.skip.Revisions++
		return id, false, nil
	}
	gone, err := im.dropColumns(f.table, done.Columns)
	return id, done.Transactions > 0 || gone, err
}

// dropColumns drops the columns of a table that its file no longer has.
func (im *importer) dropColumns(name string, has []format.Column) (bool, error) {
	schema, err := im.door.Schema(im.ctx, name, "")
	if err != nil || schema == nil {
		return false, err
	}
	var gone []string
	for _, c := range schema.Columns {
		if !slices.ContainsFunc(has, func(h format.Column) bool { return h.Name == c.Name }) {
			gone = append(gone, c.Name)
		}
	}
	if len(gone) == 0 {
		return false, nil
	}
	_, err = im.door.ChangeSchema(im.ctx, repo.SchemaChange{Table: name, Drop: gone})
	return err == nil, err
}

// empty deletes the rows of a table whose file is gone, and returns their number.
func (im *importer) empty(name string) (int, error) {
	var all [][]table.Spec
	err := im.door.Rows(im.ctx, name, "", func(row repo.Row) error {
		all = append(all, []table.Spec{{Code: table.Del, Table: name, Key: row.Key}})
		return nil
	})
	if errors.Is(err, repo.ErrNoTable) {
		return 0, nil
	}
	if err != nil || len(all) == 0 {
		return 0, err
	}
	_, err = im.door.Apply(im.ctx, "import-git", all)
	return len(all), err
}

// finish makes the branches and tags that are left, and removes those that only merges needed.
func (im *importer) finish(pointers []pointer, commits int, first ref.Name) (*Done, error) {
	out := &Done{Commits: commits, Skipped: []Skip{}, LeftOut: append([]LeftOut{}, im.left...)}
	main := nameOf(pointers[0].name)
	for _, p := range pointers {
		name, head := nameOf(p.name), im.blocks[p.commit]
		var err error
		switch {
		case p.tag:
			if _, err = im.door.CreateTag(im.ctx, name, head.String(), ""); errors.Is(err, ref.ErrExists) {
				_, err = im.door.CreateTag(im.ctx, "tag-"+name, head.String(), "")
			}
			out.Tags++
		case !im.made[name]:
			_, err = im.door.CreateBranch(im.ctx, name, head.String())
			im.made[name] = true
			fallthrough
		default:
			out.Branches++
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.name, err)
		}
	}
	if _, err := im.door.Checkout(im.ctx, main); err != nil {
		return nil, err
	}
	for name := range im.made {
		if unused := name == first && name != main && !slices.ContainsFunc(pointers, func(p pointer) bool { return nameOf(p.name) == name }); unused || strings.HasPrefix(string(name), merged) {
			if _, err := im.door.DeleteBranch(im.ctx, name, true); err != nil {
				return nil, err
			}
		}
	}
	st, err := im.door.Status(im.ctx)
	if err != nil {
		return nil, err
	}
	out.Branch, out.Blocks = string(st.Branch), st.Height
	for _, f := range im.files {
		out.Tables = append(out.Tables, f.table)
		out.Keys = append(out.Keys, Key{f.path, f.table, f.key, f.keyFound})
		if f.skip != nil {
			out.Skipped = append(out.Skipped, *f.skip)
		}
	}
	return out, nil
}

// limited returns a message that a batch can have.
func limited(message string) string {
	if len(message) > object.MaxMessageBytes {
		message = strings.ToValidUTF8(message[:object.MaxMessageBytes], "")
	}
	return strings.ToValidUTF8(message, "\uFFFD")
}

// authorMostBytes bounds the name of an author.
const authorMostBytes = 100

func authorOf(name string) string {
	name = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(name, "\uFFFD")))
	if len(name) > authorMostBytes {
		name = strings.ToValidUTF8(name[:authorMostBytes], "")
	}
	return name
}
