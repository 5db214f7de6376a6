package share

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/local"
)

// InvitedJSON is an invitation that aergo invite has made, listed, withdrawn or accepted.
type InvitedJSON struct {
	invite.Invitation
	Link         string   `json:"link,omitempty"`
	Repositories []string `json:"repositories,omitempty"` // the addresses to clone, after --accept
}

func (a Commands) inviteToHost(ctx context.Context, o *inviteOptions, address string) error {
	req := invite.Request{
		Verb: invite.Create, Name: o.name, May: o.grant, IsAdmin: o.isAdmin, IsSamePerson: o.isSamePerson,
		Seconds: int64((o.lifetime + time.Second - 1) / time.Second), ID: o.withdraw,
	}
	switch {
	case o.isAsked, o.accept != "":
		return cli.Usagef("ask an administrator for a link, and run aergo invite --accept LINK", "invite: a host takes no requests or codes")
	case o.isAdmin && o.name == "":
		return cli.Usagef("for example: aergo invite ada --admin", "invite: the name is missing")
	case o.withdraw != "":
		req.Verb = invite.Withdraw
	case o.isListing():
		req.Verb = invite.List
	}

	out, err := a.AskHost(ctx, address, req)
	if err != nil {
		return fmt.Errorf("invite: %w", err)
	}
	if req.Verb == invite.Create && req.Name != "" {
		a.RememberRights(ctx, address)
	}
	return a.printInvitations(req.Verb, out)
}

// printInvitations prints the answer to a request that makes, lists or withdraws invitations.
func (a Commands) printInvitations(verb invite.Verb, out invite.Answer) error {
	i, shape := out.Invitation, InvitedJSON{Invitation: out.Invitation, Link: out.Link}
	switch {
	case verb == invite.List:
		return a.listInvitations(out.Open)
	case verb == invite.Withdraw:
		return a.UI.Result(shape, "Withdrew the link for %s\n", ui.Clean(i.Purpose()))
	case out.Link == "":
		a.UI.Note("if they can no longer sign in, an administrator of the host can make them a link, on the People page")
		return a.UI.Result(shape, "Gave %s %s access; they have an account on the host, and need no link\n", ui.Clean(i.Name), ui.Clean(i.May))
	}

	a.UI.Note("this link is for %s, and works once, until %s; it is not shown again", i.Purpose(), formatTime(i.Until))
	if link, _ := invite.ParseLink(out.Link); link.Warning() != "" {
		a.UI.Warn("%s", link.Warning())
	}
	return a.UI.Result(shape, "%s\n", ui.Clean(out.Link))
}

func (a Commands) listInvitations(open []invite.Invitation) error {
	if len(open) == 0 {
		a.UI.Note("no invitation is open; aergo invite NAME makes one")
	}
	for _, i := range open {
		access := ""
		if i.Repository != "" {
			access = ", " + i.May + " access to " + i.Repository
		}
		line := fmt.Sprintf("%s  %s%s, from %s, until %s", i.ID, i.Purpose(), access, i.By, formatTime(i.Until))
		if err := a.UI.Result(InvitedJSON{Invitation: i}, "%s\n", ui.Clean(line)); err != nil {
			return err
		}
	}
	return nil
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

// presentLink sends a request about a link to its host. The secret stays out of the operation log.
func (a Commands) presentLink(ctx context.Context, link invite.Link, req invite.Request) (invite.Answer, error) {
	a.Args = slices.Clone(a.Args)
	for i, arg := range a.Args {
		a.Args[i] = strings.ReplaceAll(arg, "#"+link.Secret, "")
	}
	req.Secret = link.Secret
	return a.AskHost(ctx, link.Origin+invite.Path, req)
}

// showLink returns what a link offers. A user who has no key yet takes the name that the link is for, under
// which their commits then appear.
func (a Commands) showLink(ctx context.Context, link invite.Link) (invite.Answer, error) {
	shown, err := a.presentLink(ctx, link, invite.Request{Verb: invite.Show})
	if err != nil {
		return shown, err
	}
	if warning := link.Warning(); !link.IsLocal() && warning != "" {
		a.UI.Warn("%s", warning)
	}

	user, err := a.SilentUser()
	if err != nil {
		return shown, err
	}
	names, err := user.Keys().List(ctx)
	if err != nil || len(names) > 0 || a.Env.Getenv("AERGO_IDENTITY") != "" || key.CheckName(shown.Invitation.Name) != nil {
		return shown, err
	}
	file := filepath.Join(user.Home, local.IdentityFile)
	if _, err := os.Stat(file); err == nil {
		return shown, nil
	}
	if err := os.MkdirAll(user.Home, 0o700); err != nil {
		return shown, err
	}
	return shown, os.WriteFile(file, []byte(shown.Invitation.Name+"\n"), 0o600)
}

// acceptLink makes the user's key one of the person whom a link is for. name matters only to a first
// administrator.
func (a Commands) acceptLink(ctx context.Context, link invite.Link, name string) (invite.Answer, error) {
	user, _, err := a.OwnKey(ctx, "")
	if err != nil {
		return invite.Answer{}, err
	}
	return a.presentLink(ctx, link, invite.Request{Verb: invite.Accept, Name: cmp.Or(name, user.Identity)})
}

func (a Commands) acceptAndReport(ctx context.Context, link invite.Link, name string) error {
	if _, err := a.showLink(ctx, link); err != nil {
		return err
	}
	out, err := a.acceptLink(ctx, link, name)
	if err != nil {
		return err
	}

	shape := InvitedJSON{Invitation: out.Invitation}
	lines := []string{fmt.Sprintf("This computer is signed in to %s as %s", link.Origin, ui.Clean(out.Invitation.Name))}
	for _, name := range out.Repositories {
		shape.Repositories = append(shape.Repositories, link.Origin+"/"+name)
		lines = append(lines, "  aergo clone "+ui.Clean(cli.ShellWord(link.Origin+"/"+name)))
	}
	return a.UI.Result(shape, "%s\n", strings.Join(lines, "\n"))
}

// repositoryOfLink returns the name of the repository that a clone of a link copies. If the link leads to
// several, the clone's folder has to name one.
func (a Commands) repositoryOfLink(ctx context.Context, link invite.Link, dir string) (string, error) {
	shown, err := a.showLink(ctx, link)
	if err != nil {
		return "", err
	}
	names := shown.Repositories
	if len(names) == 0 {
		return "", cli.WithHint("open it in a browser, or sign this computer in with aergo invite --accept LINK",
			fmt.Errorf("clone: %w: the link leads to the host, but to none of its repositories", repo.ErrNoRepository))
	}
	if folder, err := a.Path(dir); err == nil && dir != "" && len(names) > 1 {
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return path.Base(name) != filepath.Base(folder) })
	}
	if len(names) != 1 {
		return "", cli.Usagef("name the new folder after the one that you want: aergo clone LINK NAME",
			"clone: the link leads to several repositories: %s", strings.Join(shown.Repositories, ", "))
	}
	return names[0], nil
}
