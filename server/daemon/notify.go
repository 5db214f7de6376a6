package daemon

import (
	"errors"
	"net"
)

// What a service manager is told. See sd_notify(3).
const (
	stateReady    = "READY=1"
	stateStopping = "STOPPING=1"
)

// notify tells the service manager, which listens at a socket of datagrams, in which state the daemon is.
// Without a socket nobody is told.
func notify(socket, state string) error {
	if socket == "" {
		return nil
	}
	c, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		return err
	}
	_, err = c.Write([]byte(state))
	return errors.Join(err, c.Close())
}

// tellManager calls notify, and only logs a failure.
func (d *Daemon) tellManager(state string) {
	if err := notify(d.opts.NotifySocket, state); err != nil {
		d.log.Warn("the service manager could not be notified", "state", state, "error", err.Error())
	}
}
