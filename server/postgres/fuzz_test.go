package postgres

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/postgres/database"
)

func encodeMessages(t testing.TB, all ...pgproto3.FrontendMessage) (data []byte) {
	for _, msg := range all {
		var err error
		data, err = msg.Encode(data)
		must.Do(t, err)
	}
	return data
}

// FuzzConversation sends arbitrary bytes after a login. The server must end the session without reporting an
// internal error.
func FuzzConversation(f *testing.F) {
	f.Add(encodeMessages(f, &pgproto3.Query{
		String: "BEGIN; SAVEPOINT a; DELETE FROM accounts; ROLLBACK TO a; DECLARE c CURSOR FOR SELECT 1; FETCH c; SHOW ALL",
	}))
	f.Add(encodeMessages(f, &pgproto3.Query{String: "COPY accounts FROM STDIN CSV"},
		&pgproto3.CopyData{Data: []byte("3,\"Cy\",1\n")}, &pgproto3.CopyFail{}))
	f.Add(encodeMessages(f,
		&pgproto3.Parse{Name: "s", Query: "SELECT * FROM accounts WHERE id > $1", ParameterOIDs: []uint32{21}},
		&pgproto3.Describe{ObjectType: 'S', Name: "s"},
		&pgproto3.Bind{PreparedStatement: "s", ParameterFormatCodes: []int16{1}, Parameters: [][]byte{{0, 0}}, ResultFormatCodes: []int16{1}},
		&pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{MaxRows: 1},
		&pgproto3.Close{ObjectType: 'S', Name: "s"}, &pgproto3.Execute{}, &pgproto3.Sync{},
	))
	hello := encodeMessages(f, &pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30,
		Parameters: map[string]string{"user": Anybody}})

	f.Fuzz(func(t *testing.T, data []byte) {
		w := &world{t: t, repo: repotest.New(t)}
		_, err := w.repo.Execute(t.Context(), repo.ExecuteRequest{SQL: accounts}, nil)
		must.Do(t, err)
		server := NewServer(Options{Connections: 1, Report: w.localRepository().Report,
			Connect: func(context.Context, Login) (*database.Database, error) {
				db, err := w.localRepository().database("shop")
				db.MaxTime = time.Second
				return db, err
			}})

		near, far := net.Pipe()
		go func() {
			defer near.Close()
			_, _ = near.Write(hello)
			_, _ = near.Write(data)
		}()
		server.beginLogin(far)
		server.serve(t.Context(), discardConn{far})
	})
}

// discardConn is a connection that discards all writes and ignores deadlines, so that writing succeeds even
// after the peer has closed it.
type discardConn struct{ net.Conn }

func (discardConn) Write(p []byte) (int, error)      { return len(p), nil }
func (discardConn) SetWriteDeadline(time.Time) error { return nil }
func (discardConn) SetReadDeadline(time.Time) error  { return nil }
