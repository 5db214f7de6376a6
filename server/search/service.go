package search

import (
	"embed"
	"net/url"
	"slices"

	"aergo/ops/display"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
)

//go:embed web
var files embed.FS

// maxConcurrentSearches limits the searches that run concurrently. Further requests wait until the gateway
// times them out.
const maxConcurrentSearches = 2

// Service adds the search page and route to a daemon. It is a service.Service.
type Service struct {
	host    service.Host
	running chan struct{}
}

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	s.host, s.running = host, make(chan struct{}, maxConcurrentSearches)
	params := []string{"q", "in", "after"}
	host.Show(gateway.Part{
		Routes: []gateway.Route{
			{Name: "search", Host: true, Params: params, Handle: s.route},
			{Name: "search", Host: true, Page: true, Params: params, Handle: s.page},
		},
		Tabs:  []gateway.Tab{{Title: "Search", Page: "search", Host: true}},
		Files: files,
	})
	return nil
}

func (s *Service) find(v *gateway.Visit) (Result, error) {
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	case <-v.Context().Done():
		return Result{}, v.Context().Err()
	}

	return Find(v.Context(), s.host, Request{
		Text: v.Param("q"), In: v.Param("in"), After: v.Param("after"),
		MayRead: func(name string, r *repo.Repo) (bool, error) { return s.host.MayRead(v.Context(), v.Who(), name, r) },
	})
}

func (s *Service) route(v *gateway.Visit) (gateway.Answer, error) {
	out, err := s.find(v)
	return gateway.JSON(out), err
}

func (s *Service) page(v *gateway.Visit) (a gateway.Answer, err error) {
	view := struct {
		Result
		Text, In, More string
	}{Text: v.Param("q"), In: v.Param("in")}

	if view.Text != "" {
		if view.Result, err = s.find(v); err != nil {
			return a, err
		}
	}
	view.Hits = slices.DeleteFunc(view.Hits, func(h Hit) bool { return display.IsInternal(h.Table) })
	if view.Next != nil {
		view.More = "/search?" + url.Values{"q": {view.Text}, "in": {view.In}, "after": {*view.Next}}.Encode()
	}
	return v.Render(gateway.Page{Template: "search-host", Title: "Search", Tab: "search", Main: view})
}
