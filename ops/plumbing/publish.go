package plumbing

import (
	"context"
	"errors"
	"os"
	"path"
	"slices"
	"strings"

	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store/bucket"
)

// Remote-tracking branches show only the blocks that this repository has exchanged with a named remote. Other
// repositories get blocks without leaving such a trace: they clone, fetch, follow a link, or receive a
// bundle. So before a branch head leaves the repository, it is recorded as a publication: an empty file in
// PublishedFolder, named after the branch and the head.
//
// Readers take no lock, so recording races with a command that rewinds the branch. The reader writes its file
// and then checks that no operation has begun (ReadConsistent). The writer announces its operation (the
// intent) and then lists the files. At least one of the two sees the other: either the rewind is refused, or
// the reader starts again and hands out the new head.
//
// In a git remote or a site each record costs a push. So a change that another repository makes there records
// its heads in its own push (see Repository.Batch), and a reader writes only after a commit in a folder of
// init --store.

// publication records that a branch head has been sent to another repository.
type publication struct {
	branch  string // see publicationKey
	head    object.Hash
	pushing bool // a push is under way, or its outcome is unknown
	linked  bool // the record has no head, and says only that a link follows the branch
}

const (
	pushingSuffix = ".pushing"
	linkedSuffix  = ".linked"
)

// publicationKey returns the text that identifies a branch in file names. It is derived from the branch's ID
// rather than from its name, which a later branch may reuse.
func publicationKey(b ref.Branch) string { return b.ID.String()[:16] }

func (p publication) file() string {
	if p.linked {
		return path.Join(PublishedFolder, p.branch+linkedSuffix)
	}
	name := path.Join(PublishedFolder, p.branch+"-"+p.head.String())
	if p.pushing {
		name += pushingSuffix
	}
	return name
}

// publications returns the branch heads that are recorded as sent to other repositories. Each is recorded in
// the name of a file in PublishedFolder; files with other names are ignored.
func (r *Repository) publications() (all []publication, _ error) {
	names, err := durable.Names(r.FS, PublishedFolder)
	for _, name := range names {
		name, pushing := strings.CutSuffix(name, pushingSuffix)
		key, digits, _ := strings.Cut(name, "-")
		if head, err := object.ParseHash(digits); err == nil {
			all = append(all, publication{branch: key, head: head, pushing: pushing})
		}
	}
	return all, Ignore(err, os.ErrNotExist)
}

// Publish calls the function read on a consistent view, as ReadConsistent does. It records that the heads of
// the branches that this function returns may have reached other repositories. From then on the blocks of
// these branches can be dropped only by force.
func (r *Repository) Publish(ctx context.Context, read func() ([]ref.Branch, error)) error {
	return r.editPublications(ctx, func(known []publication) (edit publicationEdit, err error) {
		// The published heads in known were listed before this call of read. So a head that read returns can
		// replace only an earlier head in that list, never a later head.
		branches, err := read()
		current := make(map[string]publication, len(branches))
		for _, b := range branches {
			current[publicationKey(b)] = publication{branch: publicationKey(b), head: b.Head}
		}

		recorded := map[string]bool{}
		for _, p := range known {
			now, ok := current[p.branch]
			switch {
			case p == now:
				recorded[p.branch] = true
			case ok:
				edit.remove = append(edit.remove, p)
			}
		}
		for _, b := range branches {
			if !recorded[publicationKey(b)] {
				edit.add = append(edit.add, current[publicationKey(b)])
			}
		}
		if edit.add == nil && r.isCarried() { // an outdated record is not worth a push
			edit.remove = nil
		}
		return edit, err
	})
}

// MarkLinked records that another ledger's link follows a branch. Like Publish, it gives up silently if the
// folder cannot be written.
func (r *Repository) MarkLinked(ctx context.Context, b ref.Branch) error {
	if r.IsLinked(b) {
		return nil
	}
	return r.editPublications(ctx, func([]publication) (publicationEdit, error) {
		return publicationEdit{add: []publication{{branch: publicationKey(b), linked: true}}}, nil
	})
}

// IsLinked reports whether MarkLinked has recorded that another ledger's link follows the branch.
func (r *Repository) IsLinked(b ref.Branch) bool {
	_, err := r.FS.Stat(publication{branch: publicationKey(b), linked: true}.file())
	return err == nil
}

