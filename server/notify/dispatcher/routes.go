package dispatcher

import (
	"embed"
	"strings"
	"time"

	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/server/notify"
	"aergo/server/notify/outbox"
)

//go:embed web
var files embed.FS

func (s *Service) part() gateway.Part {
	return gateway.Part{
		Routes: []gateway.Route{
			{Name: "hooks", Handle: s.hooks},
			{Name: "hooks", Post: true, Rest: true, Handle: s.changeHooks},
			{Name: "hooks", Page: true, Handle: func(v *gateway.Visit) (gateway.Answer, error) { return s.hooksPage(v, nil) }},
			{Name: "hooks", Page: true, Post: true, Rest: true, Handle: s.changeHooksByForm},

			{Name: "watch", Handle: s.showWatch},
			{Name: "watch", Post: true, Handle: s.watch},
			{Name: "watch", Page: true, Handle: s.watchPage},
			{Name: "watch", Page: true, Post: true, Handle: s.watchByForm},
		},
		Tabs: []gateway.Tab{
			{Title: "Watch", Page: "watch", Shown: func(v *gateway.Visit) bool {
				_, err := s.people.Caller(v)
				return s.isMailEnabled() && err == nil
			}},
			{Title: "Webhooks", Page: "hooks", Shown: func(v *gateway.Visit) bool { return s.people.CheckRepositoryAdmin(v) == nil }},
		},
		Files: files,
	}
}

// syncToHeads reads the current branch heads of the repository that the request v is for, and returns a
// function that passes them to State.Follow.
func (s *Service) syncToHeads(v *gateway.Visit) (follow func(*outbox.State), err error) {
	err = s.host.Use(v.Context(), v.Name(), func(r *repo.Repo) error {
		genesis, heads, err := readHeads(v.Context(), r)
		follow = func(state *outbox.State) { state.Follow(genesis, heads) }
		return err
	})
	return follow, err
}

// read returns the outbox state of the visited repository.
func (s *Service) read(v *gateway.Visit) (*outbox.State, error) {
	follow, err := s.syncToHeads(v)
	if err != nil {
		return nil, err
	}
	state, err := s.box.Read(v.Name())
	if err == nil {
		follow(state)
	}
	return state, err
}

// edit applies fn to the stored notification state of the repository that the request v is about.
func (s *Service) edit(v *gateway.Visit, fn func(*outbox.State) error) error {
	follow, err := s.syncToHeads(v)
	if err != nil {
		return err
	}
	err = s.change(v.Context(), v.Name(), func(state *outbox.State) error {
		follow(state)
		return fn(state)
	})
	if err == nil { // a branch may have moved in between
		s.scan(v.Context(), v.Name(), s.host.Use)
	}
	return err
}

func (s *Service) hooksOf(v *gateway.Visit) ([]outbox.HookJSON, error) {
	if err := s.people.CheckRepositoryAdmin(v); err != nil {
		return nil, err
	}
	state, err := s.read(v)
	if err != nil {
		return nil, err
	}

	return lists.Map(state.Hooks, func(h outbox.Hook) outbox.HookJSON { return h.JSON() }), nil
}

func (s *Service) hooks(v *gateway.Visit) (gateway.Answer, error) {
	all, err := s.hooksOf(v)
	return gateway.JSON(gateway.List[outbox.HookJSON]{Items: all}), err
}

