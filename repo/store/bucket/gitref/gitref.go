// Package gitref keeps a [bucket.Folder] in one ref of a git remote, by running the user's git.
//
// The tree of the ref's commit has the folder's root and exactly the parts that it refers to. The commit's ID
// is the root's tag, and a push with a lease is the conditional write. Each commit has the one before as its
// parent, so that git transfers only the difference, except for a commit that must forget the past.
//
// A bare repository on this machine, the mirror, holds what has been fetched. Processes share it.
package gitref

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"aergo/internal/atomicfile"
	"aergo/internal/gitcmd"
	"aergo/internal/hint"
	"aergo/repo/lock"
	"aergo/repo/store/bucket"
)

const (
	mirrorRef       = "refs/fetched" // the newest commit that the remote is known to have
	extractedFolder = "extracted"    // in the mirror: parts as plain files, since git reads only whole blobs
)

// Remote is a [bucket.Carrier].
type Remote struct {
	bucket.Unsupported
	at          Address
	isTemporary bool

	mu     sync.Mutex
	mirror string
	head   string            // the last commit whose tree is in blobs
	blobs  map[string]string // the ID of each object that has been listed or created, by name
}

// Open returns a remote without contacting it. The mirror is kept below cache, or is temporary if that is
// empty.
func Open(at Address, cache string) *Remote {
	r := &Remote{at: at, isTemporary: cache == "", blobs: map[string]string{}}
	if cache != "" {
		r.mirror = filepath.Join(cache, "git")
	}
	return r
}

// Close removes temporary files.
func (r *Remote) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isTemporary {
		_ = os.RemoveAll(r.mirror)
	} else {
		_ = os.RemoveAll(filepath.Join(r.mirror, extractedFolder)) // other processes extract theirs again
	}
}

// inMirror calls fn with the mirror created and locked.
func (r *Remote) inMirror(ctx context.Context, fn func() error) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mirror == "" {
		r.mirror, err = os.MkdirTemp("", "aergo-git-")
	} else {
		err = os.MkdirAll(r.mirror, 0o700)
	}
	if err != nil {
		return err
	}
	release, err := lock.NewFile(filepath.Join(r.mirror, "in-use"), "aergo").Acquire(ctx, nil)
	if err != nil {
		return err
	}
	defer release()

	_ = os.Remove(filepath.Join(r.mirror, mirrorRef+".lock")) // left by a git that was killed
	if _, err := os.Stat(filepath.Join(r.mirror, "objects")); errors.Is(err, fs.ErrNotExist) {
		if _, err := r.git(ctx, nil, "init", "--quiet", "--bare", "--template=", "--object-format=sha1"); err != nil {
			return r.explain(err)
		}
	}
	return fn()
}

// git runs a command in the mirror.
func (r *Remote) git(ctx context.Context, input []byte, args ...string) (string, error) {
	cmd := gitcmd.Command(ctx, append([]string{
		"--git-dir=" + r.mirror, "-c", "gc.autoDetach=false", "-c", "maintenance.autoDetach=false", "-c", "core.logAllRefUpdates=false",
		"-c", "core.compression=0", "-c", "core.bigFileThreshold=1m", // large parts are compressed already, and have no deltas
	}, args...)...)
	cmd.Stdin = bytes.NewReader(input)
	out, err := gitcmd.Output(cmd)
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return string(out), err
}

// Load implements bucket.Objects.
func (r *Remote) Load(ctx context.Context, name, tag string) (data []byte, now string, err error) {
	err = r.inMirror(ctx, func() error {
		if err := r.fetch(ctx); err != nil {
			return err
		}
		now = r.head
		if now == tag {
			return bucket.ErrUnchanged
		}
		data, err = r.read(ctx, name)
		return err
	})
	return data, now, err
}

func (r *Remote) read(ctx context.Context, name string) ([]byte, error) {
	if r.blobs[name] == "" {
		return nil, fmt.Errorf("%s: %w", name, bucket.ErrNotExist)
	}
	text, err := r.git(ctx, nil, "cat-file", "blob", r.blobs[name])
	return []byte(text), hint.With(err, "run the command again; if it still fails, delete the cache "+r.mirror)
}

