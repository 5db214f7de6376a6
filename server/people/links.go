package people

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Lifetimes of links. A link that its maker opens needs less time than one that is mailed.
const (
	invitationLifetime = 7 * 24 * time.Hour
	ownLinkLifetime    = time.Hour
	maxLinkLifetime    = 30 * 24 * time.Hour
)

// MaxLinks limits the open invitations that one person has made.
const MaxLinks = 200

// originFile holds the address of the host's pages, for the links that commands make.
const originFile = "origin"

// Link is an invitation as the registry keeps it. Only the hash of its secret is stored.
type Link struct {
	invite.Invitation
	// Directory is the genesis of the repository's Directory, since another repository may get its name.
	Directory object.Hash `json:"directory,omitzero"`
	// Height is that of the Directory when the link was made. A later loss of access ends the link.
	Height uint64 `json:"height,omitempty"`
	// Typed is the person's name as the maker has typed it.
	Typed string `json:"typed,omitempty"`
	// IsSamePerson says that the maker has vouched for the person as the repository's identity of that name.
	IsSamePerson bool `json:"same_person,omitempty"`

	isUsed bool
	usedBy key.Public // zero for a browser
}

// IsByOperator reports whether the host's operator has made the link, who has every right.
func (l Link) IsByOperator() bool { return strings.HasPrefix(l.By, invite.OperatorPrefix) }

// applyLink applies an entry about a link.
func (s *state) applyLink(e Entry) {
	s.last = e.N
	switch e.Verb {
	case AddLink:
		s.links[e.Hash] = *e.Link
		if s.person(e.Link.Name) == nil {
			s.recordSpelling(e.Link.Name, e.Link.Typed)
		}
	case RemoveLink:
		maps.DeleteFunc(s.links, func(_ string, l Link) bool { return l.ID == e.Link.ID })
	default:
		maps.DeleteFunc(s.links, func(_ string, l Link) bool { // a spare link would only let the person back in
			return !l.isUsed && l.Repository != "" && l.Repository == e.Link.Repository && strings.EqualFold(l.Name, e.Link.Name)
		})
		used := *e.Link
		used.isUsed, used.usedBy = true, e.Key
		s.links[e.Hash] = used
	}
}

// dropLinksOf ends the open links that a person has made, or that are for them. Whoever has taken over a
// sign-in must not come back through one after the sign-in has ended.
func (s *state) dropLinksOf(name string) {
	maps.DeleteFunc(s.links, func(_ string, l Link) bool { return !l.isUsed && (l.By == name || l.Name == name) })
}

func (r *Registry) isOpen(s *state, l Link) bool {
	return !l.isUsed && r.now().Before(l.Until) && (l.Name != "" || len(s.people) == 0)
}

