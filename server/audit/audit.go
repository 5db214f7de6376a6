// Package audit reports the changes that each user made on a host, including grants of access, across all its
// repositories: as a page, as a route, and for aergo daemon audit. It reads records that exist anyway, and so
// cannot disagree with them: the registry of people, each repository's operation log, and the blocks of its
// branches and its Directory.
//
// It stores nothing, so removing a repository removes its record. It reports reads and refusals only of
// tokens, and shows neither cells nor the arguments of commands.
package audit

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/people"
)

// Kind is the category of an event.
type Kind string

// The kinds of events.
const (
	Access     Kind = "access"     // people, teams, keys, tokens, grants, and the protection of branches
	Data       Kind = "data"       // branches, tags and commits
	Review     Kind = "review"     // proposals
	Unreadable Kind = "unreadable" // a repository could not be read fully; no filter hides this event
)

// Event is one action by a user.
type Event struct {
	Time       time.Time `json:"time"`
	Who        string    `json:"who"`
	Kind       Kind      `json:"kind"`
	Verb       string    `json:"verb"`
	Repository string    `json:"repository"` // empty for changes to the host's people
	Subject    string    `json:"subject"`    // a person, @team, branch or tag
	What       string    `json:"what"`       // a sentence that describes the event
	Block      string    `json:"block"`      // empty if no block records the event
}

// Filter selects events. The zero value selects all events.
type Filter struct {
	Who          string // a pattern for the actor or the subject, or their name as it was typed
	Repository   string // a pattern; see fits
	Kind         Kind
	Verb         string
	Since, Until time.Time // Since is inclusive, Until exclusive
	Limit        int       // maximum number of newest events, plus ties with the last; 0 means no limit
}

func (f Filter) check() error {
	if _, err := path.Match(f.Repository, ""); err != nil {
		return problem.Usagef("give a repository's name, or a pattern such as finance/*", "%q is not a valid pattern", f.Repository)
	}
	if !slices.Contains([]Kind{"", Access, Data, Review}, f.Kind) {
		return problem.Usagef("the kinds are access, data and review", "unknown kind %q", f.Kind)
	}
	return nil
}

func (f Filter) wants(k Kind) bool { return f.Kind == "" || f.Kind == k }

func (f Filter) covers(repository string) bool { return fits(f.Repository, repository) }

// fits reports whether a name matches a pattern for path.Match, in which * also matches a slash or nothing at
// all. It ignores case. The empty pattern matches every name.
func fits(pattern, name string) bool {
	fold := func(text string) string { return strings.ReplaceAll(strings.ToLower(text), "/", "\x00") }
	matches, _ := path.Match(fold(strings.TrimSpace(pattern)), fold(name)) // a bad pattern can still be a name
	return pattern == "" || matches || strings.EqualFold(pattern, name)
}

func (g *collector) matches(e Event) bool {
	isAbout := func(who string) bool { return fits(who, e.Who) || fits(who, e.Subject) }
	return g.wants(e.Kind) && fits(g.Verb, e.Verb) && slices.ContainsFunc(g.names, isAbout)
}

// namesFor returns what a filter's Who may mean: itself, the name that an invitation makes of it, and the
// person whom a provider knows by it.
func namesFor(registry *people.Registry, typed string) ([]string, error) {
	names := []string{typed}
	if name, err := people.NameFor(typed); err == nil && !strings.ContainsAny(typed, "*?[") {
		names = append(names, name)
	}
	p, err := registry.ByUserName(typed)
	if p != nil {
		names = append(names, p.Name)
	}
	return names, err
}

// Trail is the list of audit events that Read returns.
type Trail struct {
	Events []Event // newest first
	More   bool    // older events were omitted because of the limit
}

// Read returns the events that match a filter. Each repository is read only as far back as the filter's times
// and limit require. The error wraps problem.ErrUsage if the filter is invalid.
func Read(ctx context.Context, registry *people.Registry, from service.Repositories, f Filter) (Trail, error) {
	if err := f.check(); err != nil {
		return Trail{}, err
	}
	who, err := namesFor(registry, f.Who)
	if err != nil {
		return Trail{}, err
	}
	g := &collector{Filter: f, Trail: Trail{Events: []Event{}}, names: who, registry: registry}
	_, unread := registry.Last() // loads the keys of tokens
	if err := cmp.Or(unread, g.collectPeople(registry), g.collectPeople(registry.Uses())); err != nil {
		return Trail{}, err
	}
	names, err := from.Names()
	if err != nil {
		return Trail{}, err
	}

	var unreadable []Event
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !f.covers(name) }) {
		err := from.Peek(ctx, name, func(r *repo.Repo) error { return repoCollector{g, name, r}.read(ctx) })
		if ctx.Err() != nil {
			return Trail{}, ctx.Err()
		}
		if err != nil && !errors.Is(err, repo.ErrNoRepository) {
			unreadable = append(unreadable, Event{Time: time.Now().UTC(), Kind: Unreadable, Repository: name, What: err.Error()})
		}
	}

	g.trim()
	g.Events = slices.Insert(g.Events, 0, unreadable...)
	return g.Trail, nil
}

// collector builds a Trail from the events that pass its filter.
type collector struct {
	Filter
	Trail
	names    []string  // see namesFor
	oldest   time.Time // older events fall outside the limit
	registry *people.Registry
}

// isTooOld reports whether all events at or before t are outside the filter or the limit.
func (g *collector) isTooOld(t time.Time) bool { return t.Before(g.Since) || t.Before(g.oldest) }

func (g *collector) isTooNew(t time.Time) bool { return !g.Until.IsZero() && !t.Before(g.Until) }

func (g *collector) add(e Event) {
	if g.isTooOld(e.Time) || g.isTooNew(e.Time) || !g.matches(e) {
		return
	}

	e.Time = e.Time.UTC()
	g.Events = append(g.Events, e)
	if g.Limit > 0 && len(g.Events)%(2*g.Limit) == 0 {
		g.trim()
	}
}

// trim sorts the events, and drops any beyond the limit. It never separates events with the same time, so
// that the time of the last event can begin the next page.
func (g *collector) trim() {
	slices.SortStableFunc(g.Events, func(a, b Event) int { return b.Time.Compare(a.Time) })
	if g.Limit == 0 || len(g.Events) <= g.Limit {
		return
	}

	last := g.Events[g.Limit-1].Time
	if cut := slices.IndexFunc(g.Events, func(e Event) bool { return e.Time.Before(last) }); cut >= 0 {
		g.Events, g.More, g.oldest = g.Events[:cut], true, last
	}
}

func (g *collector) collectPeople(registry *people.Registry) error {
	if !g.wants(Access) {
		return nil
	}

	var all []people.Entry
	err := registry.History(0, func(e people.Entry) error {
		all = append(all, e)
		return nil
	})
	for _, e := range slices.Backward(all) { // newest first; the stable sort keeps this order within a second
		event := Event{Time: e.Time, Who: e.By, Kind: Access, Verb: string(e.Verb), Repository: e.Repository, Subject: e.Person, What: e.Words()}
		if e.Repository != "" || e.Act != "" {
			event.Verb, event.Subject = cmp.Or(e.Act, "webhook"), ""
		}
		if g.covers(e.Repository) {
			g.add(event)
		}
	}
	return err
}
