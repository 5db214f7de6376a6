package signin

import (
	"cmp"
	"net/http"
	"path"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/ops/access"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/server/people"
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
		{Name: "access", Page: true, Handle: s.requireSignIn(s.accessPage), Params: []string{"person"}},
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

func describeGrant(g directory.Grant) grantJSON {
	return grantJSON{strings.Replace(g.Subject, directory.RolePrefix, "@", 1), g.May.String(), g.Pattern}
}

func (s *Service) grants(v *gateway.Visit) (gateway.Answer, error) {
	d, isAdmin, err := s.directoryOf(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	return gateway.JSON(grantsJSON{Owner: d.Owner.Name, Grants: lists.Map(d.Grants(), describeGrant), Admin: isAdmin}), nil
}

func (s *Service) grant(v *gateway.Visit) (gateway.Answer, error) {
	var g grantJSON
	if err := v.Decode(&g); err != nil {
		return gateway.Answer{}, err
	}
	block, err := s.applyGrant(v, g, false)
	return gateway.JSON(map[string]any{"block": block}), err
}

func (s *Service) grantByForm(v *gateway.Visit) (gateway.Answer, error) {
	form := v.Request().PostForm
	who := strings.TrimSpace(form.Get("who"))
	if name, err := people.NameFor(who); err == nil { // a person's name, as the pages show it
		who = name
	}
	req := grantJSON{who, form.Get("may"), strings.TrimSpace(form.Get("branches"))}
	_, err := s.applyGrant(v, req, true)
	if err != nil && v.Explain(err).Code == unconfirmed {
		return s.renderAccess(v, accessView{Question: err.Error(), Asked: req})
	}
	if req.May == directory.None.String() { // show the access that is left
		return gateway.SeeOther(gateway.Link(v.Name(), "access", "person", cmp.Or(form.Get("person"), who))), err
	}
	return gateway.SeeOther(gateway.Link(v.Name(), "access")), err
}

// unconfirmed is the code of an error that the form's sender can overrule.
const unconfirmed = "unconfirmed"

// checkTyped refuses a grant from a form for a team that the form does not list. It wants a confirmation if
// the team or branch may yet come, and for a grant to anyone.
func (s *Service) checkTyped(v *gateway.Visit, d *directory.Directory, g directory.Grant) error {
	team, isUnknown := s.lacksTeam(d, g)
	isNew := !slices.ContainsFunc(d.Grants(), func(old directory.Grant) bool { return old.Subject == g.Subject && old.Pattern == g.Pattern })
	lacksTeam := isNew && isUnknown
	lacksBranch := isNew && !slices.ContainsFunc(v.Branches(), func(b ref.Branch) bool {
		matches, _ := path.Match(g.Pattern, string(b.Name)) // the Directory refuses a bad pattern
		return matches
	})
	question := func(text string) error { return gateway.NewError(http.StatusConflict, unconfirmed, text, "") }

	switch {
	case lacksTeam && !s.hasProvider():
		return gateway.NewError(http.StatusBadRequest, "usage", "there is no team @"+team, "go back, and choose a team from the list")
	case v.Request().PostForm.Has("confirmed"):
		return nil
	case g.Subject == directory.Anyone:
		return question("This makes the repository public: everybody who can reach this host gets that access, also without an account")
	case lacksTeam:
		return question("Nobody in @" + team + " has signed in yet, so the name may be mistyped")
	case lacksBranch:
		return question("No branch matches " + g.Pattern + " yet")
	}
	return nil
}

// applyGrant makes a grant, signed by the caller, and returns the block of the Directory that has it. isTyped
// says that it comes from a form.
func (s *Service) applyGrant(v *gateway.Visit, req grantJSON, isTyped bool) (object.Hash, error) {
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
		changes, err = s.CompleteGrants(v.Context(), r, changes)
		return err
	})
	if err != nil {
		return object.Hash{}, err
	}
	if isTyped && may != directory.None {
		if err := s.checkTyped(v, d, g); err != nil {
			return object.Hash{}, err
		}
	}

	done, err := s.host.Govern(v.Context(), v.Who(), v.Name(), repo.DirectoryChange{Changes: changes})
	return done.Block, err
}
