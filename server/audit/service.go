package audit

import (
	"embed"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"aergo/internal/problem"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
	"aergo/server/people"
	"aergo/server/people/signin"
)

//go:embed web
var files embed.FS

const (
	pageEvents = 200 // events per page, and the default limit of the route
	// MaxEvents is the maximum number of events in one response.
	MaxEvents = 100_000
)

// Service implements service.Service. It serves the audit page and route to members of people.Admins and to
// the daemon's own identity.
type Service struct {
	host     service.Host
	registry *people.Registry
}

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	s.host, s.registry = host, service.Find[*signin.Service](host.Services()).Registry()
	host.Show(gateway.Part{
		Routes: []gateway.Route{
			{Name: "audit", Host: true, Params: append(filters(), "limit", "format"), Handle: s.route},
			{Name: "audit", Host: true, Page: true, Params: filters(), Handle: s.page},
		},
		Tabs:  []gateway.Tab{{Title: "Audit", Page: "audit", Host: true, Shown: func(v *gateway.Visit) bool { return s.allow(v) == nil }}},
		Files: files,
	})
	return nil
}

func filters() []string { return []string{"who", "repository", "kind", "verb", "since", "until"} }

func (s *Service) allow(v *gateway.Visit) error {
	if err := v.RequireSignIn(); err != nil {
		return err
	}
	who := v.Who()
	p, err := s.registry.ByKey(who.Key)
	if err != nil || p != nil && p.Has(who.Key) && p.In(people.Admins) {
		return err
	}
	if owner, err := s.host.Owner(v.Context()); err == nil && owner.Key == who.Key {
		return nil
	}
	return gateway.NewError(http.StatusForbidden, "not-permitted", who.Name+" is not an administrator of this host",
		"ask the operator to run aergo people join "+who.Name+" "+people.Admins)
}

// read checks the visitor's access, and returns the audit events that the request's parameters select.
func (s *Service) read(v *gateway.Visit, limit int) (trail Trail, err error) {
	if err := s.allow(v); err != nil {
		return Trail{}, err
	}

	f := Filter{Who: v.Param("who"), Repository: v.Param("repository"), Kind: Kind(v.Param("kind")), Verb: v.Param("verb"), Limit: limit}
	if f.Since, err = parseTime(v.Param("since")); err != nil {
		return Trail{}, err
	}
	if f.Until, err = parseTime(v.Param("until")); err != nil {
		return Trail{}, err
	}
	if typed := v.Param("limit"); typed != "" {
		if f.Limit, err = strconv.Atoi(typed); err != nil || f.Limit < 1 || f.Limit > MaxEvents {
			return Trail{}, problem.Usagef("use limit=1000", "the limit must be 1 to %d", MaxEvents)
		}
	}
	return Read(v.Context(), s.registry, s.host, f)
}

func parseTime(typed string) (time.Time, error) {
	for _, layout := range []string{time.RFC3339Nano, time.DateOnly} {
		if t, err := time.Parse(layout, typed); err == nil || typed == "" {
			return t, nil
		}
	}
	return time.Time{}, problem.Usagef("write 2027-01-31, or 2027-01-31T08:00:00Z", "%q is not a valid time", typed)
}

// next returns the value that the query parameter "until" must have for the next page, or nil if there are no
// more events.
func (t Trail) next() *string {
	if !t.More {
		return nil
	}
	return new(t.Events[len(t.Events)-1].Time.Format(time.RFC3339Nano))
}

func (s *Service) route(v *gateway.Visit) (gateway.Answer, error) {
	switch v.Param("format") {
	case "csv":
		return s.export(v, "text/csv; charset=utf-8", WriteCSV)
	case "jsonl":
		return s.export(v, "application/x-ndjson", WriteLines)
	case "":
		trail, err := s.read(v, pageEvents)
		return gateway.JSON(gateway.List[Event]{Items: trail.Events, Next: trail.next()}), err
	}
	return gateway.Answer{}, problem.Usagef("the formats are csv and jsonl", "unknown format %q", v.Param("format"))
}

// export responds with a file. It fails if the events would be truncated and the request gave no limit,
// because a file cannot indicate truncation.
func (s *Service) export(v *gateway.Visit, contentType string, write func(io.Writer, []Event) error) (gateway.Answer, error) {
	trail, err := s.read(v, MaxEvents)
	if err == nil && trail.More && v.Param("limit") == "" {
		err = problem.Usagef("narrow the period with since and until, or run aergo daemon audit, which has no limit",
			"there are more than %d events", MaxEvents)
	}
	return gateway.Answer{
		Type: contentType, Header: [][2]string{{"Content-Disposition", `attachment; filename="audit.` + v.Param("format") + `"`}},
		Stream: func(w io.Writer) error { return write(w, trail.Events) },
	}, err
}

func (s *Service) page(v *gateway.Visit) (gateway.Answer, error) {
	trail, err := s.read(v, pageEvents)
	if err != nil {
		return gateway.Answer{}, err
	}

	with := func(path, name, value string) string {
		query := url.Values{}
		for _, each := range filters() {
			if v.Param(each) != "" {
				query.Set(each, v.Param(each))
			}
		}
		query.Set(name, value)
		return path + "?" + query.Encode()
	}

	view := struct {
		Events            []Event
		Asked             url.Values
		CSV, Lines, Older string
	}{trail.Events, v.Request().URL.Query(), with("/api/v1/audit", "format", "csv"), with("/api/v1/audit", "format", "jsonl"), ""}
	if until := trail.next(); until != nil {
		view.Older = with("/audit", "until", *until)
	}
	return v.Render(gateway.Page{Template: "audit", Title: "Audit", Main: view})
}