// BeginPush returns the checked-out branch, and records that it is about to be pushed. The caller calls
// withdraw if the remote has certainly refused the push. After a crash or a lost answer the record stays,
// because the remote may have merged the branch.
func (r *Repository) BeginPush(ctx context.Context) (b ref.Branch, withdraw func(), err error) {
	var added []publication
	err = r.editPublications(ctx, func(known []publication) (edit publicationEdit, err error) {
		b, err = r.CurrentBranch(ctx)
		if err != nil {
			return edit, err
		}
		edit.add = recordPush(known, b)
		added = append(added, edit.add...)
		return edit, nil
	})
	withdraw = func() {
		_ = r.editPublications(ctx, func([]publication) (publicationEdit, error) { return publicationEdit{remove: added}, nil })
	}
	return b, withdraw, err
}

// EndPush is called after a branch's head has been pushed successfully. It removes the records of the
// branch's earlier pushes whose heads are ancestors of the pushed head.
func (r *Repository) EndPush(ctx context.Context, pushed ref.Branch) {
	_ = r.editPublications(ctx, func(known []publication) (edit publicationEdit, _ error) {
		edit.add = recordPush(known, pushed) // a concurrent push of the same head may have been withdrawn
		for _, p := range known {
			if !p.pushing || p.branch != publicationKey(pushed) || p.head == pushed.Head {
				continue
			}
			if superseded, _ := r.IsAncestor(ctx, p.head, pushed.Head); superseded {
				edit.remove = append(edit.remove, p)
			}
		}
		return edit, nil
	})
}

// recordPush returns the record ([publication]) that the head of b is being pushed to another repository. It
// returns nothing if known already records that head.
func recordPush(known []publication, b ref.Branch) []publication {
	if slices.ContainsFunc(known, func(p publication) bool { return p.branch == publicationKey(b) && p.head == b.Head }) {
		return nil
	}
	return []publication{{branch: publicationKey(b), head: b.Head, pushing: true}}
}

type publicationEdit struct{ add, remove []publication }

// editPublications updates the records of which branch heads have been sent to other repositories. It calls
// plan on a consistent view, as ReadConsistent does, and stores the edit that plan returns. Errors in storing
// are ignored, so that a repository on a full or read-only disk can still be cloned. Likewise a reader waits
// for a writer only as long as Limits.Patience allows.
func (r *Repository) editPublications(ctx context.Context, plan func(known []publication) (publicationEdit, error)) error {
	isObjectStore := !r.IsDurableWhenSynced()
	needsLock := false
	run := func(store bool) error {
		known, _ := r.publications()
		edit, err := plan(known)
		if err != nil || len(edit.add)+len(edit.remove) == 0 || !r.Capabilities().DecidesAlone {
			return err // delegates never drop a block
		}
		needsLock = !store
		if store {
			r.storePublications(edit, len(known) == 0)
		}
		return nil
	}
	if err := r.ReadConsistent(ctx, func() error { return run(!isObjectStore) }); err != nil || !needsLock {
		return err
	}

	// In an object store, readers cannot see a writer's announcement that it has begun an operation. Also, a
	// write outside the lock would commit the unfinished change of another goroutine. So take the lock.
	limited, cancel := context.WithTimeout(ctx, r.Opts.Limits.Patience)
	defer cancel()
	for {
		unlock, err := r.Opts.Lock.Acquire(limited, nil)
		if err != nil {
			return ctx.Err()
		}
		storeErr := r.Atomically(ctx, func() error {
			err = run(true)
			return err
		})
		unlock()

		// In a git remote or a site the lock keeps no writer out, and the winner may have dropped the head.
		if !errors.Is(storeErr, bucket.ErrConflict) || limited.Err() != nil {
			return err
		}
	}
}

// storePublications adds and removes the files in PublishedFolder that edit lists. It removes files only
// after the added files, which replace them, are durable.
func (r *Repository) storePublications(edit publicationEdit, isNewFolder bool) {
	for _, p := range edit.add {
		f, err := r.FS.OpenFile(p.file(), os.O_WRONLY|os.O_CREATE, 0o666)
		if err != nil || f.Close() != nil {
			return
		}
	}
	if len(edit.add) > 0 && durable.Folder(r.FS, PublishedFolder) != nil {
		return
	}
	if isNewFolder {
		_ = durable.Folder(r.FS, ".")
	}
	for _, p := range edit.remove {
		_ = r.FS.Remove(p.file())
	}
}