// hooksPage shows the webhooks. If added is not nil, it also shows that webhook's new secret.
func (s *Service) hooksPage(v *gateway.Visit, added *outbox.HookJSON) (gateway.Answer, error) {
	all, err := s.hooksOf(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	return v.Render(gateway.Page{Template: "hooks", Title: "Webhooks", Main: struct {
		Hooks  []outbox.HookJSON
		Added  *outbox.HookJSON
		Topics []string
	}{all, added, notify.Topics()}})
}

// applyHookRequest applies an administrator's change of the webhooks. The rest of the path names the action.
func (s *Service) applyHookRequest(v *gateway.Visit, read func(*outbox.Request) error) (h outbox.HookJSON, err error) {
	if err := s.people.CheckRepositoryAdmin(v); err != nil {
		return h, err
	}
	req := outbox.Request{Verb: outbox.HookAction(v.Rest())}
	if err := read(&req); err != nil {
		return h, err
	}

	err = s.edit(v, func(state *outbox.State) error {
		if h, err = state.Do(req, v.Who().Name, time.Now().UTC()); err != nil {
			return err
		}
		return s.people.Registry().RecordRepository(v.Context(), v.Who().Name, v.Name(), "", h.Describe(req.Verb))
	})
	if err == nil {
		s.host.Log().Info("webhook", "verb", string(req.Verb), "repository", v.Name(), "hook", h.ID, "identity", v.Who().Name,
			"what", h.Describe(req.Verb))
	}
	return h, err
}

func (s *Service) changeHooks(v *gateway.Visit) (gateway.Answer, error) {
	h, err := s.applyHookRequest(v, func(req *outbox.Request) error { return v.Decode(req) })
	return gateway.JSON(h), err
}

func (s *Service) changeHooksByForm(v *gateway.Visit) (gateway.Answer, error) {
	form := v.Request().PostForm
	h, err := s.applyHookRequest(v, func(req *outbox.Request) (err error) {
		req.URL, req.Events, req.Branch = strings.TrimSpace(form.Get("url")), form["events"], ref.Name(strings.TrimSpace(form.Get("branch")))
		req.Event = form.Get("event")
		if req.Verb != outbox.Add {
			req.Hook, err = outbox.ParseID(form.Get("id"))
		}
		return err
	})

	switch {
	case err != nil:
		return gateway.Answer{}, err
	case h.Secret != "": // do not redirect, since the secret can be shown only once
		return s.hooksPage(v, &h)
	}
	return gateway.SeeOther(gateway.Link(v.Name(), "hooks")), nil
}

// watchJSON describes a person's mail subscription to a repository.
type watchJSON struct {
	Level   outbox.Level `json:"level"`
	Address string       `json:"address"` // the mail address; empty if the host knows none
	Sends   bool         `json:"sends"`   // the host has a mail server
	Waiting int          `json:"waiting"`
	Failing bool         `json:"failing"` // the last message could not be delivered
}

func (s *Service) watchOf(v *gateway.Visit) (watchJSON, error) {
	p, err := s.people.Caller(v)
	if err != nil {
		return watchJSON{}, err
	}
	state, err := s.read(v)
	if err != nil {
		return watchJSON{}, err
	}

	out := watchJSON{Level: state.LevelOf(p.Name), Address: p.Email, Sends: s.isMailEnabled()}
	if r := state.Reader(p.Name); r != nil {
		out.Waiting, out.Failing = len(r.Waiting), len(r.Recent) > 0 && r.Recent[0].Outcome != outbox.Delivered
	}
	return out, nil
}

func (s *Service) showWatch(v *gateway.Visit) (gateway.Answer, error) {
	w, err := s.watchOf(v)
	return gateway.JSON(w), err
}

func (s *Service) watchPage(v *gateway.Visit) (gateway.Answer, error) {
	w, err := s.watchOf(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	return v.Render(gateway.Page{Template: "watch", Title: "Watch", Main: w})
}

func (s *Service) setLevel(v *gateway.Visit, level outbox.Level) error {
	p, err := s.people.Caller(v)
	if err != nil {
		return err
	}
	return s.edit(v, func(state *outbox.State) error { return state.Watch(p.Name, level) })
}

func (s *Service) watch(v *gateway.Visit) (gateway.Answer, error) {
	var req struct {
		Level outbox.Level `json:"level"`
	}
	if err := v.Decode(&req); err != nil {
		return gateway.Answer{}, err
	}
	if err := s.setLevel(v, req.Level); err != nil {
		return gateway.Answer{}, err
	}
	return s.showWatch(v)
}

func (s *Service) watchByForm(v *gateway.Visit) (gateway.Answer, error) {
	err := s.setLevel(v, outbox.Level(v.Request().PostForm.Get("level")))
	return gateway.SeeOther(gateway.Link(v.Name(), "watch")), err
}
