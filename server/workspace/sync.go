package workspace

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"

	"aergo/ops/importer/copies"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/words"
	"aergo/server/gateway"
	"aergo/worktree"
)

type syncView struct {
	notice
	Address    string // address of a remote that could not be added
	IsNew      bool   // the remote was to be created, not just connected
	MayAsk     bool   // the push was refused, since the shared folder does not know this computer
	MayPropose bool   // the push was refused, and a proposal may be accepted
}

func (s *server) syncPage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	if err := s.checkOwner(v); err != nil {
		return gateway.Answer{}, err
	}
	m := syncView{notice: n, Address: field(v, "address"), IsNew: field(v, "do") != "connect"}
	m.MayAsk = n.isStranger
	for _, p := range n.Problems {
		m.MayPropose = m.MayPropose || p.Code == "protected" && field(v, "do") == "sync"
	}
	return v.Render(gateway.Page{Template: "sync", Title: "Sync", Main: m})
}

func (s *server) sync(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.checkOwner(v); err != nil {
		return gateway.Answer{}, err
	}

	var err error
	switch field(v, "do") {
	case "sync":
		return s.syncBranch(v)
	case "fetch":
		err = s.As(v, "fetch", func(api repo.API) error {
			_, err := api.Fetch(v.Context(), "", "")
			return err
		})
	case "connect", "publish":
		err = s.addRemote(v)
	default:
		err = errBadForm
	}
	return gateway.SeeOther(gateway.Link(v.Name(), "sync")), err
}

func (s *server) syncBranch(v *gateway.Visit) (gateway.Answer, error) {
	report, err := s.runRound(v, ref.Name(field(v, "branch")), "sync")
	if err != nil {
		return gateway.Answer{}, err
	}
	if len(report.Lines)+len(report.Problems)+len(report.Questions) == 0 {
		report.Lines = []string{"Already up to date."}
	}
	if err := v.Refresh(); err != nil {
		return gateway.Answer{}, err
	}
	return s.syncPage(v, report.notice)
}

// runRound does the work of aergo sync or of aergo commit, as command selects. It fails if the branch that
// the page showed is no longer checked out.
func (s *server) runRound(v *gateway.Visit, shown ref.Name, command string) (*syncReport, error) {
	report := &syncReport{}
	err := s.As(v, command, func(api repo.API) error {
		_, current, err := api.Branches(v.Context())
		if err != nil {
			return err
		}
		if current != shown {
			return gateway.NewError(http.StatusConflict, "changed", "another branch has been checked out since the page was shown",
				"check the branch's name, and try again")
		}

		round := worktree.SyncRound{
			API: api, Repository: s.Clone.Folder, Message: strings.TrimSpace(field(v, "message")), Describe: s.Clone.Describe,
			Listener: report, IsOffline: command == "commit", Ask: report.answerFrom(v),
		}
		problems, err := s.runWithProposal(v, &round, shown, report)

		// A pull brings one branch, but the pages also list origin's other branches and its proposals.
		if err == nil && !round.IsOffline && len(s.remoteBranches(v)) > 0 {
			if _, failed := api.Fetch(v.Context(), "", ""); failed != nil && len(problems) == 0 {
				problems = append(problems, failed)
			}
		}
		for _, p := range problems {
			if errors.As(p, new(*copies.Question)) { // the page shows it with buttons
				continue
			}
			report.Problems = append(report.Problems, v.Explain(p))
			report.isStranger = report.isStranger || errors.Is(p, remote.ErrStranger)
		}
		return err
	})
	return report, err
}

// syncReport describes the steps of a sync in words. It implements worktree.SyncListener.
type syncReport struct {
	notice
	commit             object.Hash
	hasUpdatedProposal bool
}

// fileQuestion is a question about a working file, on a page whose form can be sent again with the answer.
type fileQuestion struct {
	*copies.Question
	ID     string // an answer counts only for the question that was shown
	Fields url.Values
}

// answerFrom returns an Asker that has the answer in a form, and adds the other questions to the report.
func (r *syncReport) answerFrom(v *gateway.Visit) worktree.OutdatedAsker {
	return func(q *copies.Question) copies.Answer {
		id := object.Sum([]byte(q.Error())).String()
		if answer := copies.Answer(field(v, "answer")); field(v, "question") == id && q.Offers(answer) {
			return answer
		}
		fields := url.Values{}
		for _, name := range []string{"do", "branch", "message"} {
			fields.Set(name, field(v, name))
		}
		r.Questions = append(r.Questions, fileQuestion{q, id, fields})
		return ""
	}
}

func (r *syncReport) add(format string, args ...any) {
	r.Lines = append(r.Lines, fmt.Sprintf(format, args...))
}

