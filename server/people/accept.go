package people

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/repo/key"
)

// Acceptance is the use of a link, by a browser or by a computer with a key.
type Acceptance struct {
	Secret string
	Name   string     // the name that a first administrator has chosen
	Key    key.Public // the computer's key, whose possession the caller has checked; zero for a browser
	Caller *Person    // the person who is signed in to the browser, if any

	// Admit checks that the link's maker still has the rights that it gives, and gives them to the person. It
	// runs before the link counts as used, so a link that fails can be tried again. The registry does not
	// have a new person yet.
	Admit func(l Link, p *Person) error
}

// FindLink returns the link that has a secret, if it is open or the computer with the key k has used it. The
// error wraps repo.ErrNotPermitted otherwise.
func (r *Registry) FindLink(secret string, k key.Public) (Link, error) {
	var isKnown, isOpen bool
	l, err := viewState(r, func(s *state) (l Link) {
		l, isKnown = s.links[HashToken(secret)]
		isOpen = r.isOpen(s, l)
		return l
	})

	var why string
	switch {
	case err != nil:
		return l, err
	case isOpen, l.isUsed && !k.IsZero() && l.usedBy == k:
		return l, nil
	case l.isUsed:
		return l, LinkError("has been used already",
			"if that was not you, tell the person who sent it; for another device, make a link on your Account page")
	case isKnown:
		why = "has expired"
	case invite.Link{Secret: secret}.IsComplete():
		why = "was withdrawn, or is not from this host"
	default:
		return l, LinkError("is incomplete", "copy the whole link, up to its last letter")
	}
	return l, LinkError(why, "ask the person who sent it for a new one")
}

// LinkError returns the refusal of a link. why completes a sentence that begins with "this link".
func LinkError(why, hint string) error {
	return problem.WithHint(hint, problem.Mark(fmt.Errorf("this link %s", why), repo.ErrNotPermitted))
}

// Accept uses a link up, and returns it with the person whom it signs in. A computer may repeat the call, in
// case it has missed the answer.
func (r *Registry) Accept(ctx context.Context, a Acceptance) (Link, *Person, error) {
	l, err := r.FindLink(a.Secret, a.Key)
	if err != nil {
		return l, nil, err
	}
	name, err := r.nameOfInvitee(ctx, l, a.Name)
	if err != nil {
		return l, nil, err
	}

	var entries []Entry
	_, err = r.writeAll(ctx, name, func() (_ []Entry, err error) {
		if l, err = r.FindLink(a.Secret, a.Key); err != nil || l.isUsed {
			return nil, err
		}
		entries, err = r.acceptanceEntries(ctx, l, name, a)
		return entries, err
	})
	if err != nil {
		r.dropUnusedKey(entries)
		return l, nil, err
	}

	p, err := r.ByName(name)
	if err == nil && (!p.IsActive() || !a.Key.IsZero() && !p.Has(a.Key)) {
		err = LinkError("has been used already", "ask the person who sent it for a new one")
	}
	return l, p, err
}

// nameOfInvitee returns the name under which a link signs its person in. A first administrator who takes the
// name of the daemon's identity is that identity, since no Directory could tell the two apart.
func (r *Registry) nameOfInvitee(ctx context.Context, l Link, chosen string) (string, error) {
	name := l.Name
	if name == "" {
		var err error
		if name, err = NameFor(chosen); err != nil {
			return "", err
		}
	}
	own, err := r.ownName(ctx, name)
	if l.Kind != invite.Newcomer {
		own = ""
	}
	return cmp.Or(own, name), err
}

// acceptanceEntries returns the entries that use a link up. If it fails, it returns those made so far.
func (r *Registry) acceptanceEntries(ctx context.Context, l Link, name string, a Acceptance) (entries []Entry, err error) {
	if !a.Key.IsZero() {
		if a.Caller, err = r.holderOfMachine(a.Key, name); err != nil {
			return nil, err
		}
	}
	p, err := r.checkInvitee(ctx, l, name, a.Caller)
	if err != nil {
		return nil, err
	}

	if p == nil {
		added := Entry{Verb: Add, Person: name, Typed: l.Typed, Label: "invited by " + l.By}
		if l.Name == "" {
			added.Typed = strings.TrimSpace(a.Name)
		}
		if err := r.assignKey(ctx, &added, l.IsByOperator()); err != nil {
			return nil, err
		}
		p, entries = &Person{Name: name, Key: added.Key, Kept: !added.Own}, []Entry{added}
	}
	if l.IsAdmin && !p.In(Admins) {
		entries = append(entries, Entry{Verb: Join, Person: p.Name, Teams: []string{Admins}})
	}
	if !a.Key.IsZero() && !p.Has(a.Key) {
		if !p.hasRoomForMachine() {
			return entries, errTooMany(p.Name, "keys", MaxMachines, "remove one on your Account page")
		}
		entries = append(entries, Entry{Verb: AddKey, Person: p.Name, Key: a.Key, Label: "cloned with a link"})
	}

	used := l
	used.Name = p.Name
	entries = append(entries, Entry{Verb: UseLink, Person: p.Name, Hash: HashToken(a.Secret), Key: a.Key, Link: &used})
	if l.Kind == invite.Recovery { // so that nobody can use it without the person noticing
		entries = append(entries, Entry{Verb: SignOut, Person: p.Name})
	}
	return entries, a.Admit(l, p)
}

// holderOfMachine returns the person who has the key k, or nil if the key is new. It fails unless that person
// has the given name.
func (r *Registry) holderOfMachine(k key.Public, name string) (*Person, error) {
	p, err := r.ByKey(k)
	if err != nil || p == nil {
		return nil, err
	}
	if !strings.EqualFold(p.Name, name) || !p.Has(k) {
		return nil, problem.WithHint("use a new identity: set AERGO_IDENTITY to a name that has no key on this computer yet",
			fmt.Errorf("the link is for %s, but this computer's %w: it is or was a key of %s", name, directory.ErrKeyTaken, p.Name))
	}
	return p, nil
}

// dropUnusedKey deletes the private key that was made for a person who could not be added after all.
func (r *Registry) dropUnusedKey(entries []Entry) {
	if len(entries) == 0 || entries[0].Verb != Add || entries[0].Own {
		return
	}
	if p, err := r.ByKey(entries[0].Key); err == nil && p == nil {
		_ = os.Remove(filepath.Join(r.folder, "keys", entries[0].Key.String()+".key")) // no sign-in leads to it
	}
}
