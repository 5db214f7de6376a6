package share

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/sharing"
	"aergo/repo/key"
	"aergo/repo/local"
	"aergo/repo/ref"
)

// StepsJSON is the result of inviting somebody to a shared folder, who has not asked for access yet.
type StepsJSON struct {
	Commands []string `json:"commands"` // for the newcomer to run
}

// inviteToFolder handles the requests for access to a shared folder, an object store or a git remote.
func (a Commands) inviteToFolder(ctx context.Context, o *inviteOptions) error {
	if o.isAdmin || o.isSamePerson || o.lifetime != 0 {
		return cli.Usagef("leave the option out; --grant admin makes an administrator",
			"invite: --admin, --same-person and --expires are for a host")
	}
	user, private, err := a.OwnKey(ctx, "")
	if err != nil {
		return err
	}

	return a.withPeople(ctx, ref.Name(o.remote), func(p *sharing.People) error {
		if err := p.CheckTakesRequests(); err != nil {
			return err
		}
		switch {
		case o.isAsked:
			req, err := p.Ask(ctx, cmp.Or(o.name, user.Identity), private)
			if err != nil {
				return err
			}
			if !strings.EqualFold(req.Name, user.Identity) {
				a.UI.Note("your commits will show the author %s; to sign as %s, write that name into %s, and ask again",
					ui.Clean(user.Identity), req.Name, ui.Clean(filepath.Join(user.Home, local.IdentityFile)))
			}
			return a.UI.Result(req, "Asked %s to let this computer in as %s. Tell them this code, in person or by phone:\n\n  %s\n",
				ui.Clean(p.Owner.Name), req.Name, req.Code)
		case o.accept != "":
			return a.acceptRequest(ctx, p, o)
		case o.withdraw != "":
			return a.declineRequest(ctx, p, o.withdraw, private.Public())
		case o.isDevice:
			return a.printSteps(p, p.NameOf(private.Public()))
		}
		return a.listRequests(p, o.name)
	})
}

func (a Commands) acceptRequest(ctx context.Context, p *sharing.People, o *inviteOptions) error {
	req, err := p.FindRequest(o.accept)
	if err != nil {
		return err
	}
	if o.name != "" && !strings.EqualFold(o.name, req.Name) {
		return cli.Usagef("have them ask again: aergo invite --request "+ui.Clean(cli.ShellWord(o.name)),
			"invite: that request is from %s, and not from %s", req.Name, o.name)
	}
	if req.IsKnown && o.name == "" {
		return cli.Usagef(fmt.Sprintf("if it really is theirs, run aergo invite %s --accept %s", req.Name, req.Code),
			"invite: that request is for another computer of %s, which could then act as %[1]s", req.Name)
	}

	if _, err := p.Accept(ctx, req, o.may); err != nil {
		return err
	}
	if req.IsKnown {
		return a.UI.Result(req, "Let another computer of %s in\n", req.Name)
	}
	return a.UI.Result(req, "Gave %s %s access\n", req.Name, cmp.Or(o.grant, "write"))
}

func (a Commands) declineRequest(ctx context.Context, p *sharing.People, code string, by key.Public) error {
	req, err := p.FindRequest(code)
	if err != nil {
		return err
	}
	if err := p.Decline(ctx, req, by); err != nil {
		return err
	}
	return a.UI.Result(req, "Removed the request of %s\n", req.Name)
}

// listRequests prints the requests that wait, or those of one name. If that person has not asked yet, it
// says how they can.
func (a Commands) listRequests(p *sharing.People, name string) error {
	all, err := p.Requests()
	if err != nil {
		return err
	}
	found := 0
	for _, req := range all {
		if name != "" && !strings.EqualFold(name, req.Name) {
			continue
		}
		found++
		if err := a.UI.Result(req, "%s  %s, asked %s\n", req.Code, req.Asker(), formatTime(req.Time)); err != nil {
			return err
		}
	}

	switch {
	case found > 0:
		a.UI.Note("if they tell you the same code, run aergo invite NAME --accept CODE")
	case name != "":
		return a.printSteps(p, name)
	default:
		a.UI.Note("nobody has asked for access; aergo invite NAME shows how they can")
	}
	return nil
}

func (a Commands) printSteps(p *sharing.People, name string) error {
	address := p.Address
	if address == "" {
		path, err := a.Find()
		if err != nil {
			return err
		}
		address = filepath.Dir(path)
	}
	folder := cli.ShellWord(a.defaultCloneName(address))
	steps := []string{"aergo clone " + cli.ShellWord(address), "aergo -C " + folder + " invite --request " + cli.ShellWord(name)}
	return a.UI.Result(StepsJSON{steps}, "On the computer of %s, run:\n\n  %s\n  %s\n\nThat prints a code, with which %s runs:\n\n  aergo invite %s --accept CODE\n",
		ui.Clean(name), ui.Clean(steps[0]), ui.Clean(steps[1]), ui.Clean(p.Owner.Name), ui.Clean(cli.ShellWord(name)))
}
