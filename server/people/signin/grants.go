package signin

import (
	"cmp"
	"net/http"
	"strings"

	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/personname"
	"aergo/server/gateway"
)

// grantJSON is a grant of a repository's Directory.
type grantJSON struct {
	Who      string `json:"who"` // a name, "anyone", or @TEAM
	May      string `json:"may"`
	Branches string `json:"branches"`
}

// grantsJSON lists the owner and the grants of a repository.
type grantsJSON struct {
	Owner  string      `json:"owner"`
	Grants []grantJSON `json:"grants"`
	Admin  bool        `json:"admin"` // the caller may change the grants
}

func (s *Service) grantRoutes() []gateway.Route {
	return []gateway.Route{
		{Name: "grants", Handle: s.grants},
		{Name: "grants", Post: true, Handle: s.grant},
		{Name: "access", Page: true, Handle: s.requireSignIn(s.accessPage)},
		{Name: "access", Page: true, Post: true, Handle: s.grantByForm},
	}
}

// directoryOf returns the Directory of the visited repository, and whether the caller administers it. It
// fails if the caller is not signed in.
func (s *Service) directoryOf(v *gateway.Visit) (d *directory.Directory, isAdmin bool, err error) {
	if err := v.RequireSignIn(); err != nil {
		return nil, false, err
	}
	err = s.host.Use(v.Context(), v.Name(), func(r *repo.Repo) error {
		if d, err = r.Inside().CurrentDirectory(v.Context()); err == nil {
			isAdmin = access.Allows(d, v.Who().Key, access.Administer, access.AllBranches, r.Inside().Now())
		}
		return err
	})
	return d, isAdmin, err
}

// CheckRepositoryAdmin returns a refusal unless the caller administers the visited repository.
func (s *Service) CheckRepositoryAdmin(v *gateway.Visit) error {
	_, isAdmin, err := s.directoryOf(v)
	if err == nil && !isAdmin {
		return errNotRepositoryAdmin(v.Who().Name)
	}
	return err
}

func errNotRepositoryAdmin(name string) error {
	hint := "ask an administrator to run aergo directory grant " + name + " admin"
	return forbidden(name+" is not an administrator of this repository", hint)
}

func listGrants(d *directory.Directory) []grantJSON {
	all := []grantJSON{}
	for _, g := range d.Grants() {
		who := g.Subject
		if team, isTeam := strings.CutPrefix(who, directory.RolePrefix); isTeam {
			who = "@" + team
		}
		all = append(all, grantJSON{who, g.May.String(), g.Pattern})
	}
	return all
}

func (s *Service) grants(v *gateway.Visit) (gateway.Answer, error) {
	d, isAdmin, err := s.directoryOf(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	return gateway.JSON(grantsJSON{Owner: d.Owner.Name, Grants: listGrants(d), Admin: isAdmin}), nil
}

func (s *Service) grant(v *gateway.Visit) (gateway.Answer, error) {
	var g grantJSON
	if err := v.Decode(&g); err != nil {
		return gateway.Answer{}, err
	}
	block, err := s.applyGrant(v, g)
	return gateway.JSON(map[string]any{"block": block}), err
}

func (s *Service) grantByForm(v *gateway.Visit) (gateway.Answer, error) {
	form := v.Request().PostForm
	who := personname.Identity(strings.TrimSpace(form.Get("who")))
	_, err := s.applyGrant(v, grantJSON{who, form.Get("may"), strings.TrimSpace(form.Get("branches"))})
	return gateway.SeeOther(gateway.Link(v.Name(), "access")), err
}

// applyGrant makes a grant, signed by the caller, and returns the block of the Directory that has it.
func (s *Service) applyGrant(v *gateway.Visit, req grantJSON) (object.Hash, error) {
	d, isAdmin, err := s.directoryOf(v)
	if err != nil {
		return object.Hash{}, err
	}
	if !isAdmin {
		return object.Hash{}, errNotRepositoryAdmin(v.Who().Name)
	}
	may, ok := directory.ParsePermission(req.May)
	if !ok && req.May != directory.None.String() {
		return object.Hash{}, gateway.NewError(http.StatusBadRequest, "usage",
			"unknown permission", "use read, propose, write, admin or none")
	}

	g := directory.Grant{Subject: req.Who, Pattern: cmp.Or(req.Branches, "*"), May: may}
	if team, isTeam := strings.CutPrefix(req.Who, "@"); isTeam && d.Identity(req.Who) == nil {
		g.Subject = directory.RolePrefix + team
	}

	changes := []directory.Change{{Grant: &g}}
	err = s.host.Use(v.Context(), v.Name(), func(r *repo.Repo) error {
		changes, err = s.Follower().Introduce(v.Context(), r, changes)
		return err
	})
	if err != nil {
		return object.Hash{}, err
	}

	done, err := s.host.Govern(v.Context(), v.Who(), v.Name(), repo.DirectoryChange{Changes: changes})
	return done.Block, err
}