// Links returns the links that can still be accepted, those that expire first at the front.
func (r *Registry) Links() ([]Link, error) {
	return viewState(r, func(s *state) []Link {
		open := slices.DeleteFunc(slices.Collect(maps.Values(s.links)), func(l Link) bool { return !r.isOpen(s, l) })
		slices.SortFunc(open, func(a, b Link) int {
			return cmp.Or(a.Until.Compare(b.Until), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
		})
		return open
	})
}

// NameFor returns the name that a person gets who is invited as typed: "Zoë O'Neill" becomes "Zoe_ONeill".
func NameFor(typed string) (string, error) {
	name := plainName(strings.TrimSpace(typed))
	if name == anonymousStem && !strings.EqualFold(typed, name) {
		name = typed // it cannot be spelled, and is refused
	}
	return name, checkName(name)
}

// AddLink stores a link, and returns it with its secret. The caller has checked the rights of l.By. The link
// lasts for lifetime, or for the default if that is 0. A link without a name replaces any earlier one.
func (r *Registry) AddLink(ctx context.Context, l Link, lifetime time.Duration) (_ Link, secret string, err error) {
	if lifetime < 0 || lifetime > maxLinkLifetime {
		return l, "", problem.Usagef("give a shorter time, or leave it out", "a link can last for at most 30 days")
	}
	if l.By == l.Name {
		lifetime = cmp.Or(lifetime, ownLinkLifetime)
	}
	secret = invite.NewSecret()
	hash := HashToken(secret)
	l.ID, l.Until = hash[:tokenIDDigits], r.now().Add(cmp.Or(lifetime, invitationLifetime))

	_, err = r.writeAll(ctx, l.By, func() ([]Entry, error) {
		if _, err := r.checkInvitee(ctx, l, l.Name, nil); err != nil {
			return nil, err
		}
		open, err := r.Links()
		if err != nil {
			return nil, err
		}
		if len(without(open, func(o Link) bool { return o.By != l.By })) >= MaxLinks {
			return nil, errTooMany(l.By, "open invitations", MaxLinks, "withdraw some of them first")
		}

		var entries []Entry
		for _, old := range open {
			if old.Name == "" && l.Name == "" {
				entries = append(entries, Entry{Verb: RemoveLink, Link: &old})
			}
		}
		return append(entries, Entry{Verb: AddLink, Person: l.Name, Hash: hash, Link: &l}), nil
	})
	return l, secret, err
}

// checkInvitee returns the person whom a link signs in under a name, or nil if it adds that person. caller is
// the person who presents the link, if they are signed in already.
func (r *Registry) checkInvitee(ctx context.Context, l Link, name string, caller *Person) (*Person, error) {
	if l.Name == "" && !r.IsEmpty() {
		return nil, problem.Usagef("name the person: aergo invite NAME --admin", "this host has people already")
	}
	p, err := r.ByName(name)
	switch {
	case err != nil:
		return nil, err
	case p == nil && l.Kind != invite.Newcomer:
		return nil, UnknownError(name)
	case p == nil:
		return nil, r.checkNotOwn(ctx, l, name)
	case !p.IsActive():
		return nil, InactiveError(p)
	case l.Kind == invite.Newcomer && (caller == nil || caller.Name != p.Name):
		return nil, problem.WithHint("if that is you, sign in and open the link again; otherwise ask for an invitation under another name",
			fmt.Errorf("%s: %w on this host", p.Name, directory.ErrNameTaken))
	}
	return p, nil
}

// InactiveError returns the refusal to invite a person who was revoked or suspended.
func InactiveError(p *Person) error {
	return problem.WithHint("if the same person is back, an administrator can restore them on the People page; otherwise choose another name",
		fmt.Errorf("%s: %w: it belongs to a person who was removed or suspended", p.Name, directory.ErrNameTaken))
}

// NoPagesError returns the error for a link to a host that has no gateway.
func NoPagesError() error {
	return problem.Usagef("the operator has to start the daemon with --gateway IP:PORT",
		"the host serves no pages, so a link would lead nowhere")
}

// checkNotOwn refuses to invite one of the daemon's own identities, unless the operator does.
func (r *Registry) checkNotOwn(ctx context.Context, l Link, name string) error {
	own, err := r.ownName(ctx, name)
	if err != nil || own == "" || l.IsByOperator() {
		return err
	}
	return problem.WithHint("choose another name", fmt.Errorf("%s: %w: it is the name of the host itself", name, directory.ErrNameTaken))
}

// ownName returns the name of the daemon's identity that equals name but for case, or "" if there is none.
func (r *Registry) ownName(ctx context.Context, name string) (string, error) {
	if r.opts.Own == nil {
		return "", nil
	}
	names, err := r.opts.Own.List(ctx)
	if i := slices.IndexFunc(names, func(own string) bool { return strings.EqualFold(own, name) }); i >= 0 {
		return names[i], err
	}
	return "", err
}

// Withdraw ends the open link with an ID, if mayWithdraw accepts it.
func (r *Registry) Withdraw(ctx context.Context, by, id string, mayWithdraw func(Link) bool) (found Link, err error) {
	_, err = r.write(ctx, by, func() (Entry, error) {
		open, err := r.Links()
		if err != nil {
			return Entry{}, err
		}
		i := slices.IndexFunc(open, func(l Link) bool { return l.ID == id })
		if i < 0 || !mayWithdraw(open[i]) {
			return Entry{}, problem.WithHint("it may have been used or have expired; aergo invite lists the open ones",
				fmt.Errorf("%w: you have no open invitation with the ID %.20q", repo.ErrNothing, id))
		}
		found = open[i]
		return Entry{Verb: RemoveLink, Person: found.Name, Link: &found}, nil
	})
	return found, err
}

// SetOrigin records the address of the host's pages. It is empty if the host serves none.
func (r *Registry) SetOrigin(origin string) error {
	if r.Origin() == origin {
		return nil
	}
	if err := os.MkdirAll(r.folder, 0o700); err != nil {
		return err
	}
	return durable.Replace(durable.Disk(r.folder), originFile, []byte(origin), 0o600)
}

// Origin returns the address at which the host's daemon has last served pages, or "".
func (r *Registry) Origin() string {
	text, _ := os.ReadFile(filepath.Join(r.folder, originFile)) // without it, no link can be made
	return string(text)
}
