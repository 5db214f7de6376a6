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

	Person string      // the person whom the address asks about
	Ways   []grantJSON // the grants by which Person has access

	Question string // why the grant Asked has to be confirmed
	Asked    grantJSON
}

// member is a grant, with what the host knows of its person.
type member struct {
	grantJSON
	IsOwn      bool
	HasAccount bool
	NeedsLink  bool // the person has a key here, but no account with which to use a browser

	Ways   []grantJSON           // all grants by which a person has access
	InTeam []*directory.Identity // the members of a team
}

func (s *Service) accessPage(v *gateway.Visit) (gateway.Answer, error) {
	return s.renderAccess(v, accessView{Person: v.Param("person")})
}

func (s *Service) renderAccess(v *gateway.Visit, view accessView) (gateway.Answer, error) {
	d, isAdmin, err := s.directoryOf(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	owner, err := s.registry.ByKey(d.Owner.Key)
	if err != nil {
		return gateway.Answer{}, err
	}
	view.Owner, view.IsAdmin, view.Ways = d.Owner.Name, isAdmin, waysOf(d, view.Person)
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
	for _, g := range d.Grants() {
		m := member{grantJSON: describeGrant(g), IsOwn: g.Subject == viewer, Ways: waysOf(d, g.Subject)}
		if m.Who != g.Subject {
			m.InTeam = reachedBy(d, g)
		}
		if known := d.Identity(g.Subject); known != nil {
			p, err := s.registry.ByKey(known.Key)
			if err != nil {
				return nil, err
			}
			if known.Key == (directory.Key{}) || p != nil && (p.Left || p.Name == d.Owner.Name) {
				continue
			}
			namesake, _ := s.registry.ByName(g.Subject) // the button for a link would give this account the identity
			m.HasAccount = namesake != nil && d.PersonOf(namesake.Key) == g.Subject
			m.NeedsLink = p == nil && namesake == nil && known.Kind == directory.Client
		}
		all = append(all, m)
	}
	return all, nil
}
