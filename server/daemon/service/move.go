package service

import "context"

// MoveListener is a service that stores data under a repository's name.
type MoveListener interface {
	// OnMove is called after a repository has been renamed, or deleted if newName is empty.
	OnMove(ctx context.Context, name, newName string)
}

// ReportMove notifies every MoveListener among a host's services.
func ReportMove(ctx context.Context, host Host, name, newName string) {
	for _, each := range host.Services() {
		if l, ok := each.(MoveListener); ok {
			l.OnMove(context.WithoutCancel(ctx), name, newName)
		}
	}
}
