package bucket

import "context"

// A lease would cost a carrier two commits, and would outlive a holder that is killed. So there a lock keeps
// no other machine out. It is a claim that the files are still as the holder has found them: once another
// machine has changed any, the holder can publish nothing until it has released all its locks. To the others
// that is as if the holder had crashed at that moment.

// claim takes a lock in a carrier, and returns the function that releases it.
func (f *Folder) claim(ctx context.Context, name string) (func(), error) {
	f.mu.Lock()
	isFirst := f.claims == 0 && f.wholeDepth == 0
	f.mu.Unlock()
	var err error
	if isFirst && f.opts.Freshness == 0 {
		err = f.Refresh(ctx)
	} else {
		err = f.ensureFresh()
	}
	if err != nil {
		return nil, err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.claims++
	return func() { f.releaseClaim(name) }, nil
}

// releaseClaim publishes the unsynced writes that were made under a lock, and releases it.
func (f *Folder) releaseClaim(name string) {
	f.mu.Lock()
	isWithin := f.wholeDepth > 0 && name != f.apartLock
	f.mu.Unlock()
	if scope := f.scopeOf(name); !isWithin && f.publish(f.ctx, scope, nil) != nil {
		f.abandon(scope)
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.claims--
	f.isOvertaken = f.isOvertaken && f.claims > 0
}

// checkClaims returns ErrConflict if another machine has changed a file under this process's locks.
func (f *Folder) checkClaims() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.isOvertaken {
		return ErrConflict
	}
	return nil
}
