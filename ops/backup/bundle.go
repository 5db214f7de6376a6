package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// BundleKind is the kind of the archives that are bundles.
const BundleKind = "bundle"

// BundleResult describes a bundle.
type BundleResult struct {
	Branches []ref.Branch
	Tags     []ref.Tag
	Objects  uint64
	Bytes    int64
}

// BundleFor writes branches, and all tags in their history, to a single file from which others can clone,
// fetch and pull. If no branch is named, it includes all branches.
//
// The bundle is encrypted for recipients, if there are any. The bundle of an encrypted repository is always
// encrypted, and the repository's recipients can open it too. The bundle gets its own data key, which
// decrypts nothing else.
func BundleFor(
	ctx context.Context, r *plumbing.Repository, fs billy.Filesystem, name string, recipients []string, branches ...ref.Name,
) (out BundleResult, err error) {
	const suffix = ".objects" // names the temporary folder for the bundle
	defer func() { err = errors.Join(err, util.RemoveAll(fs, name+suffix)) }()
	if err := util.RemoveAll(fs, name+suffix); err != nil {
		return out, err
	}
	folder, err := fs.Chroot(name + suffix)
	if err != nil {
		return out, err
	}
	b := bundleJob{repo: r, to: folder}
	recipients = append(r.Cipher().Recipients(), recipients...)
	if len(recipients) > 0 {
		cipher := crypt.New(recipients...)
		if err := cipher.Save(folder, crypt.Complete); err != nil {
			return out, err
		}
		b.to = cipher.WrapFolder(folder)
	}
	if err := b.run(ctx, branches); err != nil {
		return out, err
	}
	out = b.out
	w, err := CreateArchive(fs, name, BundleKind, r.Opts.Clock())
	if err != nil {
		return out, err
	}
	names, err := listFiles(folder)
	for _, file := range names {
		if err == nil {
			err = b.addFile(w, file)
		}
	}
	if err != nil {
		return b.out, errors.Join(err, w.Abort())
	}
	return b.out, w.Close()
}

// bundleJob assembles a bundle as a repository in a temporary folder.
type bundleJob struct {
	repo *plumbing.Repository
	to   billy.Filesystem
	out  BundleResult
}

func (b *bundleJob) addFile(w *ArchiveWriter, name string) error {
	f, err := crypt.Stored(b.to).Open(name)
	if err != nil {
		return err
	}
	size, err := fileSize(f)
	if err == nil {
		err = w.Add(name, f, size)
	}
	b.out.Bytes += size
	return errors.Join(err, f.Close())
}

func (b *bundleJob) run(ctx context.Context, names []ref.Name) error {
	r := b.repo
	if err := walk.EnsureExecuted(ctx, r); err != nil {
		return err
	}
	if _, err := r.Ledger(ctx); err != nil {
		return err
	}
	var head ref.Head
	if err := r.Publish(ctx, func() (_ []ref.Branch, err error) {
		if head, err = r.Refs.Head(ctx); err == nil {
			b.out.Branches, err = b.selectBranches(ctx, names)
		}
		return b.out.Branches, err
	}); err != nil {
		return err
	}
	c := r.Config()
	c.Remotes = nil
	if err := b.copyObjects(ctx, c.DirectoryHead()); err != nil {
		return err
	}
	folder, err := b.to.Chroot(plumbing.RefsFolder)
	if err != nil {
		return err
	}
	refs := ref.NewStore(folder)
	for _, br := range b.out.Branches {
		if err := refs.SetBranch(ctx, ref.Branch{}, br); err != nil {
			return err
		}
	}
	for _, t := range b.out.Tags {
		if err := refs.SetTag(ctx, ref.Tag{}, t); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(b.out.Branches, func(br ref.Branch) bool { return br.Name == head.Branch }) {
		head = ref.Head{Branch: b.out.Branches[0].Name}
	}
	if err := refs.SetHead(ctx, ref.Head{}, head); err != nil {
		return err
	}
	return plumbing.WriteConfig(b.to, c)
}

// selectBranches returns the branches that are named, or all.
func (b *bundleJob) selectBranches(ctx context.Context, names []ref.Name) ([]ref.Branch, error) {
	if len(names) == 0 {
		all, err := b.repo.Refs.Branches(ctx)
		if err == nil && len(all) == 0 {
			err = hint.With(fmt.Errorf("bundle: %w: the repository has no branches", plumbing.ErrNothing),
				"no bundle was written; commit something first, with aergo commit")
		}
		return all, err
	}
	return lists.TryMap(names, func(name ref.Name) (ref.Branch, error) { return b.repo.Refs.Branch(ctx, name) })
}

// copyObjects copies the objects that are reachable from the branches, the Directory and the tags in their
// history, and lists those tags in b.out.
func (b *bundleJob) copyObjects(ctx context.Context, directory object.Hash) error {
	packs, err := b.to.Chroot(plumbing.PacksFolder)
	if err != nil {
		return err
	}
	disk, err := store.Open(packs, store.Options{})
	if err != nil {
		return err
	}
	defer func() { _ = disk.Close() }() // the writes are committed below
	w, err := disk.Begin(ctx)
	if err != nil {
		return err
	}
	defer w.Rollback()
	r, found := b.repo, walk.HashSet{}
	from := found.Stored(r)
	from.Found = func(ctx context.Context, kind object.Kind, h object.Hash) error {
		data, err := r.Store.Get(ctx, h)
		if err != nil {
			return err
		}
		seal, err := r.Store.Seal(ctx, h)
		if err != nil {
			return err
		}
		found[h] = struct{}{}
		b.out.Objects++
		return w.PutSealed(kind, r.ReplacementOf(h), data, seal)
	}
	heads := []object.Hash{directory}
	for _, br := range b.out.Branches {
		heads = append(heads, br.Head)
	}
	if err := from.Blocks(ctx, heads...); err != nil {
		return err
	}
	tags, err := r.Refs.Tags(ctx)
	if err != nil {
		return err
	}
	b.out.Tags = slices.DeleteFunc(tags, func(t ref.Tag) bool { return !found.Contains(t.Block) })
	for _, t := range b.out.Tags {
		if t.Object.IsZero() {
			continue
		}
		if err := from.Leaf(ctx, object.KindTag, t.Object); err != nil {
			return fmt.Errorf("%s: %w", path.Join("tags", string(t.Name)), err)
		}
	}
	return w.Commit(ctx)
}

// IsBundle reports whether the archive is a bundle.
func (f *ArchiveFolder) IsBundle() bool { return f.Manifest.Kind == BundleKind }
