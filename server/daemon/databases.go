package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/internal/problem"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/server/postgres"
	"aergo/server/postgres/database"
)

// Resource limits for a Postgres client.
const (
	queryMemoryBytes = 128 << 20
	transactionBytes = 64 << 20
	anonymousTimeout = 10 * time.Second // for a statement without a token, as over HTTP
)

// pgClient is a Postgres client that is connected to a repository. It implements database.Writer.
type pgClient struct {
	d          *Daemon
	token      string          // empty for an anonymous client
	who        object.Identity // as the token names it; see findSuccessor
	repository string
	end        func(error) // cuts the connection
}

// connectPostgres finds the database of a login. A repository that the client may not read is reported as
// missing.
func (d *Daemon) connectPostgres(ctx context.Context, login postgres.Login) (*database.Database, error) {
	g := &pgClient{d: d, token: login.Password, end: login.End}
	connCtx, leave := d.conns.track(ctx, func() { login.End(errToken) })
	context.AfterFunc(ctx, leave)
	var err error
	if g.who, err = g.identify(connCtx); err != nil {
		return nil, err
	}

	readings := database.ParseName(login.Database)
	if login.Database == database.Maintenance {
		readable, err := g.readableRepositories(ctx)
		if err != nil {
			return nil, err
		}
		for _, name := range readable {
			readings = append(readings, database.Beginning(name))
		}
	}
	for _, name := range readings {
		if d.repositories.Check(name.Repository) != nil {
			continue
		}
		err := gatewayRepos{d}.Allow(ctx, g.who, name.Repository, gateway.Read, "")
		if errors.Is(err, gateway.ErrDenied) {
			continue
		}

		g.repository = name.Repository
		db := &database.Database{
			Name: name, User: g.who.Name, Open: g.open, Allow: g.checkRead, Others: g.readableRepositories, Writer: g, Node: g,
			MemoryBytes: queryMemoryBytes, WriteBytes: transactionBytes,
		}
		if g.token == "" {
			db.User, db.MaxTime = postgres.Anybody, anonymousTimeout
		}
		return db, err
	}
	return nil, errNoDatabase(login.Database)
}

func errNoDatabase(name string) error {
	const hint = "use the name of a repository that you can read, as in shop, shop/BRANCH or shop@REVISION"
	return problem.WithHint(hint, fmt.Errorf("database %.80q: %w", name, repo.ErrNoRepository))
}

var errToken = problem.WithHint("use a token as the password; the operator creates one with aergo daemon token NAME", postgres.ErrPassword)

// identify returns the identity that the client's token currently belongs to, or the zero identity for an
// anonymous client.
func (g *pgClient) identify(ctx context.Context) (object.Identity, error) {
	if g.token == "" {
		return object.Identity{}, nil
	}
	who, err := g.d.authenticate(ctx, g.token)
	if errors.Is(err, gateway.ErrBadToken) {
		err = errToken
	}
	return who, err
}

func (g *pgClient) allow(ctx context.Context, r *repo.Repo, action transfer.Action, branch ref.Name) error {
	return g.d.allow(ctx, r, Request{Who: key.Public(g.who.Key), Repository: g.repository, Action: action, Branch: branch, byToken: true})
}

// checkRead fails if the token has been revoked, or the right to read taken away.
func (g *pgClient) checkRead(ctx context.Context, r *repo.Repo) error {
	if _, err := g.identify(ctx); err != nil {
		return err
	}
	err := g.allow(ctx, r, transfer.Read, "")
	if errors.Is(err, transfer.ErrDenied) {
		g.d.metrics.denials.WithLabelValues(string(transfer.Read)).Inc()
		return errNoDatabase(g.repository)
	}
	return err
}

// open opens the repository for an SQL transaction. If the daemon holds the client's key, the repository
// signs with that key.
func (g *pgClient) open(ctx context.Context) (*repo.Repo, func(), error) {
	r, release, err := g.d.repositories.hold(ctx, g.repository, func(r *repo.Repo) error { return g.checkRead(ctx, r) })
	if err != nil {
		return nil, nil, err
	}

	// Cursors and long results keep reading without another check, so cut the connection if the right to read
	// ends.
	watched, leave := g.d.conns.track(ctx, func() { g.end(errNoDatabase(g.repository)) })
	g.d.watchRight(watched, Request{Who: g.who.Key, Repository: g.repository, Action: transfer.Read, byToken: true})
	unhold := release
	release = func() {
		leave()
		unhold()
	}

	who := object.Identity{Key: g.d.findSuccessor(ctx, r, g.who.Key), Name: g.who.Name}
	r = r.For(who.Key)
	opts, err := g.d.optionsAs(ctx, who, g.repository, "sql")
	if err != nil { // May reports this if the client tries to write
		return r, release, nil
	}
	as, err := r.As(ctx, opts)
	if err != nil {
		release()
		return nil, nil, err
	}
	return as, func() {
		_ = as.Close()
		release()
	}, nil
}

