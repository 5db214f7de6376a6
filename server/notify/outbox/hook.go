package outbox

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/internal/problem"
	"aergo/repo/ref"
	"aergo/server/notify"
	"aergo/server/notify/webhook"
)

// HookConfig is the configuration of a webhook.
type HookConfig struct {
	URL    string   `json:"url"`
	Events []string `json:"events"`           // types and topics; empty for all
	Branch ref.Name `json:"branch,omitempty"` // events of other branches are left out; empty for all
}

// Hook is a webhook.
type Hook struct {
	ID int `json:"id"` // never reused within the repository
	HookConfig
	By     string    `json:"by"`
	Added  time.Time `json:"added"`
	Secret string    `json:"secret"`
	Queue

	Disabled  string    `json:"disabled,omitempty"`   // why the webhook is disabled; events still queue
	OldSecret string    `json:"old_secret,omitempty"` // signs too, for rotationOverlap after Rotated
	Rotated   time.Time `json:"rotated,omitzero"`
}

// rotationOverlap is how long a receiver has to change to a new secret.
const rotationOverlap = 24 * time.Hour

// Secrets returns the secrets with which a delivery is signed at the time now.
func (h *Hook) Secrets(now time.Time) []string {
	if h.OldSecret != "" && now.Before(h.Rotated.Add(rotationOverlap)) {
		return []string{h.Secret, h.OldSecret}
	}
	return []string{h.Secret}
}

// Describe describes a completed action for the audit log. It includes only the scheme and host of the URL,
// since many receivers have a token in the rest.
func (h HookJSON) Describe(action HookAction) string {
	u, err := url.Parse(h.URL)
	if err != nil {
		u = &url.URL{}
	}
	done := map[HookAction]string{
		Add: "added", Remove: "removed", Test: "tested", Redeliver: "repeated a delivery of", Rotate: "rotated the secret of",
		Enable: "enabled", Disable: "disabled",
	}
	return fmt.Sprintf("%s webhook %d, to %s://%s", done[action], h.ID, u.Scheme, u.Host)
}

func (h *Hook) wants(e notify.Event) bool {
	ofBranch := h.Branch == "" || e.Data.Branch == "" || h.Branch == e.Data.Branch
	return ofBranch && (len(h.Events) == 0 || slices.ContainsFunc(h.Events, e.Type.Is))
}

// RecordAttempt records an attempt to deliver the first queued event, and returns its final outcome.
func (h *Hook) RecordAttempt(a Attempt) Outcome { return h.recordAttempt(a, maxRecent) }

// HookJSON is a webhook as commands, routes and pages show it.
type HookJSON struct {
	ID int `json:"id"`
	HookConfig
	By     string    `json:"by"`
	Added  time.Time `json:"added"`
	Secret string    `json:"secret,omitempty"` // set only after Add and Rotate

	State      string    `json:"state"`              // "new", "ok", "failing" or "disabled"
	Disabled   string    `json:"disabled,omitempty"` // why the webhook is disabled
	Waiting    int       `json:"waiting"`
	Next       time.Time `json:"next,omitzero"`
	Dropped    uint64    `json:"dropped"`
	Deliveries []Attempt `json:"deliveries"`
}

// JSON returns the webhook without its secret.
func (h *Hook) JSON() HookJSON {
	out := HookJSON{
		ID: h.ID, HookConfig: h.HookConfig, By: h.By, Added: h.Added,
		State: "new", Waiting: len(h.Waiting), Next: h.Next, Dropped: h.Dropped, Deliveries: append([]Attempt{}, h.Recent...),
	}
	if len(h.Recent) > 0 {
		out.State = "failing"
		if h.Recent[0].Outcome == Delivered {
			out.State = "ok"
		}
	}
	if h.Disabled != "" {
		out.State, out.Disabled = "disabled", h.Disabled
	}
	return out
}

// HookAction is a kind of change to a repository's webhooks.
type HookAction string

// The actions that can be performed on a webhook.
const (
	Add       HookAction = "add"
	Remove    HookAction = "remove"
	Test      HookAction = "test"
	Redeliver HookAction = "redeliver"
	Rotate    HookAction = "rotate"
	Enable    HookAction = "enable"
	Disable   HookAction = "disable" // only the daemon does it
)

// Request describes an action on a repository's webhooks.
type Request struct {
	Verb       HookAction `json:"-"`
	HookConfig            // for Add
	Hook       int        `json:"id"`    // for all other actions
	Event      string     `json:"event"` // for Redeliver: the ID of a recent delivery
}