func (r *syncReport) addNotes(file string, notes []string) {
	for _, note := range withoutCommands(notes) {
		r.add("%s: %s.", file, note)
	}
}

func (r *syncReport) Staged(file *worktree.StageResult) error {
	if file.Transactions > 0 {
		r.add("Read your edits to %s.", file.Path)
	}
	r.addNotes(file.Path, file.Notes)
	return nil
}

func (r *syncReport) Committed(done repo.CommitResult) {
	r.commit = done.Block
	r.add("Committed %s to %s.", countChanges(done.Transactions), done.Branch)
}

func (r *syncReport) Pulled(done repo.PullResult) error {
	if !done.UpToDate {
		r.add("Pulled the new commits from origin.")
	}
	r.addSettled(done.Settled)
	r.addWorkbooks(done.Workbooks)
	for _, tag := range done.Fetched.Removed {
		r.add("Removed your tag %s at %s, which origin has deleted or has for another commit.", tag.Name, tag.Block.Short())
	}
	for _, tag := range done.Fetched.Tags {
		r.add("Pulled the tag %s.", tag.Name)
	}
	return nil
}

func (r *syncReport) Pushed(done repo.PushResult) error {
	if done.Left != "" {
		return fmt.Errorf("%w %s: it waits in origin as %s, because you may not sign merges there", remote.ErrWaits, done.Branch, done.Left)
	}
	if done.Created || !done.UpToDate {
		r.add("Pushed your commits to origin.")
	}
	r.addSettled(done.Settled)
	r.addWorkbooks(done.Workbooks)
	for _, tag := range done.Tags {
		r.add("Pushed the tag %s.", tag.Name)
	}
	for _, u := range done.Proposals {
		if u.Failure != "" {
			r.add("A proposal of this branch may lack your commits: %s.", u.Failure)
		} else {
			r.add("Updated proposal #%d.", u.Number)
			r.hasUpdatedProposal = true
		}
	}
	return nil
}

func (r *syncReport) TagDiffers(tag repo.TagConflict) {
	r.add("The tag %s was not synced: origin has refused it, or has it for another commit.", tag.Name)
}

func (r *syncReport) RightsChecked(report *repo.RightsReport) {
	if len(report.Restored) > 0 {
		r.add("Sent origin the changes of its permissions that it had lost: %s.", strings.Join(report.Restored, "; "))
	}
	if len(report.Lost) > 0 {
		r.add("Origin has lost changes of its permissions: %s.", strings.Join(report.Lost, "; "))
	}
	for _, w := range report.Writes {
		r.add("Written without the right, while origin had lost permissions: %s.", w)
	}
}

func (r *syncReport) Written(file *worktree.WriteResult) {
	if file.Rows > 0 || file.Created || file.Rearranged {
		r.add("Updated %s.", file.Path)
	}
	if file.Dropped != nil {
		r.add("%s: %v.", file.Path, file.Dropped)
	}
	if n := len(file.Disputed); n > 0 {
		r.add("%s keeps your edits in %s that others also changed.", file.Path, words.Count(int64(n), "cell", ""))
	}
	r.addNotes(file.Path, file.Notes)
}

func countChanges(n uint64) string { return words.Count(int64(min(n, 1<<62)), "change", "") }

// withoutCommands returns notes without the clauses that mention commands, which are meant for a terminal.
func withoutCommands(notes []string) (out []string) {
	for _, note := range notes {
		note = gateway.WithoutCommands(note)
		if note != "" {
			out = append(out, note)
		}
	}
	return out
}

// addressField returns the form's field "address". It refuses a relative path, since the page does not show
// the folder that it would be relative to.
func addressField(v *gateway.Visit) (string, error) {
	address, err := nameField(v, "address")
	if err == nil && !strings.Contains(address, "://") && !filepath.IsAbs(address) {
		return "", usageError(fmt.Sprintf("%q is neither a folder's full path nor an address", address),
			"write it like /mnt/team/prices or https://tables.example.org/prices")
	}
	return address, err
}

// addRemote makes an existing repository the remote origin, or creates one.
func (s *server) addRemote(v *gateway.Visit) error {
	address, err := addressField(v)
	if err != nil {
		return err
	}
	if field(v, "do") == "publish" {
		return s.Clone.Publish(v.Context(), address)
	}

	return s.As(v, "remote", func(api repo.API) error {
		if err := api.AddRemote(v.Context(), repo.DefaultRemote, address); err != nil {
			return err
		}
		_, err := api.Fetch(v.Context(), "", "")
		if err != nil { // remove the remote, since the page cannot correct its address
			_, failed := api.RemoveRemote(context.WithoutCancel(v.Context()), repo.DefaultRemote)
			err = errors.Join(err, failed)
		}
		return err
	})
}