// fetch updates the mirror, head and blobs. It returns bucket.ErrNotExist if the remote lacks the ref.
func (r *Remote) fetch(ctx context.Context) error {
	before, _ := r.git(ctx, nil, "rev-parse", "--quiet", "--verify", mirrorRef) // empty in a new mirror
	_, err := r.git(ctx, nil, "fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "--", r.at.url, "+"+r.at.ref+":"+mirrorRef)
	if mentions(err, "couldn't find remote ref") {
		return bucket.ErrNotExist
	} else if err != nil {
		return r.explain(err)
	}
	head, err := r.git(ctx, nil, "rev-parse", "--verify", mirrorRef)
	before, head = strings.TrimSpace(before), strings.TrimSpace(head)
	if err != nil || head == r.head {
		return err
	}

	if before != "" && before != head {
		if _, err := r.git(ctx, nil, "merge-base", "--is-ancestor", before, head); err != nil {
			r.prune(ctx)
		}
	}
	return r.list(ctx, head)
}

// list reads the tree of a commit. It refuses other people's files, which the next commit would remove.
func (r *Remote) list(ctx context.Context, commit string) error {
	tree, err := r.git(ctx, nil, "ls-tree", "-r", commit)
	if err != nil {
		return err
	}
	entry := regexp.MustCompile(`^100644 blob (\w+)\t(root|parts/\w+)$`)
	for _, line := range strings.Split(strings.TrimSpace(tree), "\n") {
		m := entry.FindStringSubmatch(line)
		if m == nil {
			return hint.With(fmt.Errorf("%s: %w: it has files that are not aergo's", r.at.ref, bucket.ErrOccupied),
				"name another ref after #, as in aergo share git+URL#prices")
		}
		r.blobs[m[2]] = m[1]
	}
	r.head = commit
	return nil
}

// prune removes from the mirror what the remote has forgotten, as far as it can.
func (r *Remote) prune(ctx context.Context) {
	_ = os.RemoveAll(filepath.Join(r.mirror, extractedFolder))
	_, _ = r.git(ctx, nil, "gc", "--quiet", "--prune=now")
}

// Range implements bucket.Objects.
func (r *Remote) Range(ctx context.Context, name string, at, sizeBytes int64) (data []byte, err error) {
	err = r.inMirror(ctx, func() error {
		path := filepath.Join(r.mirror, extractedFolder, name)
		if data, err = bucket.ReadRange(path, at, sizeBytes); err == nil {
			return nil
		}
		whole, err := r.read(ctx, name)
		if err != nil {
			return err
		}
		data = bytes.Clone(whole[min(at, int64(len(whole))):min(at+sizeBytes, int64(len(whole)))])
		if len(data) < len(whole) && os.MkdirAll(filepath.Dir(path), 0o700) == nil {
			_ = atomicfile.Commit(atomicfile.OS{}, path+".new", path, os.WriteFile(path+".new", whole, 0o600))
		}
		return nil
	})
	return data, err
}

// Create implements bucket.Carrier. The part stays in the mirror until a commit has it.
func (r *Remote) Create(ctx context.Context, name string, data []byte) (string, error) {
	return "", r.inMirror(ctx, func() error {
		id, err := r.git(ctx, data, "hash-object", "-w", "--no-filters", "--stdin")
		r.blobs[name] = strings.TrimSpace(id)
		return err
	})
}

// Commit implements bucket.Carrier.
func (r *Remote) Commit(ctx context.Context, c bucket.Commit) (id string, err error) {
	err = r.inMirror(ctx, func() error {
		if id, err = r.git(ctx, r.importScript(c), "fast-import", "--quiet"); err != nil {
			return err
		}
		id = strings.TrimSpace(id)
		if err := r.push(ctx, c.Tag, id); err != nil {
			return err
		}
		if _, err := r.git(ctx, nil, "update-ref", mirrorRef, id); err == nil && c.Forgets {
			r.prune(ctx)
		}
		return nil
	})
	return id, err
}

// importScript returns the input with which git fast-import makes a commit on no ref, and prints its ID.
func (r *Remote) importScript(c bucket.Commit) []byte {
	script := fmt.Appendf(nil, "commit refs/next\nmark :1\ncommitter aergo <aergo@localhost> %d +0000\ndata 6\naergo\n", time.Now().Unix())
	if c.Tag != "" && !c.Forgets {
		script = fmt.Appendf(script, "from %s\ndeleteall\n", c.Tag)
	}
	for hash := range c.Parts {
		script = fmt.Appendf(script, "M 100644 %s parts/%s\n", r.blobs["parts/"+hash], hash)
	}
	return fmt.Appendf(script, "M 100644 inline root\ndata %d\n%s\n\nget-mark :1\nreset refs/next\n", len(c.Root), c.Root)
}

// push moves the remote's ref to a commit, provided that it is at old, or absent if old is empty.
func (r *Remote) push(ctx context.Context, old, commit string) error {
	report, err := r.git(ctx, nil, "push", "--porcelain", "--no-follow-tags", "--recurse-submodules=no",
		"--force-with-lease="+r.at.ref+":"+old, "--", r.at.url, commit+":"+r.at.ref)
	switch {
	case err == nil:
		return nil
	case strings.Contains(report, "(stale info)"):
		return bucket.ErrRaced
	case !strings.Contains(report, "[remote rejected]"):
		return r.explain(err)
	case r.fetch(ctx) == nil && r.head != old: // servers have no common words for a lost race
		return bucket.ErrRaced
	case mentions(err, "cannot lock ref"):
		return fmt.Errorf("%w: %w", bucket.ErrBusy, err)
	}
	_, reason, _ := strings.Cut(report, "[remote rejected] ")
	return bucket.Reword(bucket.ErrRefused, "git: "+err.Error()+" "+gitcmd.FailureLine(reason),
		"the host must let you force-push "+r.at.ref+"; if it takes only branches, run aergo share git+URL#refs/heads/aergo")
}

// explain converts a failure to reach the remote to an error of package bucket.
func (r *Remote) explain(err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	kind := bucket.ErrNoResponse
	if mentions(err, "denied|authentication failed|could not read (username|password)|error: 40[13]|not found|not appear to be a git") {
		kind = bucket.ErrRefused
	}
	return bucket.Reword(kind, "git: "+err.Error(), "check that git is installed and has access, with git ls-remote URL")
}

// mentions reports whether err is a failure of git whose message matches a pattern.
func mentions(err error, pattern string) bool {
	failure := new(gitcmd.Error)
	return errors.As(err, &failure) && regexp.MustCompile("(?i)"+pattern).MatchString(failure.Stderr)
}
