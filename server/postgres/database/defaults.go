package database

import (
	"cmp"
	"context"

	"aergo/ops/access"
	"aergo/ops/plumbing"
)

// Defaults are the settings that a repository gives its connections.
type Defaults struct {
	Isolation    string // empty if the repository has chosen no level
	MixedDialect string // see plumbing.Config.DialectOfMixed
}

// Defaults returns the repository's defaults.
func (t *Transaction) Defaults() Defaults {
	config := t.repo.Inside().Config()
	return Defaults{Isolation: config.Isolation, MixedDialect: config.DialectOfMixed()}
}

// SetDefaults changes the defaults of later connections at once, except for those that d leaves empty. It
// needs an administrator.
func (t *Transaction) SetDefaults(ctx context.Context, d Defaults) error {
	if err := t.MayWrite(ctx); err != nil {
		return err
	}
	r := t.repo.Inside()
	return r.Update(ctx, "sql", func(c *plumbing.Change) error {
		l, err := r.Ledger(ctx)
		if err != nil {
			return err
		}
		if err := access.Authorize(l.Directory, r.Opts.Actor, access.Administer, access.AllBranches, r.Now); err != nil {
			return err
		}
		config, err := r.FreshConfig()
		config.MixedDialect = cmp.Or(d.MixedDialect, config.DialectOfMixed())
		config.Isolation = cmp.Or(d.Isolation, config.Isolation)
		c.Config = &config
		return err
	})
}