// Do performs req for the identity named by, and returns the affected webhook. After Add and Rotate, the
// result includes the secret. The error wraps problem.ErrUsage, or fs.ErrNotExist if the webhook or the event
// does not exist.
func (s *State) Do(req Request, by string, now time.Time) (HookJSON, error) {
	if req.Verb == Add {
		return s.addHook(req.HookConfig, by, now)
	}
	h, err := s.Hook(req.Hook)
	if err != nil {
		return HookJSON{}, err
	}

	if h.Disabled != "" && (req.Verb == Test || req.Verb == Redeliver) {
		return HookJSON{}, problem.Usagef(fmt.Sprintf("run aergo hooks enable %s %d", s.Repository, h.ID),
			"webhook %d is disabled: %s", h.ID, h.Disabled)
	}

	var number uint64
	switch req.Verb {
	case Enable: // the caller becomes responsible for the webhook
		h.Disabled, h.By, h.Next = "", by, time.Time{}
		return h.JSON(), nil
	case Rotate:
		h.Secret, h.OldSecret, h.Rotated = webhook.NewSecret(), h.Secret, now
		out := h.JSON()
		out.Secret = h.Secret
		return out, nil
	case Remove:
		gone := h.JSON()
		s.Hooks = slices.DeleteFunc(s.Hooks, func(h Hook) bool { return h.ID == gone.ID })
		return gone, nil
	case Test:
		number = s.store(notify.Event{Type: notify.Test, Time: now,
			Data: notify.Data{Summary: by + " sent a test event to this webhook", By: by}})
	case Redeliver:
		at := slices.IndexFunc(h.Recent, func(a Attempt) bool { return a.ID == req.Event })
		if at < 0 {
			return HookJSON{}, s.errMissing(fmt.Sprintf("%.80q is not among the recent deliveries of webhook %d", req.Event, h.ID))
		}
		number = h.Recent[at].Event
	default:
		return HookJSON{}, problem.Usagef("use add, remove, test, redeliver, rotate or enable", "unknown webhook action %.40q", req.Verb)
	}

	if !slices.Contains(h.Waiting, number) {
		h.push(number, MaxHookWaiting)
	}
	h.Next = time.Time{} // the caller has probably fixed the receiver
	return h.JSON(), nil
}

func (s *State) addHook(w HookConfig, by string, now time.Time) (HookJSON, error) {
	if err := webhook.CheckURL(w.URL); err != nil {
		return HookJSON{}, problem.Usagef("give a URL such as https://example.org/aergo", "%v", err)
	}
	for _, name := range w.Events {
		if !slices.ContainsFunc(notify.Types(), func(t notify.Type) bool { return t.Is(name) }) {
			hint := "name a type such as proposal.merged, or a topic: " + strings.Join(notify.Topics(), ", ")
			return HookJSON{}, problem.Usagef(hint, "unknown event type %.40q", name)
		}
	}
	if err := w.Branch.Check(); w.Branch != "" && err != nil {
		return HookJSON{}, err
	}
	if len(s.Hooks) >= MaxHooks {
		return HookJSON{}, problem.Usagef("remove one with aergo hooks remove "+s.Repository+" ID",
			"a repository can have at most %d webhooks", MaxHooks)
	}

	s.LastHook++
	w.Events = append([]string{}, slices.Compact(slices.Sorted(slices.Values(w.Events)))...)
	h := Hook{ID: s.LastHook, HookConfig: w, By: by, Added: now, Secret: webhook.NewSecret()}
	s.Hooks = append(s.Hooks, h)

	out := h.JSON()
	out.Secret = h.Secret
	return out, nil
}

// ParseID parses the ID of a webhook. The error wraps problem.ErrUsage.
func ParseID(typed string) (int, error) {
	id, err := strconv.Atoi(typed)
	if err != nil {
		return 0, problem.Usagef("run aergo hooks REPOSITORY to list the webhooks", "%.40q is not the number of a webhook", typed)
	}
	return id, nil
}

// Hook returns the webhook with the given ID. The pointer is valid until a webhook is added or removed. The
// error wraps fs.ErrNotExist.
func (s *State) Hook(id int) (*Hook, error) {
	if at := slices.IndexFunc(s.Hooks, func(h Hook) bool { return h.ID == id }); at >= 0 {
		return &s.Hooks[at], nil
	}
	return nil, s.errMissing(fmt.Sprintf("%s has no webhook %d", s.Repository, id))
}

func (s *State) errMissing(what string) error {
	err := problem.Mark(errors.New(what), fs.ErrNotExist)
	return problem.WithHint("aergo hooks "+s.Repository+" lists webhooks and their deliveries", err)
}
