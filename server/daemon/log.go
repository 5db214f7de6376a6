package daemon

import (
	"context"
	"errors"
	"log/slog"
	"strings"

	"aergo/internal/problem"
	"aergo/server/daemon/service"
)

func (d *Daemon) newLogger(level slog.Level) *slog.Logger {
	opts := &slog.HandlerOptions{Level: level, ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
		if d.isEncrypted.Load() {
			return withholdData(a)
		}
		return explainError(groups, a)
	}}
	if d.opts.Settings.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(d.opts.Log, opts))
	}
	return slog.New(slog.NewTextHandler(d.opts.Log, opts))
}

// withholdData keeps the data of repositories out of an encrypted host's log. It relies on errors being
// logged as errors, and not as their texts.
func withholdData(a slog.Attr) slog.Attr {
	switch a.Key {
	case "path", "table", "about", "refusal", "panic":
		return slog.Attr{}
	}
	if err, ok := a.Value.Any().(error); ok {
		return slog.String(a.Key, service.Brief(err))
	}
	return a
}

// logNote logs a repository's note. The notes on erasures name rows.
func (d *Daemon) logNote(line, folder string) {
	if d.isEncrypted.Load() && strings.Contains(line, "eras") && !strings.HasPrefix(line, "volume ") {
		line = "handled an erasure"
	}
	d.log.Info(line, "folder", folder)
}

// unexplainedError is an error that is logged without a summary or a hint.
type unexplainedError struct{ error }

func (e unexplainedError) Unwrap() error { return e.error }

// errorText returns the log's value for the outcome of a request, which is empty on success.
func errorText(err error) slog.Value {
	if err == nil {
		return slog.StringValue("")
	}
	return slog.AnyValue(unexplainedError{err})
}

// explainError formats an error attribute as a command would print it, with its summary and hint. An error
// that lacks either is logged as plain text, because in a log most such errors are failed connections, not
// bugs.
func explainError(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() != slog.KindAny {
		return a
	}
	err, ok := a.Value.Any().(error)
	if !ok {
		return a
	}
	kind := problem.Of(context.Background(), err)
	if errors.As(err, new(unexplainedError)) || kind.Summary == problem.Unexpected || kind.Hint == "" {
		return slog.String(a.Key, err.Error())
	}
	return slog.Group("", a.Key, kind.Message(err), "hint", kind.Hint)
}
