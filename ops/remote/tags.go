package remote

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// A tag that a remote lacks is either new here or deleted there. So a repository remembers the signed tag
// records that each remote has had, and sends none of them again. A tag that is made anew has another record.
// Erasures are never deleted, and have rules of their own.

// remoteTagsFile holds a remoteTags as JSON. If it is lost, a deleted tag may be pushed once more.
const remoteTagsFile = "remote-tags.json"

// remoteTags holds sets of tag records, by the address of the remote that has had them.
type remoteTags map[string]map[object.Hash]bool

func readRemoteTags(r *plumbing.Repository) remoteTags {
	var known remoteTags
	data, err := durable.ReadFile(r.FS, remoteTagsFile, 256<<20)
	if err != nil || json.Unmarshal(data, &known) != nil || known == nil {
		return remoteTags{}
	}
	return known
}

// RememberTags records that the remote at an address has tags.
func RememberTags(r *plumbing.Repository, address string, tags []ref.Tag) {
	updateRemoteTags(r, address, tags, nil)
}

func updateRemoteTags(r *plumbing.Repository, address string, remember, forget []ref.Tag) {
	if address == "" || len(remember)+len(forget) == 0 {
		return
	}
	known := readRemoteTags(r)
	had := map[object.Hash]bool{}
	maps.Copy(had, known[address])
	for _, t := range remember {
		if !isErasure(t) {
			had[t.Object] = true
		}
	}
	for _, t := range forget {
		delete(had, t.Object)
	}
	if maps.Equal(had, known[address]) {
		return
	}

	known[address] = had
	_ = durable.ReplaceJSON(r.FS, remoteTagsFile, known, 0o666) // the exchange has succeeded, and the next fetch tries again
}

// listUnsentTags returns the local tags that a remote is not known to have had.
func listUnsentTags(ctx context.Context, r *plumbing.Repository, remote ref.Name) ([]ref.Tag, error) {
	tags, err := r.Refs.Tags(ctx)
	had := readRemoteTags(r)[r.Config().Remotes[remote]]
	return slices.DeleteFunc(tags, func(t ref.Tag) bool { return had[t.Object] }), err
}

// TagPushResult is the result of PushTags.
type TagPushResult struct {
	Remote    ref.Name  // empty if the repository was given by a path that is not a remote
	Tags      []ref.Tag // the tags that the remote has taken
	Conflicts []exchange.TagConflict
	Unsent    []ref.Tag // the tags whose commits the remote lacks
}

// PushTags sends one tag, or all new tags if only is empty, and no commit. Erasures travel with Push.
func (v Service) PushTags(ctx context.Context, remote string, only ref.Name) (out TagPushResult, _ error) {
	other, name, err := dial(ctx, v.repo, remote)
	if err != nil {
		return out, err
	}
	defer other.Close()
	out.Remote = name
	refs, err := remoteRefs(ctx, v.repo, other)
	if err != nil {
		return out, err
	}
	tags, err := listUnsentTags(ctx, v.repo, name)
	if only != "" { // even if the remote has deleted it
		tags, err = v.repo.Refs.Tags(ctx)
	}
	theirs := indexTags(refs.Tags)
	tags = slices.DeleteFunc(tags, func(t ref.Tag) bool {
		return isErasure(t) || only != "" && t.Name != only || theirs[t.Name].Block == t.Block
	})
	if err != nil || len(tags) == 0 {
		return out, err
	}

	// Tags travel with a merge, so ask for one that has nothing to do.
	b, err := (&cloneJob{peer: &peer{refs: refs}}).chooseBranch()
	if err != nil {
		return out, err
	}
	answer, err := other.Merge(ctx, localSource{repo: v.repo}, exchange.RemoteMerge{Branch: b.Name, Head: b.Head, Tags: tags})
	if err != nil {
		return out, fmt.Errorf("remote: %w", advisePusher(ctx, v.repo, remote, err))
	}
	RememberTags(v.repo, v.repo.Config().Remotes[name], answer.Tags)
	out.Tags, out.Conflicts = answer.Tags, answer.Refused
	out.Unsent = slices.DeleteFunc(tags, func(t ref.Tag) bool {
		isRefused := slices.ContainsFunc(out.Conflicts, func(c exchange.TagConflict) bool { return c.Name == t.Name })
		return isRefused || slices.Contains(out.Tags, t)
	})
	return out, nil
}

// rememberTags follows a successful fetch, and records the local tags that the remote has.
func (f *fetchJob) rememberTags(ctx context.Context) {
	tags, _ := f.repo.Refs.Tags(ctx)
	theirs := indexTags(f.refs.Tags)
	var shared, lost []ref.Tag
	for _, t := range tags {
		if theirs[t.Name].Block == t.Block {
			shared = append(shared, t)
		} else if theirs[t.Name].Name == "" && f.hasLostCommit(ctx, t) {
			lost = append(lost, t)
		}
	}
	updateRemoteTags(f.repo, f.repo.Config().Remotes[f.out.Remote], shared, lost)
}

// hasLostCommit reports whether the remote lacks a tag's commit although a push from here would bring it. A
// remote that has had the tag was then restored from a backup, and has not deleted it.
func (f *fetchJob) hasLostCommit(ctx context.Context, t ref.Tag) bool {
	for _, b := range f.branches {
		own, err := f.repo.Refs.Branch(ctx, b.Name)
		if err == nil && isBehind(ctx, f.repo, t.Block, []object.Hash{own.Head}) {
			return !isBehind(ctx, f.repo, t.Block, headsOf(f.refs.Branches))
		}
	}
	return false
}

// followTags removes the local tags that the remote has deleted, and replaces those that it has for other
// commits, as part of c.
func (f *fetchJob) followTags(ctx context.Context, c *plumbing.Change, rc *Receiver) error {
	tags, err := f.repo.Refs.Tags(ctx)
	if err != nil {
		return err
	}
	had, theirs := readRemoteTags(f.repo)[f.repo.Config().Remotes[f.out.Remote]], indexTags(f.refs.Tags)
	for _, t := range tags {
		other, isTaken := theirs[t.Name]
		if isErasure(t) || other.Block == t.Block || !isTaken && (!had[t.Object] || f.hasLostCommit(ctx, t)) {
			continue
		}

		var set []ref.Tag // stays empty in a shallow clone that lacks the commit
		if isTaken {
			if set, _, err = rc.Tags(ctx, []ref.Tag{other}, noNames); err != nil {
				return err
			}
		}
		c.SetTag(t, indexTags(set)[t.Name])
		f.out.Tags, f.out.Removed = append(f.out.Tags, set...), append(f.out.Removed, t)
		f.out.Conflicts = slices.DeleteFunc(f.out.Conflicts, func(x exchange.TagConflict) bool { return x.Name == t.Name })
	}
	return nil
}

func indexTags(tags []ref.Tag) map[ref.Name]ref.Tag {
	byName := make(map[ref.Name]ref.Tag, len(tags))
	for _, t := range tags {
		byName[t.Name] = t
	}
	return byName
}
