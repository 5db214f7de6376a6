package relayer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/bridge/attestor"
	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/net/transfer"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/server/daemon/setting"
)

// The default and the minimum interval at which a witness polls its source.
const (
	defaultInterval = 10 * time.Second
	minInterval     = time.Second
)

// votesFolder is the folder of the daemon in which its witnesses keep their open votes.
const votesFolder = "votes"

// duty is one rule of the setting links_witness: a request like that of the command aergo link witness, which
// the daemon repeats periodically.
type duty struct {
	attestor.Request
	repository string
	remote     string // the remote that votes are submitted to; empty for the repository itself
	interval   time.Duration
	due        time.Time
}

// parseDuty reads REPOSITORY LINK [TABLE [KEY...]] [--messages] [--every DURATION] [--remote NAME].
func parseDuty(rule string) (*duty, error) {
	d := &duty{interval: defaultInterval}
	var args []string
	for words := strings.Fields(rule); len(words) > 0; words = words[1:] {
		switch word := words[0]; {
		case word == "--messages":
			d.Messages = true
		case word == "--remote" && len(words) > 1:
			words = words[1:]
			d.remote = words[0]
		case word == "--every" && len(words) > 1:
			words = words[1:]
			var err error
			if d.interval, err = time.ParseDuration(words[0]); err != nil || d.interval < minInterval {
				return nil, errors.New("--every takes a duration of at least 1s")
			}
		case strings.HasPrefix(word, "--"):
			return nil, errors.New("the options are --messages, --every DURATION and --remote NAME")
		default:
			args = append(args, word)
		}
	}

	if len(args) < 2 || transfer.CheckRepository(args[0]) != nil || link.CheckName(args[1]) != nil {
		return nil, errors.New("it must begin with a repository and a link, as in 'shop bank accounts'")
	}
	d.repository, d.Link = args[0], args[1]
	if len(args) > 2 {
		d.Table, d.Keys = args[2], args[3:]
	}
	return d, nil
}

// linkWitness runs the configured witness tasks ([duty]) of one link sequentially, so that the statements
// that these tasks propose do not compete for the same statement number.
type linkWitness struct {
	duties []*duty
	log    *slog.Logger
	seen   object.Hash // the head of the repository before the last round
	votes  billy.Filesystem
	noted  map[string]bool
}

// witnesses returns a witness for each link that the settings name.
func (s *Service) witnesses() ([]*linkWitness, error) {
	var all []*linkWitness
	byLink := map[[2]string]*linkWitness{}
	for _, rule := range s.Witness {
		d, err := parseDuty(rule)
		if err != nil {
			return nil, setting.Invalidf("links_witness", "%q: %v", rule, err)
		}

		name := [2]string{d.repository, d.Link}
		if byLink[name] == nil {
			byLink[name] = &linkWitness{}
			all = append(all, byLink[name])
		}
		w := byLink[name]
		w.duties = append(w.duties, d)
		if d.remote != w.duties[0].remote {
			return nil, setting.Invalidf("links_witness", "%q: all rules for a link must have the same --remote", rule)
		}
	}
	return all, nil
}

// startWitnesses runs the witnesses in the background.
func (s *Service) startWitnesses() error {
	all, err := s.witnesses()
	if err != nil || len(all) == 0 {
		return err
	}
	folder, err := s.host.Folder(votesFolder)
	if err != nil {
		return err
	}

	for _, w := range all {
		first := w.duties[0]
		w.votes = durable.Disk(folder)
		w.log = s.host.Log().With("repository", first.repository, "link", first.Link)
		loop := s.loop(first.repository, s.overrides[first.repository])
		loop.Chores = []links.Task{w.runRound}
		loop.Use = func(ctx context.Context, c *links.Client, fn func() error) error {
			return s.useAsWitness(ctx, first, c, fn)
		}
		loop.OnResult = func(_ string, err error) {
			if err != nil {
				w.log.Warn("witness is stuck", "error", err)
			} else {
				w.log.Info("witness is no longer stuck")
			}
		}
		s.host.Go(func(ctx context.Context) { loop.Run(ctx, first.Link) })
	}
	return nil
}

// useAsWitness connects c to the repository named by the witnessing task d, with the daemon's key, and calls
// fn. It fails if that repository lacks the link that d names, because a [links.Loop] would not report a
// missing link.
func (s *Service) useAsWitness(ctx context.Context, d *duty, c *links.Client, fn func() error) error {
	own, err := s.host.Owner(ctx)
	if err != nil {
		return err
	}
	return s.host.UseAPIAs(ctx, own, d.repository, "link witness", func(r *repo.Repo, api repo.API) error {
		c.API, c.Options, c.Remote = api, linkOptions(r), d.remote
		c.Options.Identity = own.Name
		if err := c.Fetch(ctx); err != nil {
			return err
		}
		if _, err := c.Link(ctx, d.Link); err != nil {
			return err
		}
		return fn()
	})
}

// runRound is the links.Task of a witness. It runs each configured check of the linked source ([duty]) that
// is due, and votes on other witnesses' statements as soon as the repository has changed.
func (w *linkWitness) runRound(ctx context.Context, c *links.Client, l *link.Link) error {
	if isHub, err := attestor.IsHubLink(ctx, c, l); err != nil {
		return err
	} else if isHub {
		return w.attest(ctx, c, l)
	}

	head, err := c.API.Resolve(ctx, c.Revision())
	if err != nil {
		return err
	}
	var failed []error
	if head.ID != w.seen {
		failed = append(failed, w.run(ctx, c, attestor.Request{Link: l.Name}))
	}
	for _, d := range w.duties {
		if time.Now().Before(d.due) {
			continue
		}
		if err := w.run(ctx, c, d.Request); err != nil {
			failed = append(failed, err)
		} else {
			d.due = time.Now().Add(d.interval)
		}
	}

	if err := errors.Join(failed...); err != nil {
		return err
	}
	w.seen = head.ID
	return nil
}

func (w *linkWitness) run(ctx context.Context, c *links.Client, req attestor.Request) error {
	req.VoteFolder = w.votes
	req.Note = w.note
	reports, err := attestor.Witness(ctx, c, req)
	for _, r := range reports {
		w.log.Debug("statement", "number", r.Number, "about", r.About, "state", r.State)
	}
	if err != nil && req.Table != "" {
		return fmt.Errorf("%s: %w", req.Table, err)
	}
	return err
}

// note logs each distinct message only once, since every round repeats a message while its cause lasts.
func (w *linkWitness) note(format string, args ...any) {
	const maxRemembered = 1000
	if w.noted == nil || len(w.noted) == maxRemembered {
		w.noted = map[string]bool{}
	}
	text := fmt.Sprintf(format, args...)
	if !w.noted[text] {
		w.noted[text] = true
		w.log.Info("witness", "note", text)
	}
}

// attest votes for the messages that a linked ledger sends through this repository, which is a hub that
// forwards messages between ledgers. The daemon votes as one of the hub's keepers.
func (w *linkWitness) attest(ctx context.Context, c *links.Client, l *link.Link) error {
	votes, err := attestor.Attest(ctx, c, l)
	for _, v := range votes {
		w.log.Debug("vote", "message", v.Message, "target", v.Target, "refusal", v.Refusal)
	}
	return plumbing.Ignore(err, links.ErrTooEarly)
}
