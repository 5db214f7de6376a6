package signin

import (
	"bytes"
	"context"
	"net/http"
	"strings"
	"sync"

	"aergo/server/gateway"
	"aergo/server/people/scim"
)

const scimPath = "/api/v1/scim"

// authorKey is the context key for the caller's name.
type authorKey struct{}

// scimRoute serves SCIM to administrators.
func (s *Service) scimRoute() gateway.Route {
	server := sync.OnceValues(func() (http.Handler, error) {
		return scim.New(scim.Options{
			Registry: s.registry, IsRequired: s.isRequired, BaseURL: strings.TrimRight(s.URL, "/") + scimPath + "/v2", Log: s.host.Log(),
			TeamsOf: func(group string) []string { return s.teamsOf([]string{group}) },
			Author:  func(r *http.Request) string { return "scim:" + r.Context().Value(authorKey{}).(string) },
		})
	})

	handle := func(v *gateway.Visit) (gateway.Answer, error) {
		if err := s.checkAdmin(v); err != nil {
			return gateway.Answer{}, err
		}
		if !v.IsBearer() {
			return gateway.Answer{}, forbidden("SCIM needs a bearer token", "send the header Authorization: Bearer TOKEN")
		}
		handler, err := server()
		if err != nil {
			return gateway.Answer{}, err
		}

		w := &answerWriter{header: http.Header{}}
		http.StripPrefix(scimPath, handler).ServeHTTP(w, v.Request().WithContext(context.WithValue(v.Context(), authorKey{}, v.Who().Name)))
		a := gateway.Answer{Status: w.status, Type: w.header.Get("Content-Type"), Body: w.Bytes()}
		if at := w.header.Get("Location"); at != "" {
			a.Header = [][2]string{{"Location", at}}
		}
		return a, nil
	}
	return gateway.Route{Name: "scim", Host: true, Rest: true, AnyParams: true, AnyMethod: true, Handle: handle}
}

// answerWriter is an http.ResponseWriter that records the response in memory.
type answerWriter struct {
	bytes.Buffer
	header http.Header
	status int
}

func (w *answerWriter) Header() http.Header    { return w.header }
func (w *answerWriter) WriteHeader(status int) { w.status = status }
