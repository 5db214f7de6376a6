package people

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/repo"
)

// Profile is a user as a SCIM client has described it.
type Profile struct {
	UserName   string          `json:"user_name"` // can change, unlike the person's name
	Attributes json.RawMessage `json:"attributes"`

	Email  string `json:"-"` // empty to keep the current address
	Active bool   `json:"-"`
}

// Group is a group of a SCIM client.
type Group struct {
	ID         string   `json:"id"`
	Name       string   `json:"name,omitempty"`
	ExternalID string   `json:"external_id,omitempty"`
	Teams      []string `json:"teams,omitempty"` // the teams that the group maps to
}

// GroupChange is the desired state of a group.
type GroupChange struct {
	Group
	Members    map[string]bool // by name; false also removes the group's teams if they came from a sign-in
	IsRequired bool            // a person who leaves the group is suspended
	Remove     bool
}

// UserName returns the name under which a provider knows the person.
func (p *Person) UserName() string {
	if p.Profile != nil {
		return p.Profile.UserName
	}
	return cmp.Or(p.Login, p.Name)
}

// ByUserName returns the person whom a provider knows, or first knew, by a name. It ignores case, and returns
// nil if there is no such person.
func (r *Registry) ByUserName(name string) (*Person, error) {
	return viewState(r, func(s *state) *Person {
		if p := s.person(s.userNames[foldLogin(name)]); p != nil {
			return p
		}
		if p := s.person(name); p != nil && p.Login == "" && checkName(name) == nil {
			return p
		}
		return nil
	})
}

// Provision sets the named person's profile to the result of edit. If name is empty, it adds a person, who is
// invited to sign in. The error wraps directory.ErrUnknown, directory.ErrNameTaken or key.ErrBadName.
func (r *Registry) Provision(ctx context.Context, by, name string, edit func(*Person) (Profile, error)) (*Person, error) {
	_, err := r.writeAll(ctx, by, func() (entries []Entry, err error) {
		p := &Person{}
		if name != "" {
			if p, err = r.ByName(name); err != nil || p == nil || p.Left {
				return nil, cmp.Or(err, UnknownError(name))
			}
		}
		profile, err := edit(p)
		if err != nil {
			return nil, err
		}
		if other, err := r.ByUserName(profile.UserName); err != nil || other != nil && other.Name != p.Name {
			return nil, cmp.Or(err, fmt.Errorf("%s: %w", profile.UserName, directory.ErrNameTaken))
		}

		if name == "" {
			if p, err = r.newPerson(profile.UserName); err != nil {
				return nil, err
			}
			name, entries = p.Name, []Entry{{Verb: Add, Person: p.Name, Login: p.Login, Invited: true}}
			if err := r.assignKey(ctx, &entries[0], false); err != nil {
				return nil, err
			}
		}
		if p.Profile == nil || !slices.Equal(p.Profile.Attributes, profile.Attributes) {
			entries = append(entries, Entry{Verb: Provision, Person: p.Name, Profile: &profile, Email: profile.Email})
		}
		if profile.Active {
			return append(entries, p.suspension(ByProfile, "")...), nil
		}
		return append(entries, p.suspension(ByProfile, "deactivated by SCIM")...), nil
	})
	if err != nil {
		return nil, err
	}
	return r.ByName(name)
}

// Groups returns the SCIM groups, sorted by name.
func (r *Registry) Groups() ([]Group, error) {
	return viewState(r, func(s *state) []Group {
		return slices.SortedFunc(maps.Values(s.groups), func(a, b Group) int { return strings.Compare(a.Name, b.Name) })
	})
}

// ChangeGroup lets edit change a group, or a new group if id is empty, and returns the group's ID. The error
// wraps directory.ErrUnknown if there is no such group, directory.ErrNameTaken, repo.ErrTooLarge, or
// repo.ErrRefused for a member who does not exist.
func (r *Registry) ChangeGroup(ctx context.Context, by, id string, edit func(*GroupChange) error) (string, error) {
	_, err := r.writeAll(ctx, by, func() ([]Entry, error) {
		groups, err := r.Groups()
		snapshot, snapshotErr := r.Snapshot()
		if err := cmp.Or(err, snapshotErr); err != nil {
			return nil, err
		}
		var old Group
		if at := slices.IndexFunc(groups, func(g Group) bool { return g.ID == id }); at >= 0 {
			old = groups[at]
		} else if id != "" {
			return nil, fmt.Errorf("group %.80q: %w", id, directory.ErrUnknown)
		}

		id = cmp.Or(id, rand.Text())
		c := GroupChange{Group: old, Members: map[string]bool{}}
		for _, p := range snapshot.People {
			if slices.Contains(p.Memberships, id) {
				c.Members[p.Name] = true
			}
		}
		if err := edit(&c); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(groups, func(g Group) bool { return g.ID != id && strings.EqualFold(g.Name, c.Name) }) {
			return nil, fmt.Errorf("group %s: %w", c.Name, directory.ErrNameTaken)
		}
		c.ID = id
		return c.entries(old, snapshot)
	})
	return id, err
}

// entries returns the journal entries that change a group from its state old to the state that c describes.
func (c *GroupChange) entries(old Group, snapshot Snapshot) (entries []Entry, err error) {
	if old.Name != c.Name || old.ExternalID != c.ExternalID || !slices.Equal(old.Teams, c.Teams) {
		entries = []Entry{{Verb: SetGroup, Person: c.Name, Group: c.Group, Teams: c.Teams}}
	}

	for _, p := range snapshot.People {
		isMember, isNamed := c.Members[p.Name]
		delete(c.Members, p.Name)
		e := Entry{Person: p.Name, Group: Group{ID: c.ID}, Teams: c.Teams, Label: "group " + c.Name}

		switch wasMember := slices.Contains(p.Memberships, c.ID); {
		case p.Left:
		case isMember && !fitsTeams(p.Joined, p.Groups, p.Provisioned, c.Teams):
			return nil, errTooMany(p.Name, "teams", MaxTeams, "select groups with the setting signin_groups")
		case isMember && !wasMember:
			e.Verb = JoinGroup
			entries = append(entries, e)
			if c.IsRequired {
				entries = append(entries, p.suspension(ByGroup, "")...)
			}
		case !isMember && (wasMember || isNamed):
			e.Verb = LeaveGroup
			entries = append(entries, e)
			if c.IsRequired {
				entries = append(entries, p.suspension(ByGroup, "removed from the group "+c.Name)...)
			}
		}
	}

	for name, isMember := range c.Members {
		if isMember {
			return nil, fmt.Errorf("%w: there is no user with the id %.80q", repo.ErrRefused, name)
		}
	}
	if c.Remove {
		entries = append(entries, Entry{Verb: RemoveGroup, Person: c.Name, Group: Group{ID: c.ID}})
	}
	return entries, nil
}

// applyGroup applies a SetGroup or RemoveGroup entry.
func (s *state) applyGroup(e Entry) {
	s.last, s.groups[e.Group.ID] = e.N, e.Group
	if e.Verb == RemoveGroup {
		delete(s.groups, e.Group.ID)
	}
	for _, team := range e.Teams {
		s.teams[team] = true
	}

	for name, known := range s.people {
		if slices.Contains(known.Memberships, e.Group.ID) {
			p := *known
			p.Provisioned = s.teamsOfGroups(p.Memberships)
			s.people[name] = &p
		}
	}
}

func (s *state) teamsOfGroups(ids []string) (teams []string) {
	for _, id := range ids {
		teams = append(teams, s.groups[id].Teams...)
	}
	return sortedSet(teams)
}
