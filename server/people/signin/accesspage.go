package signin

import (
	"slices"

	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/net/invite"
	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/object"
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
	// MayInvite is set for an administrator with an account.
	MayInvite bool

	Rights     []rightsView // of everybody who has access
	IsReadable bool         // anybody can read, by a grant or by the host's settings
	Person     string       // the person whom the address asks about
	Joined     []string     // those teams of Person, each with its @, that no provider manages

	Question string // why the grant Asked has to be confirmed
	Asked    grantJSON
}

// member is a grant, with what the host knows of its person.
type member struct {
	grantJSON
	IsOwn      bool
	HasAccount bool
	NeedsLink  bool // the person has a key here, but no account with which to use a browser
}

// rightsView is access.Rights, with the grants as the page writes them.
type rightsView struct {
	access.Rights
	Ways []grantJSON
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
	view.Owner, view.IsAdmin = d.Owner.Name, isAdmin
	if host, err := s.host.Owner(v.Context()); err == nil {
		view.IsHost = owner == nil && host.Key == d.Owner.Key
	}
	if err := s.explainRights(v, d, &view); err != nil {
		return gateway.Answer{}, err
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

// explainRights adds to a view who can do what, and why.
func (s *Service) explainRights(v *gateway.Visit, d *directory.Directory, view *accessView) error {
	for _, r := range s.activeRights(d, v.Repository().Inside().Now()) {
		shown := rightsView{Rights: r, Ways: lists.Map(r.Grants, describeGrant)}
		if !r.IsOwner || !view.IsHost {
			view.Rights = append(view.Rights, shown)
		}
	}

	p, err := s.registry.ByName(view.Person)
	if err != nil {
		return err
	}
	if p != nil {
		view.Joined = lists.Map(p.Joined, func(team string) string { return "@" + team })
	}
	return s.host.Use(v.Context(), v.Name(), func(r *repo.Repo) (err error) {
		view.IsReadable, err = s.host.MayRead(v.Context(), object.Identity{}, v.Name(), r)
		return err
	})
}

// activeRights returns the rights in a repository, without those of people who have left or are suspended.
// The registry says who has, since the Directory follows later.
func (s *Service) activeRights(d *directory.Directory, atMillis uint64) []access.Rights {
	return slices.DeleteFunc(access.ListRights(d, atMillis), func(r access.Rights) bool {
		p, _ := s.registry.ByKey(r.Key) // the caller has read the registry
		return p != nil && !p.IsActive()
	})
}

// isAdministered reports whether somebody besides the host itself can administer a repository.
func (s *Service) isAdministered(d *directory.Directory, atMillis uint64) bool {
	return slices.ContainsFunc(s.activeRights(d, atMillis), func(r access.Rights) bool {
		if r.IsOwner {
			p, _ := s.registry.ByKey(r.Key)
			return p != nil
		}
		return slices.ContainsFunc(r.Grants, func(g directory.Grant) bool { return g.May == directory.Admin && g.Pattern == admin.EveryBranch })
	})
}

// membersOf returns the grants of a Directory that still give somebody a right, apart from those of the
// owner's other keys.
func (s *Service) membersOf(d *directory.Directory, viewer string) (all []member, err error) {
	for _, g := range d.Grants() {
		m := member{grantJSON: describeGrant(g), IsOwn: g.Subject == viewer}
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
