package daemon

import (
	"errors"
	"net"
)

// The states that are sent to a service manager. See sd_notify(3).
const (
	stateReady    = "READY=1"
	stateStopping = "STOPPING=1"
)

// sdNotify sends the daemon's state to the service manager's datagram socket. It does nothing without a
// socket.
func sdNotify(socket, state string) error {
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

// notifyManager calls sdNotify, and only logs a failure.
func (d *Daemon) notifyManager(state string) {
	if err := sdNotify(d.opts.NotifySocket, state); err != nil {
		d.log.Warn("the service manager could not be notified", "state", state, "error", err)
	}
}
