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

// notifyManager sends the daemon's state to the service manager's datagram socket, and only logs a failure.
// It does nothing without a socket.
func (d *Daemon) notifyManager(state string) {
	if d.opts.NotifySocket == "" {
		return
	}
	c, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: d.opts.NotifySocket, Net: "unixgram"})
	if err == nil {
		_, err = c.Write([]byte(state))
		err = errors.Join(err, c.Close())
	}
	if err != nil {
		d.log.Warn("the service manager could not be notified", "state", state, "error", err)
	}
}
