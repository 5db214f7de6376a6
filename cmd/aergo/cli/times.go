package cli

import (
	"time"

	"aergo/internal/dates"
)

// Now returns the current time by the environment's clock.
func (a *App) Now() time.Time {
	if a.Env.Clock != nil {
		return a.Env.Clock()
	}
	return time.Now()
}

// ParseTime reads a point in time as people type it. A day or a month stands for its beginning, and an empty
// text for the zero time.
func (a *App) ParseTime(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	span, ok := dates.Parse(text, a.Now())
	if !ok {
		return time.Time{}, Usagef("write a time such as "+dates.Example, "%q is not a time", text)
	}
	return span.First, nil
}