// readableRepositories returns the repositories that the client may read.
func (g *pgClient) readableRepositories(ctx context.Context) ([]string, error) {
	names, err := g.d.repositories.Names()
	return slices.DeleteFunc(names, func(name string) bool {
		isVisible, err := g.d.isVisible(ctx, g.who, name)
		return err != nil || !isVisible
	}), err
}

// May implements database.Writer.
func (g *pgClient) May(ctx context.Context, r *repo.Repo, branch ref.Name) error {
	if err := g.checkToken(ctx); err != nil {
		return err
	}
	if err := g.allow(ctx, r, transfer.Write, branch); errors.Is(err, transfer.ErrDenied) {
		return database.ReadOnlyError("ask an administrator to run aergo directory grant "+g.who.Name+" write",
			"%s has no write access to branch %s", g.who.Name, branch)
	} else if err != nil {
		return err
	}
	return g.checkSigner(ctx, r)
}

func (g *pgClient) checkToken(ctx context.Context) error {
	if g.token == "" {
		return database.ReadOnlyError("connect with your name, and a token as the password", "it was opened without a token")
	}
	_, err := g.identify(ctx)
	return err
}

// checkSigner fails unless the repository signs as the client. Otherwise it would sign as the daemon.
func (g *pgClient) checkSigner(ctx context.Context, r *repo.Repo) error {
	present := g.d.findSuccessor(ctx, r, g.who.Key)
	switch {
	case g.signsWith(ctx, r, present):
		return nil
	case present == g.who.Key:
		const hint = "ask the operator for an identity whose key the daemon holds; see aergo daemon token --help"
		return database.ReadOnlyError(hint, "the daemon has no key to sign changes as %s", g.who.Name)
	case (gatewayRepos{g.d}).HasKey(ctx, object.Identity{Key: present, Name: g.who.Name}, g.repository):
		return nil // the key was replaced during the transaction, and Write signs with the new one
	}
	return database.ReadOnlyError("ask the operator to give the daemon the new key, under the name "+g.who.Name+"-new",
		"the key of %s was replaced, and the daemon does not have the new key", g.who.Name)
}

func (g *pgClient) signsWith(ctx context.Context, r *repo.Repo, k key.Public) bool {
	signer, err := r.Inside().Signer(ctx, r.Inside().Opts.Identity)
	return err == nil && signer.Identity == object.Identity{Key: k, Name: g.who.Name}
}

// reopenIfRotated returns r, or the repository anew if the client's key was replaced since r was opened.
func (g *pgClient) reopenIfRotated(ctx context.Context, r *repo.Repo) (_ *repo.Repo, release func(), _ error) {
	present := g.d.findSuccessor(ctx, r, g.who.Key)
	if present == g.who.Key || g.signsWith(ctx, r, present) {
		return r, func() {}, nil
	}
	r, release, err := g.open(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := g.checkSigner(ctx, r); err != nil {
		release()
		return nil, nil, err
	}
	return r, release, nil
}

// Operate implements database.Writer. In a network it returns when the result is final.
func (g *pgClient) Operate(ctx context.Context, r *repo.Repo, name ref.Name, fn func(*repo.Repo) (any, error)) (any, error) {
	r, release, err := g.reopenIfRotated(ctx, r)
	if err != nil {
		return nil, err
	}
	defer release()
	err = cmp.Or(g.checkToken(ctx), g.checkSigner(ctx, r))
	if err == nil && name != "" {
		err = g.May(ctx, r, name)
	}
	if err != nil {
		return nil, err
	}

	member := g.d.networks.await(ctx, g.repository)
	if member == nil {
		return fn(r)
	}
	if err := g.AwaitCurrent(ctx); err != nil {
		return nil, err
	}
	out, err := runInTurn(ctx, member, r, fn)
	if err == nil {
		member.node.AwaitKnown(ctx)
	}
	return out, explainNodeError(err)
}
