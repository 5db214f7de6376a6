package chain

import "strings"

// Explain returns a summary of the fault for users, and a hint on how to proceed. Both are empty for the many
// faults that only a defective or dishonest program can cause: the explanation of ErrInvalid covers them.
func (f Fault) Explain() (summary, hint string) {
	switch f {
	case "extension", "order-extension", "batch-extension":
		return "a commit uses a feature that this version of aergo lacks", "install a newer version of aergo; aergo version shows yours"
	case FaultProtected, FaultUnapproved:
		return "a commit breaks the rules of a protected branch",
			"commit on another branch, and run aergo propose to have it merged; aergo proposals rule shows the rules"
	case "batch-author", "order-signer", "directory-author":
		return "a change was signed by someone who may not make it",
			"aergo directory show lists the permissions; an administrator can change them with aergo directory grant"
	case "batch-expired", "batch-window", "batch-mark-branch", "order-expired", "order-window", "order-mark":
		return "a change was signed too long ago, or on another branch", "run aergo pull, then run the command that made the change again"
	case "batch-size", "order-size", "directory-size":
		return "there are too many changes for one commit", "make the changes in several smaller steps"
	case "directory-conflict":
		return "someone else changed the same users or permissions first",
			"run aergo pull, check the result with aergo directory show, and make your change again"
	case "hash", "missing":
		return "the remote sent damaged or incomplete data", "try again; if it still fails, ask the remote's owner to run aergo fsck there"
	case "receipt", "receipt-signature":
		return "the receipt for your submission is invalid",
			"run aergo pull and aergo log to see whether your change was committed, and tell the remote's operator"
	}
	if strings.HasPrefix(string(f), "tag") {
		return "a tag is invalid", "run aergo verify --all here; if it passes, ask the other repository's owner to run it there"
	}
	return "", ""
}

// Explain returns the summary and the hint for e.fault, the code of the rule that was broken.
func (e *faultyError) Explain() (summary, hint string) { return e.fault.Explain() }
