// Package relayer makes a daemon maintain the links from its repositories to other ledgers. It advances each
// link to newer blocks of the other ledger according to the link's policy, freezes a link whose ledger
// contradicts itself, and relays messages for the links that ask for that. For the links that the operator
// names, it also acts as a witness, which reads the link's source and signs its observations.
//
// It maintains links only for the repositories that the operator names, because a repository's administrators
// choose the links' addresses, and the daemon connects to these addresses with its own key and rights. For
// the same reason the operator names the links whose ledgers the daemon forwards to its own readers.
package relayer

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path"
	"slices"
	"strings"

	"aergo/bridge/fetchers"
	"aergo/bridge/links"
	"aergo/bridge/relay"
	"aergo/contract/link"
	"aergo/internal/wake"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/daemon/setting"
)

// linkTasks returns the tasks that a daemon runs for each link.
func linkTasks(log *slog.Logger) []links.Task {
	report := func(r relay.Report) {
		if r.Trouble != nil {
			log.Warn("message is stuck", "link", r.Link, "message", r.Message.Text("id"), "error", r.Trouble)
		}
	}
	return []links.Task{
		links.FollowTask,
		relay.IfAlways(relay.AtOrigin(relay.Task(report))),
	}
}

// Service follows links. It is a service.Service.
type Service struct {
	Repositories []string
	Addresses    string   // path of a file with lines REPOSITORY LINK ADDRESS; may be empty
	Forward      []string // patterns of REPOSITORY/LINK, as of path.Match
	Renew        []string // patterns, as for Forward
	Witness      []string // rules in the syntax of parseDuty

	host      service.Host
	overrides map[string]map[string]string // address overrides, by repository and link
	health    healthCache
}

// Settings implements service.Configurable.
func (s *Service) Settings() []setting.Setting {
	return []setting.Setting{
		{Name: "links", Help: "follow the links of `REPOSITORY`, with the daemon's key; may be repeated", Into: &s.Repositories},
		{Name: "links_at", Help: "read the addresses of linked ledgers from `FILE`, with lines REPOSITORY LINK ADDRESS", Into: &s.Addresses, IsPath: true},
		{
			Name: "links_renew", Into: &s.Renew,
			Help: "keep the quotes up to date of the followed links that match `PATTERN`, such as shop/acme or shop/*; may be repeated",
		},
		{
			Name: "links_forward", Into: &s.Forward,
			Help: "let a repository's readers read the linked ledgers that match `PATTERN`, such as shop/eu or shop/*; may be repeated",
		},
		{
			Name: "links_witness", Into: &s.Witness,
			Help: "witness a link with the daemon's key, by a `RULE` such as 'shop bank accounts --every 1m'; may be repeated",
		},
	}
}

// Check implements service.Configurable.
func (s *Service) Check() error {
	for _, name := range s.Repositories {
		if transfer.CheckRepository(name) != nil {
			return setting.Invalidf("links", "%q is not a repository name", name)
		}
	}
	if err := cmp.Or(checkPatterns("links_forward", s.Forward), checkPatterns("links_renew", s.Renew)); err != nil {
		return err
	}
	for _, pattern := range s.Renew {
		followed := func(name string) bool { return setting.MatchesAny([]string{path.Dir(pattern)}, name) }
		if !slices.ContainsFunc(s.Repositories, followed) {
			return setting.Invalidf("links_renew", "%q matches no repository that links names", pattern)
		}
	}
	_, err := s.witnesses()
	return err
}

func checkPatterns(name string, patterns []string) error {
	for _, pattern := range patterns {
		if _, err := path.Match(pattern, ""); err != nil || !strings.Contains(pattern, "/") {
			return setting.Invalidf(name, "%q is not a pattern of REPOSITORY/LINK, such as shop/eu or shop/*", pattern)
		}
	}
	return nil
}

// renewals returns the task that keeps a repository's quotes (copies of rows of linked ledgers) up to date,
// for the links that match a pattern in s.Renew. It returns nil if s.Renew is empty.
func (s *Service) renewals(repository string) []links.Task {
	if len(s.Renew) == 0 {
		return nil
	}
	renew := links.RenewTask()
	return []links.Task{func(ctx context.Context, c *links.Client, l *link.Link) error {
		if !setting.MatchesAny(s.Renew, repository+"/"+l.Name) {
			return nil
		}
		return renew(ctx, c, l)
	}}
}

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	if len(s.Repositories)+len(s.Forward)+len(s.Witness) == 0 {
		return nil
	}
	addresses, err := s.addresses()
	if err != nil {
		return err
	}

	s.host, s.overrides = host, addresses
	changes := map[string]chan struct{}{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(s.Repositories))) {
		changes[name] = make(chan struct{}, 1)
		loop := s.loop(name, addresses[name])
		loop.Changed = changes[name]
		s.watchHealth(name, loop)
		host.Go(func(ctx context.Context) { loop.Run(ctx) })
	}

	host.OnChange(func(_ context.Context, repository string) { wake.Ring(changes[repository]) })
	return s.startWitnesses()
}

// addresses reads the overrides for the addresses of links, by repository and link. The addresses may contain
// passwords.
func (s *Service) addresses() (map[string]map[string]string, error) {
	all := map[string]map[string]string{}
	if s.Addresses == "" {
		return all, nil
	}
	text, err := os.ReadFile(s.Addresses)
	if err != nil {
		return nil, err
	}

	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		switch {
		case len(words) == 0:
			continue
		case len(words) != 3:
			return nil, setting.Invalidf("links_at", "line %d is not of the form REPOSITORY LINK ADDRESS", i+1)
		case all[words[0]] == nil:
			all[words[0]] = map[string]string{}
		}
		all[words[0]][words[1]] = words[2]
	}
	return all, nil
}

// loop returns the loop that maintains the links of a repository.
func (s *Service) loop(repository string, addresses map[string]string) *links.Loop {
	return &links.Loop{
		Chores: append(linkTasks(s.host.Log().With("repository", repository)), s.renewals(repository)...),
		Client: func() *links.Client {
			c := fetchers.Client(nil, repo.Options{})
			c.From = addresses
			c.Nearby = func(ctx context.Context, l *link.Link) (repo.Remote, error) {
				return s.nearby(ctx, repository, l, c.Address(l))
			}
			return c
		},
		Use: func(ctx context.Context, c *links.Client, fn func() error) error {
			own, err := s.host.Owner(ctx)
			if err != nil {
				return err
			}
			return s.host.UseAPIAs(ctx, own, repository, "link follow", func(r *repo.Repo, api repo.API) error {
				c.API, c.Options = api, linkOptions(r)
				return fn()
			})
		},
		OnResult: func(name string, err error) {
			log := s.host.Log().With("repository", repository, "link", name)
			if err != nil {
				log.Warn("link is stuck", "error", err)
			} else {
				log.Info("link is no longer stuck")
			}
		},
	}
}

// linkOptions returns the options with which r connects to linked repositories.
func linkOptions(r *repo.Repo) repo.Options {
	own := r.Inside().Opts
	opts := repo.Options{Clock: own.Clock, Dial: own.Dial, Keys: own.Keys, Identity: own.Identity}
	if own.OpenPath != nil {
		opts.OpenPath = func(ctx context.Context, path string) (*repo.Repo, error) {
			other, err := own.OpenPath(ctx, path)
			if err != nil {
				return nil, err
			}
			return repo.Over(other), nil
		}
	}
	return opts
}
