package postgres

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"net"
	"net/url"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/server/certificate"
	"aergo/server/postgres/database"
)

// Resource limits for a repository that is served to its owner.
const (
	ownConnections = 256
	ownMemoryBytes = 512 << 20
	ownWriteBytes  = 64 << 20
)

// LocalRepository is a repository that is served to its owner.
type LocalRepository struct {
	Name, User string
	Open       func(ctx context.Context) (r *repo.Repo, release func(), err error)
	Report     func(Report)
	// Commit may be nil; see database.Database.
	Commit func(ctx context.Context, r repo.API, req repo.CommitRequest) (repo.CommitResult, error)
	// Writer stores the clients' changes. The default is database.PendingWriter.
	Writer database.Writer
}

// Protocol is the name by which a TLS client asks for Postgres' protocol.
const Protocol = "postgresql"

// NewLocalServer returns a server of one repository for a local listener, and the URL for clients, which
// contains a new random password. The clients' changes become uncommitted transactions of the repository.
func NewLocalServer(own LocalRepository, at net.Addr) (*Server, string, error) {
	pair, err := certificate.New() // some drivers insist on TLS
	if err != nil {
		return nil, "", err
	}
	config := certificate.Config(pair, Protocol)

	password := rand.Text()
	scratch := &scratchDatabases{own: own, all: map[string]*scratchDatabase{}}
	connect := func(ctx context.Context, login Login) (*database.Database, error) {
		if subtle.ConstantTimeCompare([]byte(login.Password), []byte(password)) != 1 {
			return nil, problem.WithHint("use the address that aergo sql --serve printed", ErrPassword)
		}
		return scratch.connect(ctx, login)
	}
	address := url.URL{Scheme: "postgres", User: url.UserPassword("aergo", password), Host: at.String(), Path: "/" + own.Name}
	server := NewServer(Options{Connect: connect, TLS: config, Connections: ownConnections, Report: own.Report})
	server.scratch = scratch
	return server, address.String(), nil
}

func (own LocalRepository) database(name string) (*database.Database, error) {
	if own.Writer == nil {
		own.Writer = database.PendingWriter{}
	}
	_, isPending := own.Writer.(database.PendingWriter) // other writers sign a transaction in memory
	readings := database.ParseName(name)
	if name == database.Maintenance {
		readings = append(readings, database.Beginning(own.Name))
	}
	for _, reading := range readings {
		if reading.Repository == own.Name {
			return &database.Database{
				Name: reading, User: own.User, Open: own.Open, Writer: own.Writer, IsOwn: true, Commit: own.Commit,
				Others:      func(context.Context) ([]string, error) { return []string{own.Name}, nil },
				MemoryBytes: ownMemoryBytes, WriteBytes: ownWriteBytes, Spills: isPending,
			}, nil
		}
	}
	return nil, problem.WithHint("connect to "+own.Name, fmt.Errorf("database %.80q: %w", name, repo.ErrNoRepository))
}
