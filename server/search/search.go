// Package search finds a text in all repositories of a host that the caller may read: in the names of
// repositories and tables, and in the keys and cells of the branch that each has checked out.
//
// It has no index and reads every row, so each search has limits, and reports where they cut it short. It
// searches neither earlier revisions nor stored files.
package search

import (
	"context"
	"errors"
	"path"
	"strings"
	"time"

	"aergo/internal/problem"
	"aergo/ops/display"
	"aergo/ops/fulltext"
	"aergo/ops/query"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/server/daemon/service"
	"aergo/table/value"
)

// Limits of a search.
const (
	MaxTextBytes = 256
	MaxHits      = 100             // no further repository is searched after this many hits
	MaxHitsOfOne = 20              // per repository, unless the request names only that one
	MaxTime      = 5 * time.Second // for starting further repositories, and for reading each

	maxCellRunes = 200 // longer cell texts are truncated
)

// Request describes a search.
type Request struct {
	Text  string
	In    string // a path.Match pattern of repository names; empty for all
	After string // search only the repositories whose names sort after this

	// MayRead reports whether a repository may be searched. If it is nil, all are. Nothing is revealed about
	// the other repositories.
	MayRead func(name string, r *repo.Repo) (bool, error)
}

// Hit is a repository, table, key or cell that contains the search text. The fields for smaller units than
// the match are empty; for example, a match in a table's name has no Key.
type Hit struct {
	Repository string `json:"repository"`
	Table      string `json:"table"`
	Key        string `json:"key"`
	Field      string `json:"field"`
	Text       string `json:"text"`          // the cell's text, truncated if it is long
	Row        string `json:"row,omitempty"` // the name of a row with a hidden key
}

// Result holds the hits of a search, sorted by repository, table and key.
type Result struct {
	Hits []Hit    `json:"items"`
	Cut  []string `json:"cut"`  // repositories that were searched only in part
	Next *string  `json:"next"` // Request.After for the rest; nil if no repository is left
}

func (req Request) check() error {
	if strings.TrimSpace(req.Text) == "" || len(req.Text) > MaxTextBytes {
		return problem.Usagef("look for a word, or a part of one", "the search text must have 1 to %d bytes", MaxTextBytes)
	}
	if _, err := path.Match(req.In, ""); err != nil {
		return problem.Usagef("name a repository, or some, as in finance/*", "%q is not a valid pattern", req.In)
	}
	return nil
}

// errEnough stops the search of a repository.
var errEnough = errors.New("enough")

// Find searches the repositories. The error wraps problem.ErrUsage if the request is invalid.
func Find(ctx context.Context, repos service.Repositories, req Request) (Result, error) {
	out := Result{Hits: []Hit{}, Cut: []string{}}
	if err := req.check(); err != nil {
		return out, err
	}
	names, err := repos.Names()
	if err != nil {
		return out, err
	}

	finder, began, last := fulltext.NewFinder(req.Text), time.Now(), ""
	for _, name := range names {
		if fits, _ := path.Match(req.In, name); name <= req.After || req.In != "" && !fits {
			continue
		}

		readable := req.MayRead == nil
		err := repos.Peek(ctx, name, func(r *repo.Repo) (err error) {
			if !readable {
				if readable, err = req.MayRead(name, r); !readable {
					return err
				}
			}
			if last != "" && (len(out.Hits) >= MaxHits || time.Since(began) > MaxTime) {
				out.Next = &last
				return nil
			}

			last = name
			maxHits := MaxHitsOfOne
			if req.In == name {
				maxHits = MaxHits
			}
			return out.findIn(ctx, name, r, finder, maxHits)
		})

		switch {
		case ctx.Err() != nil || out.Next != nil:
			return out, ctx.Err()
		case err != nil && readable: // a damaged or slow repository does not end the search
			out.Cut = append(out.Cut, name)
		}
	}
	return out, nil
}

// findIn adds the hits of a repository, and fails if it has more than maxHits.
func (out *Result) findIn(ctx context.Context, name string, r *repo.Repo, finder *fulltext.Finder, maxHits int) error {
	ctx, cancel := context.WithTimeout(ctx, MaxTime)
	defer cancel()
	var names *display.Namer
	found := func(tableName, key string, field value.Field) error {
		maxHits--
		if maxHits < 0 {
			return errEnough
		}
		hit := Hit{Repository: name, Table: tableName, Key: key, Field: field.Name, Text: textOf(field)}
		if key != "" && names.HidesKey(ctx, tableName) {
			hit.Row = names.RowName(ctx, tableName, []rowkey.Component{rowkey.Text(key)}).Title
		}
		out.Hits = append(out.Hits, hit)
		return nil
	}

	if finder.In([]byte(name)) {
		out.Hits = append(out.Hits, Hit{Repository: name})
	}

	head, err := r.Resolve(ctx, "HEAD") // reading by hash leaves out uncommitted changes
	if err != nil {
		return err
	}
	names = display.NewNamer(r, head.ID.String())
	tables, err := r.Tables(ctx, head.ID.String())
	if err != nil {
		return err
	}

	for _, t := range tables {
		if finder.In([]byte(t.Name)) {
			if err := found(t.Name, "", value.Field{}); err != nil {
				return err
			}
		}
		if err := r.Rows(ctx, t.Name, head.ID.String(), repo.WholeRows(ctx, r, query.GrepCells(finder, found))); err != nil {
			return err
		}
	}
	return nil
}

func textOf(field value.Field) string {
	if field.Name == "" {
		return ""
	}

	text, count := string(value.AppendPlain(nil, field.Enc)), 0
	for at := range text {
		count++
		if count > maxCellRunes {
			return text[:at] + "…"
		}
	}
	return text
}
