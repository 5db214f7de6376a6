package cli

import "aergo/ops/synced"

// SyncClient returns the name of the program that copies a folder between machines, or "" if there is none.
func (a *App) SyncClient(typed string) string {
	folder, err := a.Path(typed)
	if err != nil {
		return ""
	}
	return synced.ClientOf(folder, a.Env.Getenv)
}

// SyncWarning returns the warning for a repository in a synced folder, and "" for any other folder.
func (a *App) SyncWarning(typed string) string {
	client := a.SyncClient(typed)
	if client == "" {
		return ""
	}
	return client + " syncs this folder, and hides commits if two machines change the repository; " +
		"use it on one machine only, or move it out and give each machine a clone"
}

// WarnIfSynced prints the result of SyncWarning.
func (a *App) WarnIfSynced(typed string) {
	if warning := a.SyncWarning(typed); warning != "" {
		a.UI.Warn("%s", warning)
	}
}
