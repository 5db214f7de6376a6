package hostcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"aergo/cmd/aergo/ui"
	"aergo/server/notify/outbox"
)

func (a *hookCommands) list(ctx context.Context, repository string) error {
	at, err := a.find(ctx, repository)
	if err != nil {
		return err
	}
	state, err := at.box.Read(repository)
	if err != nil {
		return err
	}
	at.follow(state)
	if len(state.Hooks) == 0 {
		a.UI.Note("%s has no webhooks; add one with aergo hooks add %s URL", repository, repository)
	}

	for _, h := range state.Hooks {
		if err := a.print(h.JSON()); err != nil {
			return err
		}
	}
	return nil
}

func (a *hookCommands) print(h outbox.HookJSON) error {
	head := fmt.Sprintf("%d %s on %s", h.ID, ui.Clean(h.URL), cmp.Or(strings.Join(h.Events, ","), "all events"))
	if h.Branch != "" {
		head += " of " + string(h.Branch)
	}
	head += fmt.Sprintf(": %s, %d waiting", h.State, h.Waiting)
	if h.Disabled != "" {
		head += ", since " + h.Disabled
	}
	if h.Dropped > 0 {
		head += fmt.Sprintf(", %d dropped", h.Dropped)
	}
	if !h.Next.IsZero() {
		head += ", next attempt " + h.Next.Local().Format(time.DateTime)
	}

	lines := []string{head}
	for _, d := range h.Deliveries {
		line := fmt.Sprintf("%s %s %s %s", d.Time.Local().Format(time.DateTime), d.ID, d.Type, d.Outcome)
		if d.Error != "" {
			line += fmt.Sprintf(" at attempt %d: %s", d.Tries, d.Error)
		}
		lines = append(lines, line)
	}
	return a.UI.Result(h, "%s\n", strings.Join(lines, "\n  "))
}
