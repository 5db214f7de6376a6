package workspace

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/net/invite"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/personname"
	"aergo/server/gateway"
)

// The Access page of aergo web does what aergo invite does in a clone: it asks origin's host for links, or
// handles the requests in a shared folder.

// teamView is the data of that page.
type teamView struct {
	notice
	Address string // of the shared copy; empty if there is none
	Owner   string
	Members []teamMember

	// On a host:
	OnHost  bool
	Made    *invite.Answer
	Open    []invite.Invitation
	Problem *gateway.Problem // why the caller cannot invite

	// In a shared folder:
	IsOwner  bool
	Name     string // the caller's name there; empty if it does not know this computer
	Requests []sharing.Request
	Own      *sharing.Request // the request of this computer
}

// teamMember is a person who has access.
type teamMember struct {
	Name      string
	May       string
	Computers int
	IsOwner   bool // a further computer of the owner
}

func isOnHost(address string) bool {
	scheme, _, _ := strings.Cut(address, "://")
	return scheme == "aergo" || scheme == "https" || scheme == "http"
}

// sharedAddress returns the address of the repository's shared copy, or "" if it has none.
func (s *server) sharedAddress(v *gateway.Visit) string {
	c := v.Repository().Inside().Config()
	if c.Shared {
		return filepath.Dir(s.Clone.Folder)
	}
	return c.Remotes[repo.DefaultRemote]
}

func withPeople(v *gateway.Visit, fn func(p *sharing.People) error) error {
	p, err := sharing.Open(v.Context(), v.Repository().Inside(), "")
	if err != nil {
		return err
	}
	return errors.Join(fn(p), p.Close())
}

func (s *server) teamPage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	return s.renderTeam(v, teamView{notice: n})
}

func (s *server) renderTeam(v *gateway.Visit, m teamView) (gateway.Answer, error) {
	if err := s.checkOwner(v); err != nil {
		return gateway.Answer{}, err
	}
	m.Address = s.sharedAddress(v)
	m.OnHost = isOnHost(m.Address)
	if m.Address != "" {
		if err := withPeople(v, func(p *sharing.People) error { return m.read(v, p) }); err != nil {
			m.Problem = new(v.Explain(err))
		}
	}
	if v.Param("after") == "clone" && (m.Name != "" || m.Problem != nil) { // only a newcomer has something to do here
		return gateway.SeeOther(gateway.Link(v.Name(), "")), nil
	}
	if m.OnHost && m.Problem == nil {
		listed, err := s.Clone.AskHost(v.Context(), m.Address, invite.Request{Verb: invite.List})
		m.Open = listed.Open
		if err != nil {
			m.Problem = new(v.Explain(err))
		}
	}
	return v.Render(gateway.Page{Template: "team", Title: "Access", Tab: "access", Main: m})
}

// read fills in the people of the shared copy, and the requests that the caller may see.
func (m *teamView) read(v *gateway.Visit, p *sharing.People) error {
	own := v.Who().Key
	m.Owner, m.IsOwner, m.Name = p.Owner.Name, p.Owner.Key == own, p.NameOf(own)
	for _, who := range p.Identities {
		member := teamMember{Name: who.Name, IsOwner: p.NameOf(who.Key) == p.Owner.Name}
		most := directory.None
		for _, g := range p.GrantsOf(who) {
			most = max(most, g.May)
		}
		for _, k := range p.Keys {
			if k.Identity == who.Name && k.State == directory.Current && !k.Kept {
				member.Computers++
			}
		}
		member.May = most.String()
		if who.Key != (directory.Key{}) && who.Key != p.Owner.Key {
			m.Members = append(m.Members, member)
		}
	}
	if m.OnHost {
		return nil
	}

	if err := p.CheckTakesRequests(); err != nil {
		return err
	}
	all, err := p.Requests()
	if i := slices.IndexFunc(all, func(r sharing.Request) bool { return r.Key == own }); i >= 0 {
		m.Own = &all[i]
	}
	if m.IsOwner {
		m.Requests = all
	}
	return err
}

func (s *server) changeTeam(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.checkOwner(v); err != nil {
		return gateway.Answer{}, err
	}
	back := gateway.SeeOther(gateway.Link(v.Name(), "access"))
	address := s.sharedAddress(v)
	if !isOnHost(address) {
		return back, withPeople(v, func(p *sharing.People) error { return changeFolder(v, p) })
	}

	req := invite.Request{Verb: invite.Create, May: field(v, "may"), IsSamePerson: field(v, "same") != "", IsFromPage: true}
	var err error
	switch field(v, "do") {
	case "invite":
		req.Name, err = nameField(v, "name")
	case "device":
	case "withdraw":
		_, err = s.Clone.AskHost(v.Context(), address, invite.Request{Verb: invite.Withdraw, ID: field(v, "id")})
		return back, err
	default:
		err = errBadForm
	}
	if err != nil {
		return gateway.Answer{}, err
	}
	made, err := s.Clone.AskHost(v.Context(), address, req)
	if err != nil {
		return gateway.Answer{}, err
	}
	return s.renderTeam(v, teamView{Made: &made})
}

// changeFolder does what a form asks of a shared folder's people and requests.
func changeFolder(v *gateway.Visit, p *sharing.People) error {
	if err := p.CheckTakesRequests(); err != nil {
		return err
	}
	ctx, r, do := v.Context(), v.Repository().Inside(), field(v, "do")
	switch do {
	case "remove":
		_, err := p.Remove(ctx, field(v, "name"))
		return err
	case "ask":
		signer, err := r.Signer(ctx, r.Opts.Identity)
		if err != nil {
			return err
		}
		_, err = p.Ask(ctx, cmp.Or(personname.Identity(strings.TrimSpace(field(v, "name"))), v.Who().Name), signer.Private)
		return err
	case "accept", "decline":
	default:
		return errBadForm
	}

	req, err := p.FindRequest(field(v, "code"))
	if err != nil {
		return err
	}
	if do == "decline" {
		return p.Decline(ctx, req, v.Who().Key)
	}
	may, _ := directory.ParsePermission(field(v, "may")) // the form for a further computer has none
	_, err = p.Accept(ctx, req, may)
	return err
}
