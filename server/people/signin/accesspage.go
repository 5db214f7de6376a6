package signin

import (
	"aergo/consensus/directory"
	"aergo/net/invite"
	"aergo/server/gateway"
	"aergo/server/people"
)

// accessView is the data of a repository's Access page.
type accessView struct {
	outcome
	Owner   string
	IsHost  bool // the owner is the host itself, and no person
	IsAdmin bool // the viewer may change the grants
	Members []member
	Open    []invite.Invitation
	Teams   []people.TeamJSON // the teams that an administrator can choose from
	// MayInvite is set for an administrator with an account, and ManagesPeople for one of the host.
	MayInvite, ManagesPeople bool
}

// member is a grant, with what the host knows of its person.
type member struct {
	grantJSON
	IsOwn      bool
	HasAccount bool
	NeedsLink  bool // the person has a key here, but no account with which to use a browser
}

func (s *Service) accessPage(v *gateway.Visit) (gateway.Answer, error) {
	return s.renderAccess(v, outcome{})
}

func (s *Service) renderAccess(v *gateway.Visit, done outcome) (gateway.Answer, error) {
	d, isAdmin, err := s.directoryOf(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	owner, err := s.registry.ByKey(d.Owner.Key)
	if err != nil {
		return gateway.Answer{}, err
	}
	view := accessView{outcome: done, Owner: d.Owner.Name, IsAdmin: isAdmin}
	if host, err := s.host.Owner(v.Context()); err == nil {
		view.IsHost = owner == nil && host.Key == d.Owner.Key
	}
	if view.Members, err = s.membersOf(d, v.Who().Name); err != nil {
		return gateway.Answer{}, err
	}

	if caller, refused := s.Caller(v); refused == nil && isAdmin {
		snapshot, err := s.registry.Snapshot()
		if err != nil {
			return gateway.Answer{}, err
		}
		view.Teams, view.MayInvite, view.ManagesPeople = snapshot.TeamsJSON(), true, caller.In(people.Admins)
		open, err := s.openLinks(v.Context(), caller, v.Name())
		if err != nil {
			return gateway.Answer{}, err
		}
		for _, i := range open {
			if i.Repository == v.Name() {
				view.Open = append(view.Open, i)
			}
		}
	}
	return v.Render(gateway.Page{Template: "access", Title: "Access", Main: view})
}

// membersOf returns the grants of a Directory that still give somebody a right, apart from those of the
// owner's other keys.
func (s *Service) membersOf(d *directory.Directory, viewer string) (all []member, err error) {
	for _, g := range listGrants(d) {
		m := member{grantJSON: g, IsOwn: g.Who == viewer}
		if known := d.Identity(g.Who); known != nil {
			p, err := s.registry.ByKey(known.Key)
			if err != nil {
				return nil, err
			}
			if known.Key == (directory.Key{}) || p != nil && (p.Left || p.Name == d.Owner.Name) {
				continue
			}
			m.HasAccount = s.hasAccount(d, g.Who)
			m.NeedsLink = !m.HasAccount && known.Kind == directory.Client
		}
		all = append(all, m)
	}
	return all, nil
}

// hasAccount reports whether a key of the named identity belongs to one of the host's people.
func (s *Service) hasAccount(d *directory.Directory, name string) bool {
	for _, record := range d.Keys(name) {
		if p, _ := s.registry.ByKey(record.Key); p != nil { // the caller has just read the registry
			return true
		}
	}
	return false
}
