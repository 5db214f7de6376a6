package sqlcommand

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/postgres"
)

// ServeJSON is the announcement that aergo sql --serve prints when it is ready.
type ServeJSON struct {
	URL        string `json:"url"` // with the password
	Repository string `json:"repository"`
}

// serve answers Postgres clients at the address typed until ctx is canceled. An empty address selects a free
// port.
func serve(ctx context.Context, a *cli.App, typed string) error {
	at, err := parseLoopback(typed)
	if err != nil {
		return err
	}
	path, err := a.Find()
	if err != nil {
		return err
	}
	user, err := a.SilentUser() // connections do not share the terminal
	if err != nil {
		return err
	}

	files, err := a.RepositoryFiles(path)
	if err != nil {
		return err
	}
	opts := user.Options(path)
	r, err := repo.Open(files, opts)
	if err != nil {
		return err
	}
	defer r.Close()

	name := filepath.Base(filepath.Dir(path))
	if ref.Name(name).CheckPart() != nil {
		name = "ledger"
	}
	own := postgres.LocalRepository{Name: name, User: opts.Identity, Open: func(context.Context) (*repo.Repo, func(), error) {
		return r, func() {}, nil
	}}
	own.Commit = func(ctx context.Context, r repo.API, req repo.CommitRequest) (repo.CommitResult, error) {
		return committer{r, a}.Commit(ctx, req)
	}
	return listen(ctx, a, own, at, path)
}

// parseLoopback reads PORT or HOST:PORT, which has to be on this machine.
func parseLoopback(typed string) (netip.AddrPort, error) {
	text := strings.Replace(typed, "localhost:", "127.0.0.1:", 1)
	if port := strings.TrimPrefix(typed, ":"); typed == "" {
		text = "127.0.0.1:0"
	} else if _, err := strconv.Atoi(port); err == nil {
		text = "127.0.0.1:" + port
	}

	at, err := netip.ParseAddrPort(text)
	if err != nil {
		return at, cli.Usagef("for example: aergo sql --serve 5432", "%.40q is neither PORT nor IP:PORT", typed)
	}
	if !at.Addr().Unmap().IsLoopback() {
		return at, cli.Usagef("give only a port; to serve other machines, run aergo daemon --postgres "+typed+" --public",
			"--serve accepts only local connections, but %s is not a loopback address", at.Addr())
	}
	return at, nil
}

func listen(ctx context.Context, a *cli.App, own postgres.LocalRepository, at netip.AddrPort, path string) error {
	l, err := net.Listen("tcp", at.String())
	if err != nil {
		return cli.Usagef("without an address, aergo sql --serve picks a free port", "%v", err)
	}
	defer func() { _ = l.Close() }() // Serve also closes the listener

	server, address, err := postgres.NewLocalServer(own, l.Addr())
	if err != nil {
		return err
	}
	if stop, err := rpc.ServeRowLocks(ctx, path, server.RowLocks(own.Name)); err == nil {
		defer stop()
	} else { // clients may still read a folder that cannot be written
		a.UI.Note("commands will not wait for the row locks of this server: %v", err)
	}

	if err := cmp.Or(a.UI.Result(ServeJSON{URL: address, Repository: filepath.Dir(path)}, "%s\n", address), a.UI.Flush()); err != nil {
		return err
	}
	a.UI.Note("changes are kept, and enter the history with aergo commit or aergo merge; Ctrl-C stops the server")

	a.CollectSteadily()
	server.Serve(ctx, l)
	return nil
}
